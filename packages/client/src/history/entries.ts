/** The history of a name: the states in its record, and the pins that retain some of them. */
import { parseStateTitle } from '@cairn/blocks'
import { bodyOfRecord, CairnError, isReplacedVersion, parseForkLabel, timedStates } from '@cairn/core'
import { splitOwner } from '../names/owners.ts'
import type { PinListOptions, Pins } from '../names/pins.ts'
import type { Ref, Refs } from '../names/ref-types.ts'
import { rootsKept } from '../names/retained-blocks.ts'
import type { Pin, Signalled } from '../nodes/types.ts'
import type { HistoryEntry } from './types.ts'

export async function historyEntries(
  { refs, pins }: { refs: Pick<Refs, 'get'>; pins: Pick<Pins, 'list'> },
  typed: string,
  { signal }: Signalled
): Promise<HistoryEntry[]> {
  const { name, ...whose } = splitOwner(typed)
  const now = await refs.get(name, { ...whose, signal })
  const versionPins = new Map<string, Pin>()
  const forkPins: Pin[] = []
  for (const pin of await visiblePins(pins, { ...whose, versionsOf: now.name, signal })) {
    if (parseForkLabel(pin.name)?.name === now.name) forkPins.push(pin)
    else if (parseStateTitle(pin.name)?.name === now.name || isReplacedVersion(pin, now.name))
      versionPins.set(`${pin.root}`, pin)
  }
  const retainedRoots = new Set(now.expired ? [] : rootsKept(now).map(String))
  const entryOf = (type: HistoryEntry['type'], state: TimedState): HistoryEntry => {
    const pin = versionPins.get(`${state.root}`)
    const isClaimed = type === 'proposal' || type === 'fork' || retainedRoots.has(`${state.root}`)
    return { type, ...state, isRetained: state.root !== undefined && (isClaimed || pin !== undefined), pin }
  }
  const headOf = (ref: Ref) => statesOf(ref)[0] as TimedState
  return [
    ...now.rivals.map((rival) => entryOf('proposal', headOf(rival))),
    entryOf('current', headOf(now)),
    ...now.forks.map((fork) => entryOf('fork', headOf(fork))),
    ...forkPins.map((pin) => ({
      ...entryOf('fork', { sequence: undefined, root: pin.root, timeMs: undefined }),
      pin
    })),
    ...statesOf(now)
      .slice(1)
      .map((state) => entryOf('earlier', state))
  ]
}

async function visiblePins(pins: Pick<Pins, 'list'>, options: PinListOptions): Promise<Pin[]> {
  try {
    return await pins.list(options)
  } catch (error) {
    // A token for one name cannot list pins.
    if (CairnError.is(error, 'FORBIDDEN')) return []
    throw error
  }
}

type TimedState = Pick<HistoryEntry, 'sequence' | 'root' | 'timeMs'>

/** The record's own state comes first. */
function statesOf(ref: Ref): TimedState[] {
  const times = timedStates(bodyOfRecord(ref.record))
  return [ref, ...ref.history].map(({ sequence, root }, i) => ({ sequence, root, timeMs: times[i]?.timeMs }))
}
