/**
 * The work that an extraction defers until all files are written: symlinks, and the attributes and syncs
 * of directories. Full batches are compressed. Neighbouring paths share most of their text, so an entry then
 * takes a few dozen bytes, however long its path is.
 */
import { constants, deflateRawSync, inflateRawSync } from 'node:zlib'
import { CairnError } from '@cairn/core'
import type { Attributes } from '../dag/attributes.ts'

/** The characters of a batch before it is compressed. Most trees stay below that. */
const BATCH_CHARS = 4 * 1024 * 1024
/** An entry counts as this many besides its path and target. */
const ENTRY_CHARS = 100
/** Limit on the compressed batches: 50 bytes for each entry of the largest tree. */
const PACKED_BYTES_MAX = 512 * 1024 * 1024

export interface DeferredEntry {
  readonly path: string
  /** The bytes of a symlink's target, as Latin-1. */
  readonly target?: string
  readonly attributes?: Attributes | undefined
}

export interface DeferredEntries {
  /** @throws CairnError BAD_DAG at the limit */
  add(entry: DeferredEntry): void
  inOrder(): Iterable<DeferredEntry>
  reversed(): Iterable<DeferredEntry>
}

export function deferredEntries(): DeferredEntries {
  const packed: Buffer[] = []
  let packedBytes = 0
  let batch: DeferredEntry[] = []
  let batchChars = 0
  const unpack = (bytes: Buffer): DeferredEntry[] => JSON.parse(inflateRawSync(bytes).toString())
  return {
    add(entry) {
      batch.push(entry)
      batchChars += ENTRY_CHARS + entry.path.length + (entry.target?.length ?? 0)
      if (batchChars < BATCH_CHARS) return
      const bytes = deflateRawSync(JSON.stringify(batch), { level: constants.Z_BEST_SPEED })
      packed.push(bytes)
      packedBytes += bytes.length
      batch = []
      batchChars = 0
      if (packedBytes <= PACKED_BYTES_MAX) return
      throw new CairnError('BAD_DAG', 'too many symlinks and directories in one tree', {
        hint: 'get its directories one by one'
      })
    },
    *inOrder() {
      for (const bytes of packed) yield* unpack(bytes)
      yield* batch
    },
    *reversed() {
      yield* batch.toReversed()
      for (const bytes of packed.toReversed()) yield* unpack(bytes).reverse()
    }
  }
}
