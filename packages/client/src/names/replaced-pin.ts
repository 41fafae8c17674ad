/** The pin of a replaced version. Loaded on the first update that replaces a root. */
import {
  CairnError,
  facetsOf,
  REPLACED_RETENTION_MS,
  replacedVersionLabel,
  shouldRetainReplaced
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { FetchBlock } from '../download/fetch-blocks.ts'
import type { DecryptingReader } from '../encryption/decrypting-reader.ts'
import { contentOverlap } from './overlap.ts'
import type { Pins } from './pins.ts'
import { putFacts } from './put-metadata.ts'
import type { Ref, Replaced } from './ref-types.ts'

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

export interface Replacement {
  now: CID
  signal: AbortSignal | undefined
  /** Another node wrote the previous root, which is then pinned however little has changed. */
  foreign?: boolean
  /** A backup that keeps most of another node's state continues it, as a replacement machine does. */
  isBackup?: boolean
}

/** The most states of other nodes retained per name: a month of daily puts from ten machines. */
const FOREIGN_MAX = 300

/** Compares the two versions, and pins the earlier one if it must be retained. */
export async function pinIfDiscarded(
  { pins, retainedVersions, ...deps }: RetentionDependencies,
  before: Ref & { root: CID },
  { now, signal, foreign, isBackup }: Replacement
): Promise<Replaced | undefined> {
  const { name, root, sequence, replicas, lifetimeMs, hiddenAs } = before
  // Such a bucket retains no earlier state, and no folder of the user has what was written to it by key.
  const isBucket =
    before.keep === 0 && facetsOf(before.metadata).createdMs !== undefined && putFacts(before) === undefined
  let bytes = 0
  const origin = { ...(foreign === true && { foreign }), ...(isBucket && { isBucket }) }
  try {
    const overlap = await contentOverlap(deps, { before: root, newCid: now }, signal)
    bytes = overlap.bytes
    const losesMost = shouldRetainReplaced({ ...overlap, retainedVersions: 0 })
    const losesObjects = isBucket && overlap.stays < bytes
    if (!losesMost && !losesObjects && (foreign !== true || isBackup === true)) return undefined
    if (foreign !== true && !losesObjects) {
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
