/**
 * Retention of replaced versions. When an update discards most of a name's content, the old root gets a
 * temporary pin labelled `name@sequence`, which nodes of every version honour.
 */
import {
  CairnError,
  declinesRetention,
  REPLACED_RETENTION_MS,
  replacedVersionLabel,
  replacedVersionName,
  shouldRetainReplaced
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { FetchBlock } from '../download/fetch-blocks.ts'
import type { DecryptingReader } from '../encryption/decrypting-reader.ts'
import { undefinedIfNotFound } from '../nodes/not-found.ts'
import type { Pins } from './pins.ts'
import type { InliningRefs, Ref, Refs, Replaced } from './ref-types.ts'

export interface RetentionDependencies {
  fetchBlock: FetchBlock
  reader: Pick<DecryptingReader, 'fetchBlock' | 'plaintextCid'>
  pins: Pick<Pins, 'add'>
  retainedVersions: ReplacedCounts
}

/** Approximate number of retained replaced versions per name. */
export interface ReplacedCounts {
  of(name: string, signal: AbortSignal | undefined): Promise<number>
  /** Increments the name's count. */
  add(name: string): void
}

/**
 * Cache lifetime of the pin listing, ms, so that not every update lists all pins. Versions that other clients
 * pin meanwhile are not counted, and are retained in addition.
 */
const REFRESH_MS = 60_000
/** The most states of other nodes retained per name: a month of daily puts from ten machines. */
const FOREIGN_MAX = 300

export function replacedCounts(
  list: Pins['list'],
  now: () => number = () => performance.now()
): ReplacedCounts {
  let counts: Promise<Map<string, number>> | undefined
  let untilMs = 0
  const refresh = async (signal: AbortSignal | undefined): Promise<Map<string, number>> => {
    const found = new Map<string, number>()
    for await (const pin of list({ signal })) {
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

interface Replacement {
  now: CID
  signal: AbortSignal | undefined
  /** Another node wrote the previous root, which is then pinned however little has changed. */
  foreign?: boolean
  /** A backup that keeps most of another node's state continues it, as a replacement machine does. */
  isBackup?: boolean
}

/**
 * Pins a name's previous root if the update discards most of it. A name with `keep` above 0 retains that root
 * until its next update, so this may run after the commit. Undefined if no pin is needed.
 */
export async function retainReplaced(
  { pins, retainedVersions, ...deps }: RetentionDependencies,
  { name, root, sequence, replicas, lifetimeMs, hiddenAs }: Ref,
  { now, signal, foreign, isBackup }: Replacement
): Promise<Replaced | undefined> {
  if (root === undefined || root.equals(now)) return undefined
  let bytes = 0
  const origin = foreign === true ? { foreign } : {}
  try {
    const { contentOverlap } = await import('./overlap.ts')
    const overlap = await contentOverlap(deps, { before: root, newCid: now }, signal)
    bytes = overlap.bytes
    const losesMost = shouldRetainReplaced({ ...overlap, retainedVersions: 0 })
    if (!losesMost && (foreign !== true || isBackup === true)) return undefined
    if (foreign !== true) {
      if (!shouldRetainReplaced({ ...overlap, retainedVersions: await retainedVersions.of(name, signal) }))
        return undefined
    } else if ((await retainedVersions.of(name, signal)) >= FOREIGN_MAX) {
      throw new CairnError('FULL', `${FOREIGN_MAX} earlier states are already retained`)
    }
    // Content with a lifetime is not pinned for longer than that lifetime.
    const pinLifetimeMs =
      lifetimeMs === 0 ? REPLACED_RETENTION_MS : Math.min(lifetimeMs, REPLACED_RETENTION_MS)
    const hide = hiddenAs !== undefined
    const options = {
      name: replacedVersionLabel(name, sequence),
      hide,
      replicas,
      lifetimeMs: pinLifetimeMs,
      signal
    }
    const pin = await pins.add(root, options)
    retainedVersions.add(name)
    return { root, sequence, bytes, pin, ...origin }
  } catch (error) {
    signal?.throwIfAborted()
    if (!CairnError.is(error)) throw error
    // Damaged or unreachable old content must not prevent its replacement.
    return { root, sequence, bytes, pin: undefined, reason: error.message, ...origin }
  }
}

/**
 * Wraps the refs API so that updates pin replaced versions. The check runs after the commit, while the name
 * still retains its previous root, so it costs nothing for a new name.
 */
export function retainingRefs(deps: RetentionDependencies & { refs: InliningRefs }): Refs {
  const { createInline: _1, creator: _2, sharedName: _3, sharedOwner: _4, ...refs } = deps.refs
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

/** Like `retainReplaced`, but reads the name's current state first. */
export async function retainCurrent(
  deps: RetentionDependencies & { refs: Pick<Refs, 'get'> },
  name: string,
  options: { now: CID; signal: AbortSignal | undefined }
): Promise<Replaced | undefined> {
  const before = await undefinedIfNotFound(deps.refs.get(name, { signal: options.signal }))
  return before && retainReplaced(deps, before, options)
}
