/**
 * Deduplication table of a bucket, like Raft's client sessions. A session is one run of a node. The table
 * holds each session's latest batch, and those before it that were still in flight. Old sessions are evicted
 * and raise the floor. Invariant: a batch is new only if the table proves that it was never committed.
 */

/** The size limit of a metadata value. It holds about 25 sessions. */
const TABLE_BYTES_MAX = 512
const RADIX = 36
const ENTRY = /^([\w-]+)\.([0-9a-z]+)\.([0-9a-z]+)\.([0-9a-f]+)(?:\.((?:[-=]|[0-9a-f]+,)+))?$/
/** An earlier batch: not committed, with the outcome of the latest, or with one of its own. */
const EARLIER = /[-=]|[0-9a-f]+/g

export interface RefVersion {
  readonly epoch: number
  readonly sequence: number
}

export interface BatchStamp {
  readonly session: string
  /** Increases within a session. */
  readonly serial: number
  /** How many serials before this one may still be in flight. The sender has given up all older ones. */
  readonly pipelined?: number
  /** A version committed before the batch was first sent. Must not change after an unanswered send. */
  readonly base: RefVersion
}

interface Entry {
  readonly session: string
  readonly serial: number
  readonly sequence: number
  /** The batch's outcome, as bits that the caller defines. */
  readonly outcome: bigint
  /** The outcomes of the preceding serials, newest first. Undefined for one that is not committed. */
  readonly earlier: readonly (bigint | undefined)[]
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
  const [, session, serial = '', sequence = '', outcome, earlier] = ENTRY.exec(token) ?? []
  if (session === undefined) return undefined
  return {
    session,
    serial: Number.parseInt(serial, RADIX),
    sequence: Number.parseInt(sequence, RADIX),
    outcome: BigInt(`0x${outcome}`),
    earlier: (earlier?.match(EARLIER) ?? []).map((one) =>
      one === '-' ? undefined : BigInt(`0x${one === '=' ? outcome : one}`)
    )
  }
}

export function batchStatus({ version, floor, entries }: DedupTable, stamp: BatchStamp): BatchStatus {
  const { session, serial, base } = stamp
  const last = entries.find((entry) => entry.session === session)
  const outcome = outcomeOf(last, serial)
  if (outcome !== undefined) return { type: 'committed', outcome }
  if (serial < oldestSerial(last)) return { type: 'expired' }
  // A forced recovery starts a new epoch and may have lost commits.
  const isCovered =
    base.epoch === version.epoch && base.sequence >= floor && base.sequence <= version.sequence
  return { type: isCovered ? 'new' : 'expired' }
}

function outcomeOf(entry: Entry | undefined, serial: number): bigint | undefined {
  return entry?.serial === serial ? entry.outcome : entry?.earlier[entry.serial - serial - 1]
}

const oldestSerial = (entry: Entry | undefined): number => (entry ? entry.serial - entry.earlier.length : 0)

/** Adds a batch that the next version of the ref commits. */
export function recordBatch(table: DedupTable, stamp: BatchStamp, outcome: bigint): DedupTable {
  const { session, pipelined = 0 } = stamp
  const last = table.entries.find((entry) => entry.session === session)
  const serial = Math.max(stamp.serial, last?.serial ?? 0)
  const oldest = Math.max(stamp.serial - pipelined, oldestSerial(last))
  const at = (one: number) => (one === stamp.serial ? outcome : outcomeOf(last, one))
  const entry = {
    session,
    serial,
    sequence: Math.max(table.version.sequence + 1, last?.sequence ?? 0),
    outcome: at(serial) as bigint,
    earlier: Array.from({ length: serial - oldest }, (_, i) => at(serial - 1 - i))
  }
  return { ...table, entries: [entry, ...table.entries.filter((other) => other !== last)] }
}

function formatEntry({ session, serial, sequence, outcome, earlier }: Entry): string {
  const latest = [session, serial.toString(RADIX), sequence.toString(RADIX), outcome.toString(16)].join('.')
  const rest = earlier.map((one) =>
    one === undefined ? '-' : one === outcome ? '=' : `${one.toString(16)},`
  )
  return rest.length === 0 ? latest : `${latest}.${rest.join('')}`
}

/** Encodes the table, evicting the oldest sessions until it fits. */
export function writeDedup({ floor, entries }: DedupTable): string {
  const tokens = entries.map(formatEntry)
  let newFloor = floor
  for (;;) {
    const text = [newFloor, ...tokens].join(' ')
    if (text.length <= TABLE_BYTES_MAX) return text
    tokens.pop()
    newFloor = Math.max(newFloor, (entries[tokens.length] as Entry).sequence)
  }
}
