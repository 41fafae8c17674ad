/**
 * Inbound block transfers for reads and repair. Every block is verified before it reaches a reader or the
 * store. Core selects the replicas to ask.
 */

import { cidOfKey, keyOf } from '@cairn/blocks'
import {
  ASLEEP_PREFIX,
  type BlockKey,
  CairnError,
  type CoreAction,
  NOT_WANTED,
  omitUndefined,
  type PeerId,
  refId,
  type Tried
} from '@cairn/core'
import { blockBuffers, type Entry, type StoredBytes, verifiedBlock } from '@cairn/store'
import type { CID } from 'multiformats/cid'
import { batched } from '../base/batcher.ts'
import { asCairnError } from '../base/errors.ts'
import { reasonOf } from '../channels/frame.ts'
import type { FetchedBlock } from '../net/bulk.ts'
import type { Answer } from '../net/bulk-server.ts'
import type { Reads, RefName } from '../shell/reads.ts'
import type { Runtime } from '../shell/runtime.ts'
import type { Sleepers } from '../shell/sleep.ts'
import { checkedClaims } from './known-claims.ts'
import { createLocalReads, type LocalRead } from './local-reads.ts'
import { DAMAGED } from './serving-policy.ts'
import { isOutOfSpace } from './slot-summaries.ts'
import { storeEntries } from './storing.ts'

interface ReadsComponents extends Runtime {
  readonly sleepers: Sleepers
}

interface Waiting {
  cid: CID
  /** Set for a forwarded write. */
  forwarder: PeerId | undefined
  /** It takes the block in the form in which it arrives. Other readers get it uncompressed. */
  isReplica: boolean
  resolve(block: StoredBytes): void
  reject(error: unknown): void
}

/** Bytes per transfer that may be in flight to the disk, so that blocks share syncs. A guess. */
const STORING_BYTES_MAX = 8 * 1024 * 1024
/** Blocks per peer request. Callers limit their bytes. */
const LOOKUP_BATCH_MAX = 256
/** Blocks that are stored with one call. */
const STORE_BATCH_MAX = 256
/** Interval between repair progress events, ms. */
const PROGRESS_MS = 1_000
/** How many holders an error names. */
const TRIED_NAMED_MAX = 8
/** Reason reported for a holder that has no replica. */
const ABSENT = 'it does not have it'

type Fetch = CoreAction & { type: 'fetch-blocks' }

/** State of the reads and transfers in progress. */
interface State {
  readonly shell: ReadsComponents
  /** Readers of blocks that are not on this disk. */
  waiting: Map<BlockKey, Set<Waiting>>
  /** Transfers under way, by the core's number. */
  transfers: Map<number, AbortController>
  repaired: ReturnType<typeof repairs>
  store(block: Repair): Promise<Answer['items'][number]>
  /** Hands a block to its readers and reports that, in one step of the core with the rest of its frame. */
  finishRead(arrival: Arrival): Promise<void>
  /** Asks core to fetch a block from other nodes. */
  want(block: Wanted): void
}

interface Repair {
  transfer: number
  entry: Entry
}

interface Arrival {
  transfer: number
  key: BlockKey
  block: Uint8Array
  stored: StoredBytes
}

interface Wanted {
  key: BlockKey
  ref?: RefName | undefined
  forwarder?: PeerId
}

export function createReads(shell: ReadsComponents): Reads {
  const waiting: State['waiting'] = new Map()
  const store = (blocks: readonly Repair[]) => shell.during(storeFetched(shell, blocks))
  // some reads may have been cancelled since
  const want = batched<Wanted, void>(
    async (all) => {
      wantAll(
        shell,
        all.filter(({ key }) => waiting.has(key))
      )
      return []
    },
    { max: LOOKUP_BATCH_MAX, schedule: setImmediate }
  )
  const state: State = {
    shell,
    waiting,
    transfers: new Map(),
    repaired: repairs(shell),
    store: batched(store, { max: STORE_BATCH_MAX, schedule: setImmediate }),
    finishRead: batched<Arrival, void>(
      async (arrivals) => {
        finishReads(state, arrivals)
        return []
      },
      { max: LOOKUP_BATCH_MAX, schedule: process.nextTick }
    ),
    want: (wanted) => void want(wanted)
  }
  const { uncompressed, asStored } = createLocalReads(shell.store)
  const readReplica = (cid: CID, wanted: Wanted, signal: AbortSignal) =>
    readBlock(state, cid, wanted, { signal, local: uncompressed.verified, isReplica: true })
  return {
    get uncached() {
      return this
    },
    async get(cid, signal, ref, asItIs = false) {
      const local = asItIs ? uncompressed.unverified : uncompressed.verified
      return (await readBlock(state, cid, { key: keyOf(cid), ref }, { signal, local, isReplica: false }))
        .bytes
    },
    stored(cid, { signal, ref, asItIs = false }) {
      const local = asItIs ? asStored.unverified : asStored.verified
      return readBlock(state, cid, { key: keyOf(cid), ref }, { signal, local, isReplica: true })
    },
    forwarded: (key, forwarder, signal) => readReplica(cidOfKey(key, 'raw'), { key, forwarder }, signal),
    replica: (cid, signal) => readReplica(cid, { key: keyOf(cid) }, signal),
    fetch: (action) => startTransfer(state, action),
    cancel: (transfer) => state.transfers.get(transfer)?.abort(NOT_WANTED),
    over({ key, found, tried }) {
      const readers = waiting.get(key)
      if (readers === undefined) return
      waiting.delete(key)
      // If the block was found, it came some other way and is on this disk. If not, it may have come
      // meanwhile.
      void shell.during(lastAttempt(shell, key, { readers, tried: found ? [] : tried }))
    },
    repaired: () => ({ ...state.repaired.all }),
    close(error) {
      state.repaired.report()
      for (const abort of state.transfers.values()) abort.abort(error)
      for (const readers of waiting.values()) for (const reader of readers) reader.reject(error)
      waiting.clear()
    }
  }
}

function wantAll(shell: ReadsComponents, blocks: readonly Wanted[]): void {
  const { replicas } = shell.network
  const sourceOf = ({ forwarder, ref }: Wanted) => forwarder ?? (ref && `${ref.owner}/${ref.name}`)
  for (const some of Map.groupBy(blocks, sourceOf).values()) {
    const [{ ref, forwarder }] = some as [Wanted]
    const id = ref && refId(ref, shell.crypto.sha256)
    const keys = some.map(({ key }) => key)
    shell.dispatch({ type: 'want', keys, replicas, ...omitUndefined({ ref: id, forwarder }) })
  }
}

interface ReadOptions extends Pick<Waiting, 'isReplica'> {
  signal: AbortSignal | undefined
  /** It is tried before any other node. */
  local: LocalRead
}

async function readBlock(
  state: State,
  cid: CID,
  wanted: Wanted,
  { signal, local, isReplica }: ReadOptions
): Promise<StoredBytes> {
  signal?.throwIfAborted()
  state.shell.usable()
  const { key, forwarder } = wanted
  const block = await local(key)
  if (block !== undefined) return block
  signal?.throwIfAborted() // it may have been aborted meanwhile, before there was a listener
  state.shell.usable()
  const { promise, resolve, reject } = Promise.withResolvers<StoredBytes>()
  const reader = { cid, forwarder, isReplica, resolve, reject }
  const readers = state.waiting.get(key) ?? new Set()
  // A forwarded write asks only one node, which is not enough for another reader.
  const isWanted = [...readers].some((other) => other.forwarder === undefined)
  state.waiting.set(key, readers.add(reader))
  const leave = (): void => {
    reject(signal?.reason)
    giveUp(state, key, { readers, reader })
  }
  signal?.addEventListener('abort', leave)
  try {
    if (!isWanted) state.want(wanted)
    return await promise
  } finally {
    signal?.removeEventListener('abort', leave)
  }
}

/** Cancels a reader. The fetch is cancelled with the block's last reader. */
function giveUp(
  { shell, waiting }: State,
  key: BlockKey,
  { readers, reader }: { readers: Set<Waiting>; reader: Waiting }
): void {
  readers.delete(reader)
  if (readers.size > 0 || waiting.get(key) !== readers) return
  waiting.delete(key)
  shell.dispatch({ type: 'unwant', key })
}

/** Shares the buffer with each reader. Every reader, and the caller, must release it. */
function deliver({ waiting }: State, key: BlockKey, bytes: Uint8Array, stored: StoredBytes): void {
  const readers = waiting.get(key) ?? new Set()
  waiting.delete(key)
  for (const reader of readers) {
    const block = reader.isReplica ? stored : { bytes }
    blockBuffers.share(block.bytes)
    reader.resolve(block)
  }
}

function finishReads(state: State, arrivals: readonly Arrival[]): void {
  for (const { key, block, stored } of arrivals) deliver(state, key, block, stored)
  for (const [transfer, some] of Map.groupBy(arrivals, (one) => one.transfer)) {
    state.shell.dispatch({ type: 'delivered', transfer, keys: some.map(({ key }) => key) })
  }
}

function startTransfer(state: State, action: Fetch): void {
  const { shell, transfers } = state
  const { transfer, purpose } = action
  const finish = (reason: string | undefined): void => {
    transfers.delete(transfer)
    shell.dispatch({ type: 'fetch-finished', transfer, reason })
  }
  // A repair that a reader waits for goes ahead even if the block cannot be stored.
  const isAwaited = (): boolean => action.keys.some((key) => state.waiting.has(key))
  if (purpose === 'repair' && isOutOfSpace(shell.store.usage()) && !isAwaited()) {
    finish('no free space on this node')
    return
  }
  const abort = new AbortController()
  transfers.set(transfer, abort)
  void fetchAll(state, action, abort.signal).then(finish)
}

/** Fetches the blocks of a transfer, and stores several at a time. Resolves with why it ended early. */
async function fetchAll(state: State, action: Fetch, signal: AbortSignal): Promise<string | undefined> {
  const storing = new Map<Promise<void>, number>()
  let bytes = 0
  const onBlock = async (result: FetchedBlock): Promise<void> => {
    const size = result.uncompressedSize ?? result.bytes?.length ?? 0
    const done: Promise<void> = acceptBlock(state, action, result).finally(() => {
      bytes -= size
      storing.delete(done)
    })
    done.catch(() => undefined) // awaited below with all others
    storing.set(done, size)
    bytes += size
    while (bytes > STORING_BYTES_MAX) await Promise.race(storing.keys())
  }
  try {
    const { from, keys, yields, isBackground, isForwarded } = action
    const withoutClaims = action.purpose === 'read'
    const options = { signal, yields, isBackground, isForwarded, withoutClaims, onBlock }
    await state.shell.transport.fetchBlocks(from, keys, options)
    await Promise.all(storing.keys())
    return undefined
  } catch (error) {
    return asCairnError(error).message
  } finally {
    await Promise.allSettled(storing.keys())
  }
}

/** Verifies a block, delivers it to its readers, stores it if it is a repair, and reports to core. */
async function acceptBlock(state: State, action: Fetch, result: FetchedBlock): Promise<void> {
  const { shell } = state
  const { transfer, from, purpose } = action
  const { key, bytes, uncompressedSize } = result
  const report = (outcome: 'absent' | 'corrupt' | 'failed', reason?: string): void => {
    const fetched = { type: 'fetched', transfer, key, outcome } as const
    shell.dispatch(reason === undefined ? fetched : { ...fetched, reason })
  }
  if (bytes === undefined) return report('absent', absenceReason(result))
  const size = uncompressedSize ?? bytes.length
  let block: Uint8Array | undefined
  try {
    block = await verifiedBlock(key, { bytes, uncompressedSize }, purpose === 'read')
  } catch (error) {
    return report('failed', asCairnError(error).message)
  }
  if (block === undefined) {
    shell.log('warn', `${shell.nameOf(from)} sent corrupt bytes for ${cidOfKey(key, 'raw')}`)
    return report('corrupt', `${size} bytes that do not match the CID`)
  }
  const stored = { bytes, uncompressedSize }
  if (purpose === 'read') await state.finishRead({ transfer, key, block, stored })
  else deliver(state, key, block, stored)
  if (block !== bytes) blockBuffers.give(block)
  if (purpose === 'read') {
    blockBuffers.give(bytes)
    return
  }
  const claims = checkedClaims(shell, result, from)
  if (claims.length === 0) return report('failed', 'it came without a claim')
  const item = await state.store({
    transfer,
    entry: { key, bytes, uncompressedSize, claims, verified: true, isFinal: true }
  })
  blockBuffers.give(bytes)
  if (item.outcome !== 'held') return report('failed', item.reason)
  state.repaired.add(size)
}

/** Stores all that came in one turn with one call, which shares a record, a sync and a step of the core. */
async function storeFetched(shell: ReadsComponents, blocks: readonly Repair[]): Promise<Answer['items']> {
  const byKey = new Map(blocks.map(({ entry }) => [entry.key, entry]))
  const { items } = await storeEntries(shell, [...byKey.values()])
  shell.changed()
  const outcome = new Map(items.map((item) => [item.key, item]))
  const held = blocks.filter(({ entry }) => outcome.get(entry.key)?.outcome === 'held')
  for (const [transfer, some] of Map.groupBy(held, (block) => block.transfer)) {
    shell.dispatch({ type: 'repaired', transfer, keys: some.map(({ entry }) => entry.key) })
  }
  return blocks.map(({ entry }) => outcome.get(entry.key) as Answer['items'][number])
}

async function lastAttempt(
  shell: ReadsComponents,
  key: BlockKey,
  { readers, tried }: { readers: ReadonlySet<Waiting>; tried: readonly Tried[] }
): Promise<void> {
  try {
    const bytes = await shell.store.get(key)
    const asleep =
      bytes === undefined ? (await shell.sleepers.sleepingCopies([key])).get(key)?.asleep : undefined
    for (const reader of readers) {
      if (asleep !== undefined) reader.reject(asleepError(shell, reader.cid, asleep))
      else if (bytes === undefined) reader.reject(noProvider(shell, reader.cid, tried))
      else {
        blockBuffers.share(bytes)
        reader.resolve({ bytes })
      }
    }
    if (bytes !== undefined) blockBuffers.give(bytes)
  } catch (error) {
    for (const reader of readers) reader.reject(error)
  }
}

/** Counts repaired blocks, and emits an event at most once a second. */
function repairs(shell: ReadsComponents) {
  const all = { blocks: 0, bytes: 0 }
  let progress = { ...all }
  let timer: NodeJS.Timeout | undefined
  const report = (): void => {
    clearTimeout(timer)
    timer = undefined
    const [blocks, bytes] = [all.blocks - progress.blocks, all.bytes - progress.bytes]
    if (blocks === 0) return
    const left = shell.core.fetches.wants.byKey.size
    shell.events.emit({ type: 'repair', blocks, bytes, left, atMs: Date.now() })
    progress = { ...all }
  }
  return {
    all,
    report,
    add(size: number): void {
      all.blocks++
      all.bytes += size
      timer ??= setTimeout(report, PROGRESS_MS)
    }
  }
}

/** Why the holder did not give the block. An entry without bytes has the reason in place of a proof. */
function absenceReason({ proofs: [why] }: FetchedBlock): string {
  return why === undefined || why.length === 0 ? ABSENT : reasonOf(Buffer.from(why).toString())
}

/**
 * True if every existing replica is corrupt. A corrupt replica is quarantined, and later readers get that as
 * the reason. A holder that did not answer may have a good one.
 */
function isAllDamaged(tried: readonly Tried[]): boolean {
  const isDamaged = ({ outcome, reason }: Tried) => outcome === 'corrupt' || reason === DAMAGED
  return tried.some(isDamaged) && tried.every((one) => isDamaged(one) || one.outcome === 'absent')
}

function describeAttempts(shell: ReadsComponents, tried: readonly Tried[]): string {
  const names = tried.slice(0, TRIED_NAMED_MAX).map(({ peer }) => shell.nameOf(peer))
  return names.length === 0 ? 'no other node is available' : `it is not on ${names.join(', ')}`
}

function asleepError(shell: ReadsComponents, cid: CID, sleepers: readonly PeerId[]): CairnError {
  const names = sleepers.map((id) => shell.nameOf(id)).join(', ')
  return new CairnError('NO_PROVIDER', `no node could provide ${cid}: ${ASLEEP_PREFIX}${names}`, {
    hint: `switch on ${sleepers.length === 1 ? 'that machine' : 'one of them'}, and try again`
  })
}

function noProvider(shell: ReadsComponents, cid: CID, tried: readonly Tried[]): CairnError {
  // Omits holders without a replica, which would bury the other reasons.
  const failures = tried.filter(({ reason }) => reason !== ABSENT)
  const reasons = failures.slice(0, TRIED_NAMED_MAX).map(({ peer, outcome, reason }) => {
    return `${shell.nameOf(peer)}: ${reason ?? outcome}`
  })
  const isDamagedLocally = shell.damage.isDamaged(keyOf(cid))
  const isAlone = shell.core.holders.standing.size <= 1
  const corrupt = isAllDamaged(tried) || (isDamagedLocally && isAlone)
  if (isDamagedLocally) reasons.push(`${shell.nameOf(shell.id)}: the local replica was corrupt`)
  const cause = reasons.length > 0 ? reasons.join('; ') : describeAttempts(shell, tried)
  return new CairnError(corrupt ? 'BLOCK_CORRUPT' : 'NO_PROVIDER', `no node could provide ${cid}: ${cause}`, {
    hint: `cairn status ${cid} lists its holders; retry later`
  })
}
