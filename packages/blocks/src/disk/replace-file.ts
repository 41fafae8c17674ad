/** Atomic writes of small files in a data directory, which only their owner may read. */
import { writeFile } from 'node:fs/promises'
import { renameWithRetry } from './rename.ts'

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
