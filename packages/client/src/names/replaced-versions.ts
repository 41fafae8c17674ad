/**
 * Retention of replaced versions. When an update discards most of a name's content, the old root gets a
 * temporary pin labelled `name@sequence`, which nodes of every version honour.
 */
import { declinesRetention, replacedVersionName } from '@cairn/core'
import type { Pins } from './pins.ts'
import type { Ref, Refs, Replaced, UploadRefs } from './ref-types.ts'
import type { ReplacedCounts, Replacement, RetentionDependencies } from './replaced-pin.ts'

/**
 * Cache lifetime of the pin listing, ms, so that not every update lists the automatic pins. Versions that
 * other clients pin meanwhile are not counted, and are retained in addition.
 */
const REFRESH_MS = 60_000

export function replacedCounts(
  list: Pins['list'],
  now: () => number = () => performance.now()
): ReplacedCounts {
  let counts: Promise<Map<string, number>> | undefined
  let untilMs = 0
  const refresh = async (signal: AbortSignal | undefined): Promise<Map<string, number>> => {
    const found = new Map<string, number>()
    for await (const pin of list({ automatic: true, signal })) {
      const name = replacedVersionName(pin)
      if (name !== undefined) found.set(name, (found.get(name) ?? 0) + 1)
    }
    return found
  }
  return {
    async of(name, signal) {
      if (counts === undefined || now() >= untilMs) {
        untilMs = now() + REFRESH_MS
        counts = refresh(signal)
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
 * Pins a name's previous root if the update discards most of it. A name with `keep` above 0 retains that root
 * until its next update, so this may run after the commit. Undefined if no pin is needed.
 */
export async function retainReplaced(
  deps: RetentionDependencies,
  before: Ref,
  replacement: Replacement
): Promise<Replaced | undefined> {
  const { root } = before
  if (root === undefined || root.equals(replacement.now)) return undefined
  const { pinIfDiscarded } = await import('./replaced-pin.ts')
  return await pinIfDiscarded(deps, { ...before, root }, replacement)
}

/**
 * Wraps the refs API so that updates pin replaced versions. The check runs after the commit, while the name
 * still retains its previous root, so it costs nothing for a new name.
 */
export function retainingRefs(deps: RetentionDependencies & { refs: UploadRefs }): Refs {
  const { creator: _1, sharedName: _2, sharedOwner: _3, ...refs } = deps.refs
  return {
    ...refs,
    async set(name, root, options = {}) {
      const set = await refs.set(name, root, options)
      const [last, ...earlier] = set.history
      const now = set.root
      // A rollback to an earlier root is deliberate, and so is `keep: 0`.
      const isRollback = earlier.some((past) => now !== undefined && past.root?.equals(now) === true)
      if (root === 'same' || now === undefined || last === undefined || isRollback) return set
      if (declinesRetention(set, options.keep)) return set
      const { signal } = options
      const replaced = await retainReplaced(deps, { ...set, ...last }, { now, signal })
      return replaced === undefined ? set : { ...set, replaced }
    }
  }
}
