/**
 * Deduplication table of a bucket, like Raft's client sessions. A session (one run of a node) has at most one
 * batch in flight per bucket, and the table holds each session's latest batch. Old sessions are evicted and
 * raise the floor. Invariant: a batch is new only if the table proves that it was never committed.
 */

/** Key of the table in the ref's metadata. */
export const DEDUP_KEY = 'dedup'
/** The size limit of a metadata value. It holds about 25 sessions. */
const TABLE_BYTES_MAX = 512
const RADIX = 36
const ENTRY = /^([\w-]+)\.([0-9a-z]+)\.([0-9a-z]+)\.([0-9a-f]+)$/

export interface RefVersion {
  readonly epoch: number
  readonly sequence: number
}

export interface BatchStamp {
  readonly session: string
  /** Increases within a session. */
  readonly serial: number
  /** A version committed before the batch was first sent. Must not change after an unanswered send. */
  readonly base: RefVersion
}

interface Entry {
  readonly session: string
  readonly serial: number
  readonly sequence: number
  /** The batch's outcome, as bits that the caller defines. */
  readonly outcome: bigint
}

export interface DedupTable {
  /** The version of the ref that the table was read from. */
  readonly version: RefVersion
  /** Commits up to this sequence may be missing from the table. */
  readonly floor: number
  /** Newest first. */
  readonly entries: readonly Entry[]
}

export type BatchStatus =
  | { type: 'new' }
  | { type: 'committed'; outcome: bigint }
  /** The table cannot tell whether the batch was committed, so it must not be applied. */
  | { type: 'expired' }

/** A missing or malformed table proves nothing about earlier commits. */
export function readDedup(text: string | undefined, { epoch, sequence }: RefVersion): DedupTable {
  const version = { epoch, sequence }
  const [floor = '', ...rest] = (text ?? '').split(' ')
  const entries = rest.flatMap((token) => parseEntry(token) ?? [])
  if (!/^\d+$/.test(floor) || entries.length < rest.length) return { version, floor: sequence, entries: [] }
  return { version, floor: Number(floor), entries }
}

function parseEntry(token: string): Entry | undefined {
  const [, session, serial = '', sequence = '', outcome] = ENTRY.exec(token) ?? []
  if (session === undefined) return undefined
  return {
    session,
    serial: Number.parseInt(serial, RADIX),
    sequence: Number.parseInt(sequence, RADIX),
    outcome: BigInt(`0x${outcome}`)
  }
}

export function batchStatus({ version, floor, entries }: DedupTable, stamp: BatchStamp): BatchStatus {
  const { session, serial, base } = stamp
  const last = entries.find((entry) => entry.session === session)
  if (last?.serial === serial) return { type: 'committed', outcome: last.outcome }
  if (last !== undefined && last.serial > serial) return { type: 'expired' }
  // A forced recovery starts a new epoch and may have lost commits.
  const isCovered =
    base.epoch === version.epoch && base.sequence >= floor && base.sequence <= version.sequence
  return { type: isCovered ? 'new' : 'expired' }
}

/** Adds a batch that the next version of the ref commits. */
export function recordBatch(table: DedupTable, { session, serial }: BatchStamp, outcome: bigint): DedupTable {
  const others = table.entries.filter((entry) => entry.session !== session)
  return {
    ...table,
    entries: [{ session, serial, sequence: table.version.sequence + 1, outcome }, ...others]
  }
}

/** Encodes the table, evicting the oldest sessions until it fits. */
export function writeDedup({ floor, entries }: DedupTable): string {
  const tokens = entries.map(({ session, serial, sequence, outcome }) =>
    [session, serial.toString(RADIX), sequence.toString(RADIX), outcome.toString(16)].join('.')
  )
  let newFloor = floor
  for (;;) {
    const text = [newFloor, ...tokens].join(' ')
    if (text.length <= TABLE_BYTES_MAX) return text
    tokens.pop()
    newFloor = Math.max(newFloor, (entries[tokens.length] as Entry).sequence)
  }
}
