/**
 * One sweep, by the rules in `core/src/gc/leaks.ts`. It walks all retained trees, and then looks through this
 * node's index for live claims on blocks that the walk has not reached.
 */
import { randomInt } from 'node:crypto'
import { keyOf } from '@cairn/blocks'
import {
  adoptedUploads,
  type BlockKey,
  CairnError,
  createKeyFilter,
  createLru,
  isMirrorClaim,
  isReleasable,
  type KeyFilter,
  LEAKS_MAX,
  type Leak,
  type LeakedClaim,
  type PeerId,
  type Register,
  type Retention,
  SLOTS,
  type SweepHistory,
  wasSuspected
} from '@cairn/core'
import type { ScratchSet } from '@cairn/store'
import { changeOf, type MakeDeps } from '../blocks/claim-versions.ts'
import { blocksIn } from '../blocks/owners.ts'
import { type TreeWalkDeps, walkTrees } from '../blocks/tree-walk.ts'
import { readNameById } from '../claims/checked-names.ts'
import { rootsByReach } from '../claims/trees.ts'
import { titleOf } from '../health/name-status.ts'
import type { PeerClocksDeps } from '../health/peer-clocks.ts'
import { FULL_DISK_ENTRIES_MAX, withScratchSet } from '../home/scratch.ts'
import { listRecords, type RecordListingDeps } from '../names/record-listing.ts'
import type { Shell } from '../shell/shell.ts'

export type SweepDeps = RecordListingDeps &
  PeerClocksDeps &
  TreeWalkDeps &
  MakeDeps &
  Pick<Shell, 'home' | 'store'>

/** Claimants that one sweep suspects, and whose names it remembers. The others wait for a later sweep. */
const SUSPECTS_MAX = 10_000

export interface FoundLeak extends Leak {
  /** Its name, for the log. */
  readonly title: string
  claim: LeakedClaim
  keys: BlockKey[]
}

export interface SweepResult {
  readonly suspects: Map<string, number>
  /** By claimant: the claims that the last sweep has suspected too. */
  readonly leaks: Map<string, FoundLeak>
  /** Whether some name could not be read in full, so that its claims were not judged. */
  hasGaps: boolean
}

/** A claimant, and the name or pin that it belongs to. */
interface Claimant {
  readonly claim: LeakedClaim
  readonly name: Retention
}

export async function runSweep(
  shell: SweepDeps,
  history: SweepHistory,
  signal: AbortSignal
): Promise<SweepResult> {
  const { names, unfolded } = await listRecords(shell, undefined, { currentOnly: true })
  const { reached, unreadable } = await walkAll(shell, names, signal)
  const result: SweepResult = {
    suspects: new Map(),
    leaks: new Map(),
    hasGaps: unreadable.size > 0 || unfolded.length > 0
  }
  const findClaimant = claimantFinder(shell, names, result)
  let leaked = 0
  for await (const { key, register } of unreachedClaims(shell, reached, signal)) {
    const { claimant, sequence } = register
    const found = await findClaimant(key, claimant)
    if (found === undefined || unreadable.has(found.name.record.id)) continue
    const claim = { ...found.claim, sequence }
    if (!isReleasable(claim, found.name)) continue
    if (result.suspects.has(claimant) || result.suspects.size < SUSPECTS_MAX)
      result.suspects.set(claimant, Math.max(sequence, result.suspects.get(claimant) ?? 0))
    if (!wasSuspected(history, register) || ++leaked > LEAKS_MAX) continue
    const { id: ref, name } = found.name.record
    const leak = result.leaks.get(claimant) ?? { ref, title: titleOf(name), claim, keys: [] }
    if (sequence > leak.claim.sequence) leak.claim = claim
    leak.keys.push(key)
    result.leaks.set(claimant, leak)
  }
  return result
}

/** Returns the retained blocks, and the ids of the names that may retain others. */
async function walkAll(shell: SweepDeps, names: readonly Retention[], signal: AbortSignal) {
  const reached = createKeyFilter(randomInt(2 ** 31))
  const unreadable = new Set<string>()
  const walkName = async (name: Retention, visited: ScratchSet): Promise<void> => {
    const roots = rootsByReach(name).flatMap(([, some]) => some)
    for await (const blocks of walkTrees(shell, roots, { visited, prefix: '', signal })) {
      for (const { cid, readError } of blocks) {
        reached.add(keyOf(cid))
        if (readError !== undefined && name.damage !== 'accepted') unreadable.add(name.record.id)
      }
    }
  }
  const walkNames = async (visited: ScratchSet): Promise<void> => {
    for (const name of names) {
      await walkName(name, visited).catch((error: unknown) => {
        if (signal.aborted || !CairnError.is(error)) throw error
        unreadable.add(name.record.id)
      })
    }
  }
  await withScratchSet(shell.home.path, walkNames, FULL_DISK_ENTRIES_MAX)
  return { reached, unreadable }
}

async function* unreachedClaims(
  { store }: SweepDeps,
  reached: KeyFilter,
  signal: AbortSignal
): AsyncGenerator<{ key: BlockKey; register: Register }, void> {
  for await (const heads of blocksIn(store, 0, SLOTS)) {
    signal.throwIfAborted()
    for (const { key, claims } of heads) {
      if (reached.mayHave(key)) continue
      for (const register of claims) if (register.live && !isMirrorClaim(register)) yield { key, register }
    }
  }
}

/**
 * The index has only a hash of a claimant, so it is read from a claim's proof. The absence of a name proves
 * nothing, because a forgotten node may return with one. Such claims are left to `cairn fsck --repair`.
 */
function claimantFinder(shell: SweepDeps, names: readonly Retention[], result: SweepResult) {
  const byId = new Map(names.map((name) => [name.record.id, name]))
  const byUpload = pinsByUpload(names)
  const removedByOwner = new Map<PeerId, Promise<Map<string, Retention>>>()
  const listRemoved = async (owner: PeerId): Promise<Map<string, Retention>> => {
    const { names: all } = await listRecords(shell, undefined, { owner })
    return pinsByUpload(all.filter(({ trees }) => trees.length === 0))
  }
  /** The records of removed pins accumulate for ever, so only those are listed that may have a claim. */
  const pinOfUpload = async (owner: PeerId, id: string): Promise<Retention | undefined> => {
    const upload = `${owner} ${id}`
    if (byUpload.has(upload)) return byUpload.get(upload)
    const removed = removedByOwner.get(owner) ?? listRemoved(owner)
    removedByOwner.set(owner, removed)
    return (await removed).get(upload)
  }
  /**
   * A removed or expired name is not listed. One that exists has not been walked, so its claims cannot be
   * judged.
   */
  const readUnlisted = async (id: string): Promise<Retention | undefined> => {
    const name = await readNameById(shell, id)
    if (name?.trees.length === 0) return name
    result.hasGaps = true
    return undefined
  }
  const find = async (key: BlockKey, claimant: string): Promise<Claimant | undefined> => {
    const proof = (await shell.store.known(key))?.claims.find((one) => one.claimant === claimant)?.proof
    if (proof === undefined) return undefined // the block has just been deleted
    const { kind, owner, id, sequence } = changeOf(shell, proof)
    const name = kind === 'ref' ? (byId.get(id) ?? (await readUnlisted(id))) : await pinOfUpload(owner, id)
    return name && { claim: { kind, owner, id, sequence }, name }
  }
  const known = createLru<string, Promise<Claimant | undefined>>({ max: SUSPECTS_MAX })
  return (key: BlockKey, claimant: string): Promise<Claimant | undefined> => {
    const found = known.get(claimant) ?? find(key, claimant)
    known.set(claimant, found)
    return found
  }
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
