/**
 * Deferred claims. A claim is stored with its block, so it cannot be made while only sleepers have that. It
 * waits in `deferred-claims/` until one of them wakes. So does a tombstone that no holder could store,
 * because the block is only on sleepers, or on stand-ins that have yet to hand it off.
 *
 * Invariant: a claim waits only if a sleeper's copy has another claim of the same user, and this node sends
 * no tombstone for a block while a claim on it waits. The copy therefore stays, whatever other persons
 * remove. `sleepers.ts` has the rule for the user's other nodes.
 */
import { randomUUID } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type BlockKey, type Holders, sleepingHolders, slotOf } from '@cairn/core'
import * as z from 'zod'
import { makeDirectory, readdirIfExists, readIfExists, writeAtomically } from '../base/files.ts'
import type { ClaimRequest, ListedCopies, Sleepers } from '../shell/sleep.ts'
import type { Claimant } from '../shell/uploads.ts'

/**
 * Claims and tombstones that may wait, at about 150 bytes of memory each. Further claims fail, and the sweep
 * does the work of further tombstones.
 */
const DEFERRED_MAX = 2_000_000
const VERSION = 1
const FILE_NAME = /^[0-9a-f-]{36}\.json$/

const claimant = z.object({
  kind: z.string(),
  id: z.string(),
  sequence: z.number(),
  live: z.boolean(),
  /** The id of the key that signs. */
  by: z.string()
})
const file = z.object({
  version: z.literal(VERSION),
  upload: z.string(),
  replicas: z.int(),
  claimants: z.tuple([claimant], claimant),
  keys: z.array(z.string().regex(/^[0-9a-f]+$/))
})
export type Journal = Omit<z.infer<typeof file>, 'keys'> & { keys: BlockKey[] }

export interface DeferredClaims {
  defer: Sleepers['deferClaims']
  deferTombstones(request: ClaimRequest, keys: BlockKey[]): Promise<void>
  /** The claims and tombstones that wait. */
  count(): number
  /** By file name. */
  readonly journals: ReadonlyMap<string, Journal>
  hasClaimOn(key: BlockKey): boolean
  /** Reduces a journal to these keys, because the others were delivered. */
  retain(name: string, journal: Journal, keys: BlockKey[]): Promise<void>
}

interface State {
  readonly directory: string
  /** By file name. */
  readonly journals: Map<string, Journal>
  /** The number of journals with a live claim on each block. */
  readonly waiting: Map<BlockKey, number>
  count: number
}

export const isLive = ({ claimants }: Pick<Journal, 'claimants'> | ClaimRequest): boolean => claimants[0].live

export function isListed({ isOnline, asleep, isOnGoneNode }: ListedCopies): boolean {
  return isOnline || asleep.length > 0 || isOnGoneNode
}

/** They may have the block although no inventory lists it, because they fell asleep before publishing. */
export function areAllHoldersAsleep(holders: Holders, key: BlockKey, replicas: number): boolean {
  const asleep = sleepingHolders(holders, slotOf(key), replicas).length
  return asleep > 0 && asleep === Math.min(replicas, holders.placement.size)
}

export async function openDeferredClaims(
  home: string,
  warn: (text: string) => void
): Promise<DeferredClaims> {
  const directory = join(home, 'deferred-claims')
  const state: State = { directory, journals: new Map(), waiting: new Map(), count: 0 }
  await load(state, warn)
  return {
    async defer(request, copies) {
      const mayWait = (key: BlockKey): boolean => {
        const listed = copies.get(key)
        return listed?.isOnline === false && listed.claimedAsleep.length > 0
      }
      const keys = request.keys.filter(isLive(request) ? mayWait : (key) => state.waiting.has(key))
      if (keys.length === 0 || (isLive(request) && state.count + keys.length > DEFERRED_MAX)) return new Set()
      await add(state, request, keys)
      return new Set(keys)
    },
    async deferTombstones(request, keys) {
      if (keys.length > 0 && state.count + keys.length <= DEFERRED_MAX) await add(state, request, keys)
    },
    count: () => state.count,
    journals: state.journals,
    hasClaimOn: (key) => state.waiting.has(key),
    retain: (name, journal, keys) => retain(state, name, journal, keys)
  }
}

async function load(state: State, warn: (text: string) => void): Promise<void> {
  for (const name of (await readdirIfExists(state.directory)).filter((one) => FILE_NAME.test(one))) {
    const path = join(state.directory, name)
    const content = await readIfExists(path)
    try {
      track(state, name, file.parse(JSON.parse(`${content}`)) as Journal)
    } catch {
      warn(`${path} is damaged: delete it, and run cairn fsck --repair when all nodes are online`)
    }
  }
}

/** Replaces the journal with this name in memory. */
function track(state: State, name: string, journal: Journal | undefined): void {
  const { journals, waiting } = state
  const count = (one: Journal | undefined, sign: 1 | -1): void => {
    state.count += sign * (one?.keys.length ?? 0)
    for (const key of one !== undefined && isLive(one) ? one.keys : []) {
      const journalCount = (waiting.get(key) ?? 0) + sign
      if (journalCount > 0) waiting.set(key, journalCount)
      else waiting.delete(key)
    }
  }
  count(journal, 1)
  count(journals.get(name), -1)
  if (journal === undefined) journals.delete(name)
  else journals.set(name, journal)
}

async function add(state: State, request: ClaimRequest, keys: BlockKey[]): Promise<void> {
  const [first, ...others] = request.claimants
  const stored = ({ by, ...register }: Claimant) => ({ ...register, by: by.id })
  const claimants: Journal['claimants'] = [stored(first), ...others.map(stored)]
  const { upload, replicas } = request
  await makeDirectory(state.directory)
  await save(state, `${randomUUID()}.json`, { version: VERSION, upload, replicas, claimants, keys })
}

async function save(state: State, name: string, journal: Journal): Promise<void> {
  await writeAtomically(join(state.directory, name), JSON.stringify(journal))
  track(state, name, journal)
}

async function retain(state: State, name: string, journal: Journal, keys: BlockKey[]): Promise<void> {
  if (keys.length === journal.keys.length) return
  if (keys.length > 0) return await save(state, name, { ...journal, keys })
  await rm(join(state.directory, name), { force: true })
  track(state, name, undefined)
}
