/**
 * Retention of replaced versions. When an update discards most of a name's content, the old root gets a
 * temporary pin labelled `name@sequence`, which nodes of every version honour.
 */
import { CairnError, isToSpare, SPARED_MS, sparedLabel, sparedName, wantsNothingSpared } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { FetchBlock } from '../download/fetch-blocks.ts'
import { undefinedIfNotFound } from '../nodes/not-found.ts'
import type { Pins } from './pins.ts'
import type { BringingRefs, Ref, Refs, Replaced } from './ref-types.ts'

export interface SparingMeans {
  fetchBlock: FetchBlock
  pins: Pick<Pins, 'add'>
  spared: SparedCounts
}

/** Nearly how many earlier contents of each name are kept now. */
export interface SparedCounts {
  of(name: string, signal: AbortSignal | undefined): Promise<number>
  /** Counts one more. */
  add(name: string): void
}

/**
 * How long one look at all pins is good for, ms. Without this, a thousand updates would read a thousand
 * lists. What other clients spare meanwhile is not counted, and is kept as well.
 */
const LOOK_MS = 60_000
/** The most states of other nodes retained per name: a month of daily puts from ten machines. */
const FOREIGN_MAX = 300

export function sparedCounts(list: Pins['list'], now: () => number = () => performance.now()): SparedCounts {
  let counts: Promise<Map<string, number>> | undefined
  let untilMs = 0
  const look = async (signal: AbortSignal | undefined): Promise<Map<string, number>> => {
    const found = new Map<string, number>()
    for await (const pin of list({ signal })) {
      const name = sparedName(pin)
      if (name !== undefined) found.set(name, (found.get(name) ?? 0) + 1)
    }
    return found
  }
  return {
    async of(name, signal) {
      if (counts === undefined || now() >= untilMs) {
        untilMs = now() + LOOK_MS
        counts = look(signal)
        counts.catch(() => {
          counts = undefined
        })
      }
      return (await counts).get(name) ?? 0
    },
    add(name) {
      void counts?.then(
        (found) => found.set(name, (found.get(name) ?? 0) + 1),
        () => {}
      )
    }
  }
}

/**
 * Keeps what a name pointed to. A name that keeps anything earlier still has that when its update is
 * acknowledged, until the next. Undefined for an update like any other.
 */
export async function spareReplaced(
  { fetchBlock, pins, spared }: SparingMeans,
  { name, root, sequence, replicas, lifetimeMs, hiddenAs }: Ref,
  { now, signal, foreign }: { now: CID; signal: AbortSignal | undefined; foreign?: boolean }
): Promise<Replaced | undefined> {
  if (root === undefined || root.equals(now)) return undefined
  let bytes = 0
  const origin = foreign === true ? { foreign } : {}
  try {
    const { stayingOf } = await import('./overlap.ts')
    const staying = await stayingOf(fetchBlock, { before: root, now }, signal)
    bytes = staying.bytes
    if (foreign !== true) {
      if (!isToSpare({ ...staying, spared: 0 })) return undefined
      if (!isToSpare({ ...staying, spared: await spared.of(name, signal) })) return undefined
    } else if ((await spared.of(name, signal)) >= FOREIGN_MAX) {
      throw new CairnError('FULL', `${FOREIGN_MAX} earlier states are already retained`)
    }
    // What is kept for a time only need not be kept for longer than that.
    const forMs = lifetimeMs === 0 ? SPARED_MS : Math.min(lifetimeMs, SPARED_MS)
    const hide = hiddenAs !== undefined
    const about = { name: sparedLabel(name, sequence), hide, replicas, lifetimeMs: forMs, signal }
    const pin = await pins.add(root, about)
    spared.add(name)
    return { root, sequence, bytes, pin, ...origin }
  } catch (error) {
    signal?.throwIfAborted()
    if (!CairnError.is(error)) throw error
    // What was there is damaged, or can't be reached: that must not keep anybody from putting it anew.
    return { root, sequence, bytes, pin: undefined, reason: error.message, ...origin }
  }
}

/**
 * Names whose updates do the same. Once an update is acknowledged the name still keeps what it pointed to
 * before, until the next: so that is looked at then, and a new name costs nothing.
 */
export function sparingRefs(means: SparingMeans & { refs: BringingRefs }): Refs {
  const { bring: _, ...refs } = means.refs
  return {
    ...refs,
    async set(name, root, options = {}) {
      const set = await refs.set(name, root, options)
      const [last, ...earlier] = set.history
      const now = set.root
      // Who goes back to an earlier content means it; who has nothing earlier kept does, too.
      const isBack = earlier.some((past) => now !== undefined && past.root?.equals(now) === true)
      if (root === 'same' || now === undefined || last === undefined || isBack) return set
      if (wantsNothingSpared(set, options.keep)) return set
      const { signal } = options
      const replaced = await spareReplaced(means, { ...set, ...last }, { now, signal })
      return replaced === undefined ? set : { ...set, replaced }
    }
  }
}

/** The same by name. */
export async function spareBefore(
  means: SparingMeans & { refs: Pick<Refs, 'get'> },
  name: string,
  about: { now: CID; signal: AbortSignal | undefined }
): Promise<Replaced | undefined> {
  const before = await undefinedIfNotFound(means.refs.get(name, { signal: about.signal }))
  return before && spareReplaced(means, before, about)
}
