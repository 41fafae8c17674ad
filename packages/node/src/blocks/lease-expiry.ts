/**
 * Disk I/O for lease expiry: lists blocks by owner, and deletes the replicas whose owners have been offline
 * too long.
 */
import { type CoreAction, counted, type OwnedCopy, type PeerId } from '@cairn/core'
import type { BlockHead } from '@cairn/store'
import { attempt } from '../base/errors.ts'
import type { Shell } from '../shell/shell.ts'
import { blocksIn, ownerOf } from './owners.ts'
import { copyOf } from './surplus-replicas.ts'

type LeaseExpiryDeps = Pick<Shell, 'store' | 'dispatch' | 'changed' | 'log' | 'losses'>

type ActionOf<K extends CoreAction['type']> = Extract<CoreAction, { type: K }>

/** Always answers, even after a failure, because core waits for it. */
export async function listOwned(shell: LeaseExpiryDeps, action: ActionOf<'list-owned'>): Promise<void> {
  const found = await attempt(shell, 'cannot list the owners of stored blocks', () => owned(shell, action))
  const { owners = [], copies = [] } = found ?? {}
  shell.dispatch({ type: 'owned', token: action.token, owners, copies })
}

async function owned(
  { store }: LeaseExpiryDeps,
  { fromSlot, slots, by, limit }: ActionOf<'list-owned'>
): Promise<{ owners: PeerId[]; copies: OwnedCopy[] }> {
  const gone = new Set(by)
  const owners = new Map<string, PeerId | undefined>()
  const copies: OwnedCopy[] = []
  for await (const heads of blocksIn(store, fromSlot, fromSlot + slots)) {
    for (const head of heads) {
      const claimants = liveClaimants(head)
      for (const one of claimants) if (!owners.has(one)) owners.set(one, await ownerOf(store, one, head.key))
      const its = claimants.flatMap((one) => owners.get(one) ?? [])
      const isGone = its.length > 0 && its.length === claimants.length && its.every((id) => gone.has(id))
      if (isGone && !head.mirrored && copies.length < limit) copies.push({ ...copyOf(head), owners: its })
    }
  }
  return { owners: [...new Set([...owners.values()].filter((id) => id !== undefined))], copies }
}

function liveClaimants({ claims }: BlockHead): string[] {
  return claims.flatMap(({ claimant, live }) => (live ? [claimant] : []))
}

export async function dropExpired(
  shell: LeaseExpiryDeps,
  { copies }: ActionOf<'drop-expired'>
): Promise<void> {
  const what = 'cannot delete blocks with expired leases'
  await attempt(shell, what, () => deleteKeepingTombstones(shell, copies))
  shell.losses.record()
  const owners = new Set(copies.flatMap((copy) => copy.owners)).size
  shell.log('info', `deleted ${counted(copies.length, 'block')} of ${counted(owners, 'node')}: lease expired`)
  shell.dispatch({ type: 'gone', keys: copies.map(({ key }) => key) })
  shell.changed()
}

/** Another node may still have a claim that a tombstone has ended, and would bring the block back. */
async function deleteKeepingTombstones(
  { store }: LeaseExpiryDeps,
  copies: readonly OwnedCopy[]
): Promise<void> {
  const tombstoned = copies.filter(({ claims }) => claims.some(({ live }) => !live))
  const known = await store.knownMany(tombstoned.map(({ key }) => key))
  await store.letGo(copies)
  const tombstones = known.flatMap((block) =>
    block === undefined ? [] : { key: block.key, claims: block.claims.filter(({ live }) => !live) }
  )
  if (tombstones.length > 0) await store.put(tombstones)
}
