import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export async function inTempFolder(use: (path: string) => Promise<void>): Promise<void> {
  const path = await mkdtemp(join(tmpdir(), 'cairn-backup-'))
  try {
    await use(path)
  } finally {
    await rm(path, { recursive: true, force: true })
  }
}
