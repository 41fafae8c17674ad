/**
 * The judge of the claims that a walk has not accounted for, in a sweep and in `fsck`. It finds the name or
 * pin behind each, and applies `core/src/gc/leaks.ts`.
 */
import {
  adoptedUploads,
  type BlockKey,
  type Change,
  createLru,
  type Leak,
  type LeakedClaim,
  type LeakKind,
  leakKindOf,
  type PeerId,
  type Register,
  type Retention
} from '@cairn/core'
import { readNameById } from '../claims/checked-names.ts'
import type { PeerClocksDeps } from '../health/peer-clocks.ts'
import { listRecords, type RecordListingDeps } from '../names/record-listing.ts'

export type SuspectsDeps = RecordListingDeps & PeerClocksDeps

/** Claimants whose names are remembered. */
const CLAIMANTS_MAX = 10_000

export interface UnreachedClaim {
  readonly key: BlockKey
  readonly register: Register
}

export interface Suspect extends UnreachedClaim {
  readonly claim: LeakedClaim & Pick<Change, 'replicas'>
  /** Undefined if no node has a record for the claim. */
  readonly name: Retention | undefined
  /** Undefined if the claim must stay. */
  readonly kind: LeakKind | undefined
}

export interface FoundLeak extends Leak {
  readonly name: Retention | undefined
  readonly kind: LeakKind
  claim: Suspect['claim']
  keys: BlockKey[]
}

/** `unknown`: the claim has gone, or its name has no quorum, or exists and was not walked. */
export type Judge = (unreached: UnreachedClaim) => Promise<Suspect | 'unknown'>

/**
 * @param names those that were walked
 * @param changeBehind reads a claim's proof, because an index has only a hash of the claimant
 */
export function createJudge(
  shell: SuspectsDeps,
  names: readonly Retention[],
  changeBehind: (key: BlockKey, claimant: string) => Promise<Change | undefined>
): Judge {
  const findName = nameFinder(shell, names)
  const find = async (key: BlockKey, claimant: string) => {
    const change = await changeBehind(key, claimant)
    return change && { change, name: await findName(change) }
  }
  const known = createLru<string, ReturnType<typeof find>>({ max: CLAIMANTS_MAX })
  return async ({ key, register }) => {
    const finding = known.get(register.claimant) ?? find(key, register.claimant)
    known.set(register.claimant, finding)
    const found = await finding
    if (found === undefined || found.name === 'unknown') return 'unknown'
    const { kind, owner, id, replicas } = found.change
    const claim = { kind, owner, id, replicas, sequence: register.sequence }
    return { key, register, claim, name: found.name, kind: leakKindOf(claim, found.name) }
  }
}

/** Joins the suspects of one claimant and kind into a leak, whose sequence is the highest among them. */
export function addLeak(leaks: Map<string, FoundLeak>, suspect: Suspect, kind: LeakKind): void {
  const { key, register, claim, name } = suspect
  const id = `${register.claimant} ${kind}`
  const leak = leaks.get(id) ?? { ref: name?.record.id ?? claim.id, name, kind, claim, keys: [] }
  if (claim.sequence > leak.claim.sequence) leak.claim = claim
  leak.keys.push(key)
  leaks.set(id, leak)
}

function nameFinder(shell: SuspectsDeps, names: readonly Retention[]) {
  const byId = new Map(names.map((name) => [name.record.id, name]))
  const byUpload = pinsByUpload(names)
  const removedByOwner = new Map<PeerId, Promise<Map<string, Retention>>>()
  const listRemoved = async (owner: PeerId): Promise<Map<string, Retention>> => {
    const { names: all } = await listRecords(shell, undefined, { owner })
    return pinsByUpload(all.filter(({ trees }) => trees.length === 0))
  }
  /** The records of removed pins may be many, so only those are listed that may have a claim. */
  const pinOfUpload = async (owner: PeerId, id: string): Promise<Retention | undefined> => {
    const upload = `${owner} ${id}`
    if (byUpload.has(upload)) return byUpload.get(upload)
    const removed = removedByOwner.get(owner) ?? listRemoved(owner)
    removedByOwner.set(owner, removed)
    return (await removed).get(upload)
  }
  /** A removed or expired name may not be listed. */
  const readUnlisted = async (id: string): Promise<Retention | undefined | 'unknown'> => {
    const name = await readNameById(shell, id)
    if (name === undefined) return (await shell.refs.isAbsent(id)) ? undefined : 'unknown'
    return name.trees.length === 0 ? name : 'unknown'
  }
  return async ({ kind, owner, id }: Change) =>
    kind === 'ref' ? (byId.get(id) ?? (await readUnlisted(id))) : await pinOfUpload(owner, id)
}

/** By the owner and the id of each upload whose claims a pin has taken over. */
function pinsByUpload(names: readonly Retention[]): Map<string, Retention> {
  const pins = new Map<string, Retention>()
  for (const name of names) {
    const { owner } = name.record
    const { uploads, past } = adoptedUploads(name.record, owner)
    for (const id of [...uploads, ...past]) pins.set(`${owner} ${id}`, name)
  }
  return pins
}
