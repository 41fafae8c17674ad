/**
 * Disk I/O for trimming surplus replicas: lists them, verifies a replica before promising to retain it, and
 * deletes those that core selects, provided that their claims are unchanged.
 */
import { hash } from 'node:crypto'
import {
  type BlockKey,
  type Copy,
  type CoreAction,
  isEnded,
  type KnownClaims,
  type Register
} from '@cairn/core'
import type { Identity } from '@cairn/store'
import { attempt } from '../base/errors.ts'
import type { Shell } from '../shell/shell.ts'

type ActionOf<K extends CoreAction['type']> = Extract<CoreAction, { type: K }>

/** Bytes that number a run of a store. No two runs ever share them. */
const LIFE_BYTES = 8

/** Numbers this run, by the store's id and how often it was opened, both of which are durable. */
export function incarnationOf({ id, openings }: Identity): string {
  return hash('sha256', `${id} ${openings}`).slice(0, 2 * LIFE_BYTES)
}

/** Copies of one slot that are listed in one go. A slot of spare copies has a few. */
const LIST_LIMIT = 256

/** Every question gets an answer, even an empty one, because the core waits for it. */
export async function listCopies(shell: Shell, action: ActionOf<'list-copies'>): Promise<void> {
  const { token, places, limit } = action
  const slots = [...new Set(places.map(({ slot }) => slot))]
  const lists = await attempt(shell, "spare copies can't be listed", () =>
    shell.store.lists(slots, LIST_LIMIT)
  )
  const copies = places.flatMap(({ slot, replicas }) => {
    const heads = lists?.get(slot) ?? []
    return heads.filter((head) => !head.mirrored && !isEnded(head.claims) && head.replicas === replicas)
  })
  shell.dispatch({ type: 'copies', token, copies: copies.slice(0, limit).map(copyOf) })
}

/** Reads our copies of blocks that another member lets go of. One that can't be read is not promised. */
export async function verifyCopies(shell: Shell, action: ActionOf<'verify-copies'>): Promise<void> {
  const { token, keys } = action
  const known = new Map<BlockKey, KnownClaims>()
  await attempt(shell, "copies that another member relies on can't be read", async () => {
    for (const key of keys) {
      const good = await shell.store.verified(key)
      const one = good === undefined ? await shell.store.known(key) : { ...good, held: true }
      // A copy that was not verified does not count as held.
      if (one !== undefined && (good !== undefined || !one.held)) known.set(key, knownOf(one))
    }
  })
  shell.dispatch({ type: 'verified', token, known })
}

export async function trimReplicas(shell: Shell, { copies }: ActionOf<'let-go'>): Promise<void> {
  await attempt(shell, "spare copies can't be deleted", () => shell.store.letGo(copies))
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
