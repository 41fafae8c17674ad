/** Atomic writes of the CLI's own small files, which only their owner may read. */
import { writeFile } from 'node:fs/promises'
import { renameWithRetry } from '@cairn/blocks/internal/node'

/** With `flush`, the content is on disk before it replaces the old one. */
export async function replaceFile(
  path: string,
  data: Parameters<typeof writeFile>[1],
  { flush = false } = {}
): Promise<void> {
  const temporary = `${path}.${process.pid}`
  await writeFile(temporary, data, { mode: 0o600, flush })
  await renameWithRetry(temporary, path)
}
