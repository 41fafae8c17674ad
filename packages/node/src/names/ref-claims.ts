/**
 * Claims of names: executes the core's plans (`refs/rules/claims.ts`), and ends the claims of failed
 * proposals.
 */
import { join } from 'node:path'
import { keyOf } from '@cairn/blocks'
import {
  CairnError,
  type Holding,
  type NotedRoot,
  type RefRecord,
  signChange,
  toGiveUp,
  toHex,
  toHold
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import { type CidSet, cidSet } from '../base/cid-set.ts'
import { asCairnError } from '../base/errors.ts'
import { serialQueueByKey } from '../base/serial-queue.ts'
import type { Shell } from '../shell/shell.ts'
import type { Added, Pending } from '../shell/subsystems.ts'
import { openClaimNotes } from './claim-log.ts'
import { getHere } from './mirror-walk.ts'
import type { TombstoneWriter } from './tombstones.ts'
import { blocksBelow, nameClaimer, uploadFor } from './trees.ts'

type RefClaimsDeps = Pick<
  Shell,
  'id' | 'network' | 'crypto' | 'claimer' | 'store' | 'uploads' | 'reads' | 'changed' | 'during' | 'log'
>

/** Claims per batch. */
const CLAIM_BLOCKS = 2_048
/** Limit of the set of already claimed blocks. Shared blocks beyond it are claimed again. */
const SHARED_MAX = 1_000_000
/** Blocks per batch sent to holders that lack them. Each has at most 2 MiB. */
const SEND_BLOCKS = 8

export interface RefClaims {
  /**
   * Resolves once every block that the record keeps is claimed. If only the added blocks are left, `inline`
   * may take them over by returning true. @throws NO_PROVIDER, TOO_FEW_REPLICAS
   */
  hold(
    record: RefRecord,
    last: RefRecord | undefined,
    added?: Added,
    inline?: (claims: Holding) => boolean
  ): Promise<void>
  /** Claims all that a committed record retains, unless this node has done so. @throws like `hold` */
  renew(record: RefRecord): Promise<void>
  /** Ids of all refs with logged claims of this node. */
  claimed(): Promise<string[]>
  /**
   * Ends the local claims on blocks that the committed record and its forks do not retain.
   * @param past further roots to release, so that they share the walk of what is retained
   */
  check(best: RefRecord, forks: readonly RefRecord[], past?: readonly Uint8Array[]): Promise<void>
  /** Whether `check` cannot wait, because the log of claimed roots is filling up. */
  isUrgent(id: string): boolean
  /** Ids of the refs with local claims that `check` may still have to end. */
  due(): Promise<string[]>
}

export function createRefClaims(
  shell: () => RefClaimsDeps,
  home: string,
  end: TombstoneWriter['end']
): RefClaims {
  const notes = openClaimNotes(join(home, 'refs'))
  const due = new Set<string>()
  let opened = false
  /** Serializes the work per ref, because each step relies on the one before. */
  const serial = serialQueueByKey()
  return {
    hold: (record, last, given, inline) =>
      serial(record.id, async () => {
        const { id, root } = record
        // When another writer's proposal is finished first, the added blocks are not its own: their claims
        // would never end.
        const added = root && given?.root.equals(CID.decode(root)) ? given : undefined
        const by = nameClaimer(shell())
        const brief = added && toHold(by, record, last, [])
        if (added !== undefined && brief !== undefined && isAll(brief, added)) {
          const own = treesOf(added).map(toHex)
          await notes.add(
            id,
            brief.noted.filter(({ root }) => own.includes(toHex(root)))
          )
          due.add(id)
          if (inline?.(brief) === true) return
          return await putter(shell(), brief, added)(added.blocks)
        }
        const holding = toHold(by, record, last, await notes.of(id))
        if (holding === undefined) return
        await notes.keep(id, holding.noted)
        due.add(id)
        // No other node has these blocks yet, and the walk of the tree needs them.
        if (added !== undefined) await putter(shell(), holding, added)(added.blocks)
        await claimTrees(shell(), holding)
      }),
    renew: (record) =>
      serial(record.id, async () => {
        const noted = await notes.of(record.id)
        const holding = toHold(nameClaimer(shell()), record, undefined, noted)
        const known = new Set(noted.map(({ root }) => toHex(root)))
        if (holding === undefined || holding.roots.every((root) => known.has(toHex(root)))) return
        await claimTrees(shell(), holding)
        // Logged last, so that an interrupted renewal is repeated.
        await notes.keep(record.id, holding.noted)
        due.add(record.id)
      }),
    claimed: notes.names,
    isUrgent: notes.isFilling,
    async check(best, forks, past = []) {
      const { id } = best
      const noted = await serial(id, () => notes.of(id))
      const { ends, left, isOver } = toGiveUp(nameClaimer(shell()), { best, forks }, noted)
      // Newest first, because the root of a bucket often contains the roots before it.
      const roots = [...past, ...ends.roots.toReversed()]
      // Concurrent updates are safe: their claims have a later sequence than these tombstones.
      if (roots.length > 0) await end({ ...ends, roots })
      await serial(id, async () => {
        const now = await notes.of(id)
        const over = new Set(noted.filter((one) => !left.includes(one)).map(nameOfNote))
        const rest = now.filter((one) => !over.has(nameOfNote(one)))
        if (isOver && now.length === noted.length) due.delete(id)
        if (rest.length < now.length) await notes.keep(id, rest)
      })
    },
    async due() {
      const names = opened ? [] : await notes.names()
      opened = true
      for (const id of names) due.add(id)
      return [...due]
    }
  }
}

/** The roots whose trees are fully claimed once the update's added blocks are. */
function treesOf({ root, trees = [] }: Added): Uint8Array[] {
  return [root, ...trees].map(({ bytes }) => bytes)
}

/** Whether the update's added blocks are the only unclaimed ones. */
function isAll({ roots, except }: Holding, added: Added): boolean {
  const { before } = added
  const known = new Set([...except, ...treesOf(added)].map(toHex))
  return (
    (before === undefined || except.some((one) => toHex(one) === toHex(before.bytes))) &&
    roots.every((one) => known.has(toHex(one)))
  )
}

function nameOfNote({ root, sequence }: NotedRoot): string {
  return `${toHex(root)} ${sequence}`
}

type Putter = (batch: readonly Pending[]) => Promise<void>
type GetBlock = (cid: CID) => Promise<Uint8Array>

/**
 * Makes the claims of `holding`. The excluded trees are walked first, so that shared blocks are skipped at
 * once.
 */
async function claimTrees(shell: RefClaimsDeps, holding: Holding): Promise<void> {
  const { alone } = holding
  const shared = cidSet({ apart: true })
  // A single-voter ref waits for no other node: of its earlier roots it retains what is on this disk.
  const get = alone ? (cid: CID) => getHere(shell, cid) : undefined
  for (const root of holding.except) await addBelow(shell, CID.decode(root), shared, get)
  const put = putter(shell, holding)
  const [first, ...rest] = holding.roots.map((root) => CID.decode(root)) as [CID, ...CID[]]
  await claimBelow(shell, first, { shared, put })
  const keep = alone
    ? async (batch: readonly Pending[]) => void (await claimHere(shell, holding, batch))
    : put
  for (const root of rest) {
    try {
      await claimBelow(shell, root, { shared, put: keep, get })
    } catch (error) {
      // A root that was released earlier is retained as far as it still exists.
      if (!CairnError.is(error, 'NO_PROVIDER')) throw error
    }
  }
}

function putter(
  shell: RefClaimsDeps,
  holding: Holding,
  added: Pick<Added, 'ack' | 'onStored' | 'graceful' | 'reserve'> = {}
): Putter {
  const { ack = 'quorum', onStored, graceful = false, reserve = false } = added
  const { kind, id, sequence, live, replicas, alone } = holding
  const claim = { kind, id, sequence, live, by: shell.claimer }
  const put = (blocks: readonly Pending[]) =>
    shell.uploads.put(uploadFor(holding), blocks, {
      replicas,
      ack: alone ? 'one' : ack,
      claim,
      graceful,
      reserve
    })
  return async (whole) => {
    const batch = alone ? await claimHere(shell, holding, whole) : whole
    if (batch.length === 0) return
    const outcome = await put(batch)
    const { absent } = outcome
    onStored?.(outcome)
    // A new holder does not have the block yet, so it is sent as in any put.
    for (let at = 0; at < absent.length; at += SEND_BLOCKS) {
      const next = absent.slice(at, at + SEND_BLOCKS)
      await put(await Promise.all(next.map(async (cid) => ({ cid, bytes: await shell.reads.get(cid) }))))
    }
  }
}

/**
 * Claims local blocks for a single-voter ref, whichever nodes are reachable. The holders later take them over
 * like any surplus replica. Returns the blocks that are not local.
 */
async function claimHere(
  { store, network, claimer, changed, during }: RefClaimsDeps,
  { kind, id, sequence, live, replicas }: Holding,
  blocks: readonly Pending[]
): Promise<Pending[]> {
  const heads = await store.heads(blocks.map(({ cid }) => keyOf(cid)))
  const keys = heads.flatMap((head) => (head === undefined ? [] : [head.key]))
  if (keys.length > 0) {
    const change = {
      network: network.id,
      owner: claimer.id,
      kind,
      id,
      sequence,
      live,
      replicas,
      lifetimeMs: 0
    }
    const claims = signChange(change, [...new Set(keys)], claimer.crypto)
    await during(store.put([...claims].map(([key, claim]) => ({ key, claims: [claim] }))))
    changed()
  }
  return blocks.filter((_, i) => heads[i] === undefined)
}

async function claimBelow(
  shell: RefClaimsDeps,
  root: CID,
  { shared, put, get }: { shared: CidSet; put: Putter; get?: GetBlock | undefined }
): Promise<void> {
  let batch: Pending[] = []
  for await (const cid of blocksBelow(shell, root, shared, get)) {
    batch.push({ cid })
    if (batch.length < CLAIM_BLOCKS) continue
    await put(batch)
    batch = []
  }
  if (batch.length > 0) await put(batch)
  shared.add(root) // a later root that contains this one does not claim it again
}

/** Adds the readable blocks below a root to `found`. Unreadable blocks do not count as claimed. */
async function addBelow(
  shell: RefClaimsDeps,
  root: CID,
  found: CidSet,
  get: GetBlock | undefined
): Promise<void> {
  try {
    for await (const cid of blocksBelow(shell, root, found, get)) {
      if (found.size >= SHARED_MAX) return
      found.add(cid)
    }
  } catch (error) {
    if (!CairnError.is(error)) throw error
    shell.log('warn', `could not compare ${root} with its successor: ${asCairnError(error).message}`)
  }
}
