/**
 * A node's copy of one inventory: a run of consecutive batches of one generation. Any such run lists only
 * blocks that its origin had at the last batch, because no removal can have been skipped. After a gap the
 * copy therefore begins again, as a new source.
 */
import { bool, type Decoded, struct, varint } from '../base/codec.ts'
import { announcementCodec, type Batch, POSITION, type Position } from './batch.ts'

export const sourceCodec = struct({
  /** Local, and never reused. The rows of a number that no source has any more are void. */
  number: varint,
  ...POSITION,
  /** The oldest batch that is stored here, and the oldest that its origin still needs. */
  storedSequence: varint,
  firstSequence: varint,
  /** Whether the run covers the whole store, so that a block that it lacks is not on that node. */
  isComplete: bool,
  announcement: announcementCodec
})
export type Source = Decoded<typeof sourceCodec>

export function isAhead(position: Position, known: Position | undefined): boolean {
  if (known === undefined) return true
  if (position.generation !== known.generation) return position.generation > known.generation
  return position.sequence > known.sequence
}

export function continues(batch: Position, known: Position | undefined): boolean {
  return batch.generation === known?.generation && batch.sequence === known.sequence + 1
}

/** The source after a batch that is ahead of it. @param freeNumber is used if the copy begins again */
export function withBatch(known: Source | undefined, batch: Batch, freeNumber: number): Source {
  const { origin, generation, sequence, firstSequence, announcement } = batch
  const run = continues(batch, known) ? known : undefined
  const startSequence = run?.storedSequence ?? sequence
  return {
    number: run?.number ?? freeNumber,
    origin,
    generation,
    sequence,
    storedSequence: Math.max(startSequence, firstSequence),
    firstSequence,
    isComplete: batch.isComplete && startSequence <= firstSequence,
    announcement
  }
}

/** The first batch to send to a node at this position. */
export function nextSequenceFor(source: Source, position: Position | undefined): number {
  const next = position?.generation === source.generation ? position.sequence + 1 : 1
  return Math.max(next, source.storedSequence)
}
