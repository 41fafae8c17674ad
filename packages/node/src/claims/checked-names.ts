/** Names under check: each is fixed at one record, with what that retains and the claims that protect it. */
import {
  claimantsOfName,
  collectionHorizon,
  hasOutlived,
  type NameClaimants,
  type PeerId,
  type RefEntry,
  type RefRecord,
  type Retention,
  SKEW_MARGIN_MS
} from '@cairn/core'
import { confirmedTimeMs, type PeerClocksDeps } from '../health/peer-clocks.ts'
import type { RefAccessDeps } from '../shell/names.ts'
import type { Shell } from '../shell/shell.ts'
import { retentionOf } from './trees.ts'

export type NameReadDeps = RefAccessDeps

export interface ReadName extends Retention {
  /** `changed`: it was updated during the check. `no-quorum`: its record may not be final. */
  state: 'stable' | 'changed' | 'no-quorum'
}

export interface CheckedName extends ReadName, NameClaimants {}

/** @param signers the keys that may have claimed its blocks, such as those of the user's machines */
export function claimantsOf(
  { crypto }: Pick<Shell, 'crypto'>,
  record: RefRecord,
  signers: readonly PeerId[]
): NameClaimants {
  const bySigner = signers.map((signer) => claimantsOfName(record, signer, crypto.sha256))
  return {
    protecting: bySigner.flatMap(({ protecting }) => protecting),
    all: bySigner.flatMap(({ all }) => all),
    sequence: collectionHorizon(record)
  }
}

/** Reads a name from a quorum. Without one, the result has the listed record. */
export async function readName({ refs }: NameReadDeps, listed: RefRecord): Promise<ReadName> {
  const entry = await refs.finalEntry(listed.id)
  const state = entry === undefined ? 'no-quorum' : 'stable'
  return { ...retentionOf(entry?.best?.record ?? listed, forksOf(entry)), state }
}

/**
 * Reads the name behind a claim. No record shows an expiry, so a name whose lifetime is over by a wide
 * margin, by several clocks, is described as a removed one. Undefined if the name is unknown or has no
 * quorum.
 */
export async function readNameById(
  shell: NameReadDeps & PeerClocksDeps,
  id: string
): Promise<ReadName | undefined> {
  const entry = await shell.refs.finalEntry(id)
  if (entry?.best === undefined) return undefined
  const { best } = entry
  const hasExpiredAt = (timeMs = 0): boolean => hasOutlived(best, timeMs, SKEW_MARGIN_MS)
  const isExpired = hasExpiredAt(Date.now()) && hasExpiredAt(await confirmedTimeMs(shell))
  const record = isExpired ? { ...best.record, root: undefined, lifetimeMs: 0 } : best.record
  return { ...retentionOf(record, forksOf(entry)), state: 'stable' }
}

/** Reads the name again, and updates its state. */
export async function refreshName({ refs }: NameReadDeps, name: ReadName): Promise<void> {
  if (name.state !== 'stable') return
  const entry = await refs.finalEntry(name.record.id)
  if (entry?.best === undefined) name.state = 'no-quorum'
  else if (!hasSameRecords(name, { record: entry.best.record, forks: forksOf(entry) })) name.state = 'changed'
}

/** Whether its claims may differ from its record. A name with a lifetime loses them without a new one. */
export function mayHaveReleased({ state, record }: ReadName): boolean {
  return state !== 'stable' || record.lifetimeMs > 0
}

type Records = Pick<Retention, 'record' | 'forks'>

export function hasSameRecords(one: Records, other: Records): boolean {
  const hashesOf = ({ record, forks }: Records) =>
    [record.hash, ...forks.map(({ hash }) => hash).sort()].join()
  return hashesOf(one) === hashesOf(other)
}

export function forksOf(entry: RefEntry | undefined): RefRecord[] {
  return entry?.forks.map(({ record }) => record) ?? []
}
