/** Protection of a streamed response from garbage collection. */
import type { Files } from '@cairn/node'
import type { CID } from 'multiformats/cid'

/** Yields the bytes of `read`, and holds all blocks below `root` meanwhile. */
export async function* withBlocksHeld(
  files: Files,
  root: CID,
  read: () => AsyncIterable<Uint8Array>
): AsyncGenerator<Uint8Array> {
  const release = files.hold?.(root)
  try {
    yield* read()
  } finally {
    release?.()
  }
}
