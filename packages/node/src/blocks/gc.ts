/**
 * Disk and network I/O for garbage collection: fetches claims without their blocks, lists unclaimed blocks,
 * and deletes those that core selects and a mark confirms. The store retains their tombstones.
 */

import {
  type BlockKey,
  type CoreAction,
  claimsDigest,
  isUnclaimed,
  type KnownClaims,
  LOCK_MS,
  mergeClaims,
  type PeerId,
  replicasOf,
  type TakeOutcome,
  type TombstonedCopy
} from '@cairn/core'
import type { ClaimHead, Entry, KnownCopy } from '@cairn/store'
import { asCairnError, attempt } from '../base/errors.ts'
import { PROOFS_MAX } from '../channels/frame.ts'
import { isAmongFriends } from '../home/network.ts'
import type { FetchedBlock } from '../net/bulk.ts'
import { background } from '../shell/background.ts'
import type { QueryDeps } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import { learnAttendance } from './attendance.ts'
import type { ReadDeps } from './claim-versions.ts'
import { heldByDownloads } from './download-holds.ts'
import { checkedClaims } from './known-claims.ts'
import { knownOf, registersOf } from './surplus-replicas.ts'

type GcDeps = QueryDeps &
  ReadDeps &
  Pick<Shell, 'store' | 'reads' | 'changed' | 'losses' | 'marks' | 'sleep' | 'sleepers' | 'during'>

type ActionOf<K extends CoreAction['type']> = Extract<CoreAction, { type: K }>
type Outcomes = Map<BlockKey, { outcome: TakeOutcome; replicas: number; merged?: string }>

/** Every request gets an answer, because the core waits for it. */
export async function fetchClaims(shell: GcDeps, action: ActionOf<'take-claims'>): Promise<void> {
  const { transfer, from, keys, tombstoneAgeMs } = action
  const results: FetchedBlock[] = []
  const exhausted = new Set<BlockKey>()
  try {
    await shell.transport.fetchBlocks(from, keys, {
      claimsOnly: true,
      onBlock: (fetched) => void results.push(fetched)
    })
    for (const [i, fetched] of results.entries()) {
      if (fetched.proofs.length < PROOFS_MAX) continue
      results[i] = await withAllProofs(shell, from, fetched)
      exhausted.add(fetched.key)
    }
  } catch (error) {
    shell.log('warn', `cannot fetch claims from ${shell.nameOf(from)}: ${asCairnError(error).message}`)
  }
  const outcomes = await storeClaims(shell, results, { from, tombstoneAgeMs, exhausted })
  shell.changed()
  shell.dispatch({ type: 'claims-taken', transfer, outcomes })
}

/** Requests for one block's claims in a row: enough for the 4,096 claims that a block can have. */
const CLAIM_WINDOWS_MAX = 512

/**
 * A response holds one window of `PROOFS_MAX` claims, and the peer sends another window each time. A widely
 * shared block, such as the root of every empty bucket, would otherwise need one anti-entropy round per
 * window.
 */
async function withAllProofs(shell: GcDeps, from: PeerId, first: FetchedBlock): Promise<FetchedBlock> {
  const proofs = new Map<string, Uint8Array>()
  const onBlock = (fetched: FetchedBlock): void => {
    for (const proof of fetched.proofs) proofs.set(Buffer.from(proof).toString('latin1'), proof)
  }
  onBlock(first)
  for (let windows = 1, known = 0; proofs.size > known && windows < CLAIM_WINDOWS_MAX; windows++) {
    known = proofs.size
    await shell.transport.fetchBlocks(from, [first.key], { claimsOnly: true, onBlock })
  }
  return { ...first, proofs: [...proofs.values()] }
}

interface Source extends Pick<ActionOf<'take-claims'>, 'from' | 'tombstoneAgeMs'> {
  /** Blocks whose claims were requested until the peer sent no new ones. */
  exhausted: ReadonlySet<BlockKey>
}

/** Stores valid claims in one write. Live claims on blocks that are not held are dropped. */
async function storeClaims(
  shell: GcDeps,
  results: readonly FetchedBlock[],
  { from, tombstoneAgeMs, exhausted }: Source
): Promise<Outcomes> {
  const outcomes: Outcomes = new Map()
  const fresh: Entry[] = []
  try {
    const heads = await shell.store.knownHeads(results.map(({ key }) => key))
    for (const [i, fetched] of results.entries()) {
      const { key } = fetched
      const claims = checkedClaims(shell, fetched, from)
      const known = heads[i]
      const merged = mergeClaims<ClaimHead>(known?.claims ?? [], claims)
      const accepted = known?.held ? claims : claims.filter(({ live }) => !live)
      const mayStore = claims.length > 0 && (known?.held === true || isUnclaimed(merged))
      // A thief could report any age, and an old tombstone no longer waits for the folders of a locked state.
      const isAgeTrusted = known?.held !== true || !isAmongFriends(shell.network)
      const endedForMs = isAgeTrusted ? (tombstoneAgeMs.get(key) ?? 0) : 0
      if (mayStore && accepted.length > 0) fresh.push({ key, claims: accepted, endedForMs })
      const some = fetched.proofs.length < PROOFS_MAX ? 'taken' : 'partly'
      const outcome = mayStore ? some : claims.length === 0 || known === undefined ? 'failed' : 'revived'
      const digest = exhausted.has(key) ? { merged: claimsDigest(claims, shell.crypto.sha256) } : {}
      outcomes.set(key, { outcome, replicas: replicasOf(merged), ...digest })
    }
    if (fresh.length > 0) await shell.store.put(fresh)
  } catch (error) {
    shell.log('warn', `cannot store claims: ${asCairnError(error).message}`)
    for (const { key } of fresh) outcomes.set(key, { outcome: 'failed', replicas: 1 })
  }
  return outcomes
}

export async function lookUpClaims(shell: GcDeps, action: ActionOf<'look-up-claims'>): Promise<void> {
  const { token, keys } = action
  const heads = await attempt(shell, 'cannot read the claims of a block', () => shell.store.knownHeads(keys))
  const known = new Map<BlockKey, KnownClaims>()
  for (const one of heads ?? []) if (one !== undefined) known.set(one.key, knownOf(one))
  shell.dispatch({ type: 'claims-known', token, known })
}

export async function listTombstoned(shell: GcDeps, action: ActionOf<'list-unclaimed'>): Promise<void> {
  const { token, ...options } = action
  // The owner's tombstone ties a block to its locks, even if another key has claimed it since.
  const spentAfterMs = Math.max(shell.core.config.keepEndedMs, isAmongFriends(shell.network) ? LOCK_MS : 0)
  const found = await attempt(shell, 'cannot list unclaimed blocks', () =>
    shell.store.ended({ ...options, spentAfterMs })
  )
  const copyWith = ({ key, replicas, claims, forMs }: TombstonedCopy): TombstonedCopy => {
    return { key, replicas, claims: registersOf(claims), forMs }
  }
  // A block that can't be read is not reported as gone.
  const { blocks, spent, ...rest } = found ?? { blocks: [], spent: [], slots: [], next: undefined }
  const settled = await attempt(shell, 'cannot read the inventories', () =>
    shell.sleepers.unlistedBlocks(action.collected ? blocks.map(({ key }) => key) : [])
  )
  const copies = blocks
    .map(copyWith)
    .map((one) => (settled?.has(one.key) ? { ...one, isSettled: true } : one))
  const mayExpire = spent.length > 0 || copies.some(({ forMs }) => forMs >= shell.core.config.keepEndedMs)
  if (action.collected && action.fromSlot === 0 && mayExpire)
    await attempt(shell, 'cannot learn when other nodes were online', () => learnAttendance(shell))
  shell.dispatch({ type: 'unclaimed-listed', token, copies, spent: spent.map(copyWith), ...rest })
}

/** How long the holders' agreement on a block's claims is trusted, ms. */
const AGREEMENT_MS = 60_000

/** Blocks that have waited longer for their mark return with the next full scan, and a new agreement. */
async function confirmedAmong({ losses, marks }: GcDeps, due: readonly KnownCopy[]): Promise<KnownCopy[]> {
  if (losses.collectionPause !== undefined) return []
  const agreedMs = performance.now()
  const garbage = await marks.confirmGarbage(due)
  return performance.now() - agreedMs > AGREEMENT_MS ? [] : garbage
}

/** The wait for a mark may last hours, so it is no tracked work: `fsck` and `leave` wait for all of that. */
export function collect(shell: GcDeps, { copies }: ActionOf<'collect'>): void {
  void confirmedAmong(shell, copies).then((garbage) =>
    background(shell, deleteGarbage(shell, copies, garbage))
  )
}

async function deleteGarbage(shell: GcDeps, due: readonly KnownCopy[], garbage: readonly KnownCopy[]) {
  const held = await heldByDownloads(
    shell,
    garbage.map(({ key }) => key)
  )
  const unused = garbage.filter(({ key }) => !held.has(key))
  await attempt(shell, 'cannot delete unclaimed blocks', () => shell.store.collect(unused))
  shell.sleep.onCollected(unused.map(({ key }) => key))
  shell.dispatch({ type: 'collected', keys: due.map(({ key }) => key) })
  shell.changed()
}

/** Claims that can't be dropped now are listed again later. */
export async function forgetClaims(shell: GcDeps, { copies }: ActionOf<'forget-claims'>): Promise<void> {
  const what = 'cannot delete expired tombstones'
  await attempt(shell, what, () => shell.store.forget(copies))
}
