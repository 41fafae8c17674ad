/**
 * Disk I/O for trimming surplus replicas: lists them, verifies a replica before promising to retain it, and
 * deletes those that core selects, provided that their claims are unchanged.
 */
import { hash } from 'node:crypto'
import {
  type BlockKey,
  type Copy,
  type CoreAction,
  isUnclaimed,
  type KnownClaims,
  type PeerId,
  type Register
} from '@cairn/core'
import type { Identity } from '@cairn/store'
import { attempt } from '../base/errors.ts'
import type { Shell } from '../shell/shell.ts'
import { createOwnerLookup, ownerOf } from './owners.ts'

type SurplusReplicasDeps = Pick<
  Shell,
  'store' | 'claimer' | 'dispatch' | 'changed' | 'log' | 'sleepers' | 'locks'
>

type ActionOf<K extends CoreAction['type']> = Extract<CoreAction, { type: K }>

/** Bytes of an incarnation id, which is unique per run of a store. */
const RUN_ID_BYTES = 8

/** Numbers this run, by the store's id and how often it was opened, both of which are durable. */
export function incarnationOf({ id, openings }: Pick<Identity, 'id' | 'openings'>): string {
  return hash('sha256', `${id} ${openings}`).slice(0, 2 * RUN_ID_BYTES)
}

/** Replicas listed per slot and call. A slot has few surplus replicas. */
const LIST_LIMIT = 256

/** Always answers, even after a failure, because core waits for it. */
export async function listCopies(shell: SurplusReplicasDeps, action: ActionOf<'list-copies'>): Promise<void> {
  const { token, partitions, limit } = action
  const slots = [...new Set(partitions.map(({ slot }) => slot))]
  const lists = await attempt(shell, 'cannot list surplus replicas', () =>
    shell.store.lists(slots, LIST_LIMIT)
  )
  const copies = partitions.flatMap(({ slot, replicas }) => {
    const heads = lists?.get(slot) ?? []
    return heads.filter((head) => !head.mirrored && !isUnclaimed(head.claims) && head.replicas === replicas)
  })
  const listed = copies.slice(0, limit).map(copyOf)
  const sleepers = await attempt(shell, 'cannot look up the copies on sleeping nodes', () =>
    sleepersWith(shell, listed)
  )
  const guardians = await attempt(shell, 'cannot read the owners of surplus replicas', () =>
    guardiansOf(shell, listed)
  )
  shell.dispatch({
    type: 'copies',
    token,
    copies: guardians === undefined ? [] : listed,
    sleepers: sleepers ?? new Map(),
    guardians
  })
}

/** The sleepers whose copy can replace this node's: it has a claim of each owner that has one here. */
async function sleepersWith(
  shell: SurplusReplicasDeps,
  copies: readonly Copy[]
): Promise<Map<BlockKey, readonly PeerId[]>> {
  const sleeping = await shell.sleepers.sleepingCopies(copies.map(({ key }) => key))
  const owners = await createOwnerLookup(shell)(copies.filter(({ key }) => sleeping.has(key)))
  const sleepers = new Map<BlockKey, readonly PeerId[]>()
  for (const { key, claims } of copies) {
    const listed = sleeping.get(key)
    if (listed === undefined) continue
    const byOwner = claims.flatMap(({ claimant }) => owners.get(claimant) ?? []).map(listed.asleepWithClaimOf)
    sleepers.set(
      key,
      listed.asleep.filter((node) => byOwner.every((nodes) => nodes.includes(node)))
    )
  }
  return sleepers
}

/** Ended claims count too, because a thief may have replaced the owner's by those of another key. */
async function guardiansOf(
  { store, locks }: SurplusReplicasDeps,
  copies: readonly Copy[]
): Promise<Map<BlockKey, readonly PeerId[]>> {
  const guardians = new Map<BlockKey, readonly PeerId[]>()
  if (locks.list().length === 0) return guardians
  const ownersOf = new Map<string, PeerId | undefined>()
  const byOwners = new Map<string, readonly PeerId[] | undefined>()
  for (const { key, claims } of copies) {
    for (const { claimant } of claims)
      ownersOf.set(claimant, ownersOf.get(claimant) ?? (await ownerOf(store, claimant, key)))
    const owners = [...new Set(claims.flatMap(({ claimant }) => ownersOf.get(claimant) ?? []))]
    if (!byOwners.has(owners.join())) byOwners.set(owners.join(), locks.guardiansOf(owners))
    const nodes = byOwners.get(owners.join())
    if (nodes !== undefined) guardians.set(key, nodes)
  }
  return guardians
}

/** Verifies local replicas of blocks that a peer wants to delete. An unreadable one is not promised. */
export async function verifyCopies(
  shell: SurplusReplicasDeps,
  action: ActionOf<'verify-copies'>
): Promise<void> {
  const { token, keys } = action
  const known = new Map<BlockKey, KnownClaims>()
  await attempt(shell, 'cannot verify replicas that another node relies on', async () => {
    for (const key of keys) {
      const isIntact = await shell.store.verified(key)
      const one = isIntact === undefined ? await shell.store.known(key) : { ...isIntact, held: true }
      // A copy that was not verified does not count as held.
      if (one !== undefined && (isIntact !== undefined || !one.held)) known.set(key, knownOf(one))
    }
  })
  shell.dispatch({ type: 'verified', token, known })
}

export async function trimReplicas(shell: SurplusReplicasDeps, { copies }: ActionOf<'trim'>): Promise<void> {
  await attempt(shell, 'cannot delete surplus replicas', () => shell.store.letGo(copies))
  shell.dispatch({ type: 'gone', keys: copies.map(({ key }) => key) })
  shell.changed()
}

export function copyOf({ key, replicas, claims }: Copy): Copy {
  return { key, replicas, claims: registersOf(claims) }
}

export function knownOf({ held, replicas, claims }: KnownClaims): KnownClaims {
  return { held, replicas, claims: registersOf(claims) }
}

export function registersOf(claims: readonly Register[]): Register[] {
  return claims.map(({ claimant, sequence, live }) => ({ claimant, sequence, live }))
}
