/** Size estimate of a directory tree, used only for the progress bar. */
import { lstat, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { WalkPathOptions } from '@cairn/blocks/fs'

/** Bytes of the files below `path`. Unreadable entries count as zero; the put itself reports them. */
export async function measure(
  path: string,
  options: { hidden: boolean; ignores?: WalkPathOptions['ignores']; signal: AbortSignal },
  names: readonly string[] = []
): Promise<number> {
  options.signal.throwIfAborted()
  const entries = await readdir(path, { withFileTypes: true }).catch(() => undefined)
  if (entries === undefined) return sizeOf(path)
  const ignores = await options.ignores?.(names, path)
  let bytes = 0
  for (const entry of entries) {
    if (!options.hidden && entry.name.startsWith('.')) continue
    if (ignores?.(entry.name, entry.isDirectory()) === true) continue
    const below = join(path, entry.name)
    if (entry.isDirectory()) bytes += await measure(below, options, [...names, entry.name])
    else if (entry.isFile()) bytes += await sizeOf(below)
  }
  return bytes
}

async function sizeOf(path: string): Promise<number> {
  const stats = await lstat(path).catch(() => undefined)
  return stats?.isFile() === true ? stats.size : 0
}
