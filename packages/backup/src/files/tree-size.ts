/** Size estimate of a put or backup. It walks by the same selection, and reads no file. */
import type { WalkPathOptions } from '@cairn/blocks/fs'
import { type Sources, walkSources } from './sources.ts'

interface MeasureOptions {
  signal: AbortSignal
  /** Receives the path in the tree. */
  onSymlink?(path: readonly string[]): Promise<void>
}

/** The bytes of the selected files. Unreadable entries count as zero; the run itself reports them. */
export async function measure(
  sources: Sources,
  how: WalkPathOptions,
  { signal, onSymlink }: MeasureOptions
): Promise<number> {
  let bytes = 0
  // Only a walk that preserves attributes reads the sizes.
  for await (const entry of walkSources(sources, { ...how, preserve: true, onUnread() {} })) {
    signal.throwIfAborted()
    if (entry.type === 'file') bytes += entry.size ?? 0
    if (entry.type === 'symlink') await onSymlink?.(entry.path)
  }
  return bytes
}
