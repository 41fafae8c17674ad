/**
 * The claims of the user's locked states that have no pin. A claim group keeps the entry of such a state by
 * itself (`names/claim-groups.ts`). This file adds the entries that a thief or an earlier Cairn version has
 * dropped, and has them dropped when their locks end.
 */
import { CairnError, internalRefKind, isPeerOnline, LISTING_KEYS, LISTING_KEYS_MAX } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { RefRecordView } from '../api/refs.ts'
import { LOCKED_ENTRY } from '../claims/claim-group-index.ts'
import { pinOf } from '../claims/pin-record.ts'
import type { Claimer } from '../home/claim-signer.ts'
import { type ClaimGroupsDeps, createClaimGroups, storedEntries } from '../names/claim-groups.ts'
import { ownRefs } from '../names/own-refs.ts'
import { type OwnKeysDeps, ownKey, ownKeyIds } from '../shell/own-keys.ts'
import type { Shell } from '../shell/shell.ts'

type LockedClaimsDeps = ClaimGroupsDeps & OwnKeysDeps & Pick<Shell, 'network' | 'log'>

export interface OwnLock {
  /** The name of its backup's claim group. */
  readonly group: string
  readonly root: CID
  readonly replicas: number
}

/** Returns the task. It reads nothing unless a lock, a group or a sibling has changed, or it has failed. */
export function createLockedClaims(shell: LockedClaimsDeps, ownLocks: () => OwnLock[]): () => Promise<void> {
  let settled = ''
  let reported: string | undefined
  return async () => {
    const locks = ownLocks()
    const stored = await shell.refs.stored(ownKeyIds(shell), keysFor(locks))
    const unpinned = withoutPins(locks, stored)
    const situation = [
      ...locks.map((lock) => `${lock.root} ${unpinned.includes(lock)}`),
      ...groupsAmong(stored).map((group) => `${group.hash} ${isMaintainedHere(shell, group)}`)
    ].join()
    if (situation === settled) return
    // A new machine may know a lock before it stores the pins of its siblings.
    const refs = unpinned.length === 0 ? stored : await listGroupsAndPins(shell, unpinned)
    const [failure] = await updateGroups(shell, withoutPins(unpinned, refs), groupsAmong(refs))
    if (failure === undefined) settled = situation
    else if (failure.message !== reported)
      shell.log('info', `the claims of removed, locked states are updated later: ${failure.message}`)
    reported = failure?.message
  }
}

/** The listing keys of the claim groups, and of the pins of these states. */
function keysFor(locks: readonly OwnLock[]): string[] {
  return [LISTING_KEYS.names, ...locks.map(({ root }) => LISTING_KEYS.named(`${root.toV1()}`))]
}

async function listGroupsAndPins(
  shell: LockedClaimsDeps,
  locks: readonly OwnLock[]
): Promise<RefRecordView[]> {
  const listings: RefRecordView[][] = []
  for (const keys = keysFor(locks); keys.length > 0;)
    listings.push(await ownRefs(shell, shell.siblings.signers(), keys.splice(0, LISTING_KEYS_MAX)))
  return listings.flat()
}

function withoutPins(locks: readonly OwnLock[], refs: readonly RefRecordView[]): OwnLock[] {
  const pinned = new Set(refs.flatMap((ref) => pinOf(ref)?.root.toString() ?? []))
  return locks.filter(({ root }) => !pinned.has(`${root}`))
}

const groupsAmong = (refs: readonly RefRecordView[]): RefRecordView[] =>
  refs.filter(({ name, root }) => root !== undefined && internalRefKind(name) === 'claim-group')

/** A sibling that is offline may be lost, and would then never free the space. */
function isMaintainedHere({ id, core }: LockedClaimsDeps, { owner }: RefRecordView): boolean {
  return owner === id || !isPeerOnline(core.holders, owner)
}

/** Returns the failures. A state that cannot be read does not hold up the others. */
async function updateGroups(
  shell: LockedClaimsDeps,
  unpinned: readonly OwnLock[],
  groups: readonly RefRecordView[]
): Promise<CairnError[]> {
  const failures: CairnError[] = []
  const recordFailure = (error: unknown): void => {
    if (!CairnError.is(error)) throw error
    failures.push(error)
  }
  const claimed = new Set<string>()
  const unread = new Set<string>()
  const dropUnlocked = async (group: RefRecordView): Promise<void> => {
    const entries = await storedEntries(shell, group.root).catch((error: unknown) => {
      unread.add(group.name)
      throw error
    })
    for (const { tree } of entries) claimed.add(`${group.name} ${tree}`)
    const hasUnlocked = entries.some(
      ({ pin, tree }) => pin === LOCKED_ENTRY && !shell.locks.isLocked(group.name, tree)
    )
    if (hasUnlocked && isMaintainedHere(shell, group))
      await createClaimGroups({ ...shell, claimer: ownKey(shell, group.owner) as Claimer }).reconcile(
        group.name
      )
  }
  for (const group of groups) await dropUnlocked(group).catch(recordFailure)
  for (const { group, root, replicas } of unpinned) {
    if (unread.has(group) || claimed.has(`${group} ${root}`)) continue
    claimed.add(`${group} ${root}`)
    const joiner = { pin: LOCKED_ENTRY, after: 0, trees: [root], replicas }
    await createClaimGroups(shell).add(group, joiner).catch(recordFailure)
  }
  return failures
}
