/**
 * Deferred claims. A claim is stored with its block, so it cannot be made while only sleepers have that. It
 * waits in `deferred-claims/` until one of them wakes. So does a tombstone that no holder could store,
 * because the block is only on sleepers, or on stand-ins that have yet to hand it off.
 *
 * Invariant: this node sends no tombstone for a block while a claim on it waits. The block therefore keeps
 * the claim under which the sleepers have confirmed it, such as that of its upload.
 */
import { randomUUID } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type BlockKey, CairnError, slotOf } from '@cairn/core'
import { reachableHolders } from '@cairn/core/internal'
import * as z from 'zod'
import { coalesce } from '../base/batcher.ts'
import { makeDirectory, readdirIfExists, readIfExists, writeAtomically } from '../base/files.ts'
import type { Shell } from '../shell/shell.ts'
import type { ClaimRequest, ListedCopies, Sleep } from '../shell/sleep.ts'
import type { Claimant } from '../shell/subsystems.ts'

export type DeferredClaimsDeps = Pick<Shell, 'core' | 'uploads' | 'reads' | 'claimer' | 'siblings'>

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
type Journal = Omit<z.infer<typeof file>, 'keys'> & { keys: BlockKey[] }

export interface DeferredClaims {
  defer: Sleep['deferClaims']
  deferTombstones: Sleep['deferTombstones']
  /** The claims and tombstones that wait. */
  count(): number
  /** Sends what can be sent now. @throws CairnError for the first that has failed, and stays */
  deliver(): Promise<void>
}

interface State {
  readonly directory: string
  /** By file name. */
  readonly journals: Map<string, Journal>
  /** The number of journals with a live claim on each block. */
  readonly waiting: Map<BlockKey, number>
  count: number
}

const isLive = ({ claimants }: Pick<Journal, 'claimants'> | ClaimRequest): boolean => claimants[0].live

function isListed({ isOnline, asleep, isOnGoneNode }: ListedCopies): boolean {
  return isOnline || asleep.length > 0 || isOnGoneNode
}

export async function openDeferredClaims(
  shell: () => DeferredClaimsDeps,
  home: string,
  ports: {
    copiesOf(keys: readonly BlockKey[]): Promise<Map<BlockKey, ListedCopies>>
    warn(text: string): void
  }
): Promise<DeferredClaims> {
  const directory = join(home, 'deferred-claims')
  const state: State = { directory, journals: new Map(), waiting: new Map(), count: 0 }
  await load(state, ports.warn)

  /** A block that no node lists any more is lost, and needs no claim. */
  const deliverClaims = async (name: string, journal: Journal): Promise<void> => {
    const copies = [...(await ports.copiesOf(journal.keys))]
    const reachable = copies.filter(([, { isOnline }]) => isOnline).map(([key]) => key)
    if (reachable.length > 0) await send(shell(), { ...journal, keys: reachable })
    const left = copies.filter(([, one]) => !one.isOnline && isListed(one))
    await retain(
      state,
      name,
      journal,
      left.map(([key]) => key)
    )
  }
  const deliverTombstones = async (name: string, journal: Journal): Promise<void> => {
    const copies = await ports.copiesOf(journal.keys)
    const isOutOfReach = (key: BlockKey): boolean => {
      const listed = copies.get(key) as ListedCopies
      const holders = reachableHolders(shell().core.holders, slotOf(key), journal.replicas)
      return isListed(listed) && !listed.online.some((id) => holders.includes(id))
    }
    const { due = [], left = [] } = Object.groupBy(journal.keys, (key) =>
      state.waiting.has(key) || isOutOfReach(key) ? 'left' : 'due'
    )
    if (due.length > 0) await send(shell(), { ...journal, keys: due })
    await retain(state, name, journal, left)
  }
  const deliver = coalesce(async () => {
    const failures: unknown[] = []
    const claimsFirst = [...state.journals].sort(([, a], [, b]) => Number(isLive(b)) - Number(isLive(a)))
    for (const [name, journal] of claimsFirst)
      await (isLive(journal) ? deliverClaims : deliverTombstones)(name, journal).catch((error) =>
        failures.push(error)
      )
    if (failures.length > 0) throw failures[0]
  })

  return {
    async defer(request, copies) {
      const isOnlyAsleep = (key: BlockKey) => copies.get(key)?.isOnline === false
      const keys = request.keys.filter(isLive(request) ? isOnlyAsleep : (key) => state.waiting.has(key))
      if (keys.length === 0 || (isLive(request) && state.count + keys.length > DEFERRED_MAX)) return new Set()
      await add(state, request, keys)
      return new Set(keys)
    },
    async deferTombstones(request) {
      const copies = [...(await ports.copiesOf(request.keys))]
      const keys = copies.filter(([, one]) => isListed(one)).map(([key]) => key)
      if (keys.length > 0 && state.count + keys.length <= DEFERRED_MAX) await add(state, request, keys)
    },
    count: () => state.count,
    deliver: () => deliver('')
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

/** A node that should hold a block and lacks it gets the bytes too, as in any commit. */
async function send(
  shell: DeferredClaimsDeps,
  { upload, replicas, claimants, keys }: Journal
): Promise<void> {
  const [claim, ...otherClaims] = claimants.map((one) => claimantOf(shell, one)) as [Claimant, ...Claimant[]]
  const options = { replicas, ack: 'quorum', claim, otherClaims } as const
  const { absent } = await shell.uploads.claim(upload, keys, options)
  for (const cid of claim.live ? absent : [])
    await shell.uploads.put(upload, [{ cid, bytes: await shell.reads.get(cid) }], options)
}

function claimantOf({ claimer, siblings }: DeferredClaimsDeps, stored: Journal['claimants'][0]): Claimant {
  const by = [claimer, ...siblings.signers()].find(({ id }) => id === stored.by)
  if (by === undefined) throw new CairnError('NOT_FOUND', `this node has no key of ${stored.by}`)
  return { ...stored, by } as Claimant
}
