/**
 * The times in a name's history: when it began to point to each root, by the clock of the record's signer.
 *
 * The signer adds them last, from the previous record, as one metadata entry that `metadataByKey` hides. So
 * no writer copies, counts or loses that entry. It cannot be part of `draftRef`, because a client with its
 * own key verifies a draft by repeating it. Nodes of earlier Cairn versions copy the entry unchanged, even to
 * another name, so each time names its sequence and its root. A time that matches no state is ignored.
 */
import { equalBytes, toHex } from '../../base/bytes.ts'
import { recordType } from './meaning.ts'
import { ROOT_TIMES_KEY, withoutRootTimes } from './metadata.ts'
import { METADATA_MAX, type RefBody, type RefMetadata, type RefPast } from './record.ts'

const VERSION = '1'
/** Numbers are written in this base, so that the times of a full history fit one metadata value. */
const RADIX = 36
/** The last bytes of a root that identify it, together with its sequence. */
const ROOT_END_BYTES = 2
/** Keys left to writers that count this entry. Opening a bucket's log needs the most. */
const FREE_KEYS = 4

type History = Pick<RefBody, 'sequence' | 'root' | 'history' | 'metadata'>

export interface TimedState extends RefPast {
  /** Ms since 1970. Undefined for a removal, and if the signer recorded none. */
  timeMs: number | undefined
}

/** The current state and its history, newest first. A state that repeats a root has the time of the first. */
export function timedStates({ sequence, root, history, metadata }: History): TimedState[] {
  const times = decodeTimes(metadata)
  const states: TimedState[] = []
  for (const state of [{ sequence, root }, ...history].reverse()) {
    const [previous] = states
    const inherited = hasSameRoot(state, previous) ? previous?.timeMs : undefined
    states.unshift({ ...state, timeMs: times.get(idOf(state)) ?? inherited })
  }
  return states
}

/**
 * The record to sign. Only a new root gets a time, so that two nodes that make the same removal or the same
 * change of voters still sign the same bytes.
 * @param before the record that it follows
 */
export function withRootTimes(before: RefBody | undefined, next: RefBody, nowMs: number): RefBody {
  if (recordType(next) !== 'name') return next
  const metadata = withoutRootTimes(next.metadata)
  const times = decodeTimes(before?.metadata ?? [])
  const isRepetition = hasSameRoot(next, before) && hasSameRoot(next, next.history[0])
  if (next.root !== undefined && !isRepetition) times.set(idOf(next), Math.round(nowMs))
  const words = [...new Set([next, ...next.history].map(idOf))].flatMap((id) => {
    const timeMs = times.get(id)
    return timeMs === undefined ? [] : `${id}:${timeMs.toString(RADIX)}`
  })
  if (words.length > 0 && metadata.length + FREE_KEYS < METADATA_MAX)
    metadata.push({ key: ROOT_TIMES_KEY, value: [VERSION, ...words].join(' ') })
  return { ...next, metadata }
}

function hasSameRoot(a: RefPast, b: RefPast | undefined): boolean {
  return a.root !== undefined && b?.root !== undefined && equalBytes(a.root, b.root)
}

function idOf({ sequence, root }: RefPast): string {
  return `${sequence.toString(RADIX)}:${root === undefined ? '' : toHex(root.subarray(-ROOT_END_BYTES))}`
}

/** The times by `idOf`. Nine digits reach the year 5188, so each is a valid date. */
function decodeTimes(metadata: RefMetadata): Map<string, number> {
  const [version, ...words] = metadata.find(({ key }) => key === ROOT_TIMES_KEY)?.value.split(' ') ?? []
  const times = new Map<string, number>()
  if (version !== VERSION) return times
  for (const word of words) {
    const [, id, time] = /^(\w+:\w+):([0-9a-z]{1,9})$/.exec(word) ?? []
    if (id !== undefined && time !== undefined) times.set(id, Number.parseInt(time, RADIX))
  }
  return times
}
