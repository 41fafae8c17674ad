/**
 * Outbound block transfers. Retains a put's bytes until its last transfer ends, sends blocks to the holders
 * that core selects, and verifies their receipts. Core counts the receipts. The nodes of a private network
 * trust each other's authenticated connections, so they sign receipts only for a caller that wants them.
 */

import { createHash } from 'node:crypto'
import { keyOf } from '@cairn/blocks'
import {
  type BlockKey,
  CairnError,
  type CoreAction,
  type HeldClaim,
  type PeerId,
  REPLICAS_MAX,
  type ReceiptItem,
  readReceipt,
  type SettledBlock,
  UPLOAD_LIVE,
  UPLOAD_TOMBSTONE_SEQUENCE
} from '@cairn/core'
import { blockBuffers, type Compressed, type Entry } from '@cairn/store'
import type { CID } from 'multiformats/cid'
import type { HeldReceipt, Outcome } from '../api/node.ts'
import { asCairnError } from '../base/errors.ts'
import type { OutEntry } from '../channels/frame.ts'
import { openSharedJournal } from '../home/shared-journal.ts'
import { openUploadJournal } from '../home/upload-journal.ts'
import type { Answer } from '../net/bulk-server.ts'
import type { Runtime } from '../shell/runtime.ts'
import type { Sleepers } from '../shell/sleep.ts'
import type { Clocks } from '../shell/surroundings.ts'
import type { Claimant, CrowdedBlocks, Pending, Uploads } from '../shell/uploads.ts'
import { makeClaims } from './claim-versions.ts'
import { createUploadCompressor, type UploadCompressor } from './compression.ts'
import { openCrowdedBlocks } from './crowded-blocks.ts'
import { compressesNow } from './deferred-compression.ts'
import { announceReserved } from './delete-reserve.ts'
import { minimumOf } from './min-copies.ts'
import { type Pooling, poolingOf } from './pooling.ts'
import { checkTombstonesStored, outcomeOf } from './put-outcome.ts'
import { heldReceipt, receiptFor, receiptItem } from './receipts.ts'
import { sleepingPartOf } from './sleeping-copies.ts'
import { CROWDED, storeWrittenEntries } from './storing.ts'

interface UploadsComponents extends Runtime {
  readonly sleepers: Sleepers
  readonly clocks: Clocks
}

/** A block in flight, in the form that both the store and a frame accept. All holders share the object. */
interface Sent extends Entry, OutEntry {
  /** Absent if the caller knows the block by its key alone. */
  cid?: CID
  /** Its item in receipts, set when the first one arrives. */
  item?: ReceiptItem
  /** Replaces the bytes for holders that accept it. */
  compressed?: Compressed
}

interface Put {
  entries: Map<BlockKey, Sent>
  /** Bytes of its blocks. */
  bytes: number
  /** Answers need no signature. Tombstones never do, because nothing relies on their durability. */
  unsigned: boolean
  /** Holders store its blocks in the space reserved for deletes. */
  reserve: boolean
  resolve(blocks: SettledBlock[]): void
  reject(error: unknown): void
  settled: boolean
  abort: AbortController
  /** The receipts that have come, if the caller wants them. */
  receipts: HeldReceipt[] | undefined
  /** Transfers that use its bytes, and whether the core may begin another. Then `onReleased` is called. */
  users: number
  over: boolean
  onReleased: (() => void) | undefined
  /** Learns of its crowded blocks, if its claims are an upload's. */
  crowded: CrowdedBlocks | undefined
}

/**
 * Limit on bytes retained for transfers to slow nodes after their put was acknowledged. Beyond it the oldest
 * are aborted, and anti-entropy repairs those nodes. A guess.
 */
const LINGERING_BYTES_MAX = 32 * 1024 * 1024
const UPLOAD_ID = /^[0-9a-f]{32}$/

/** State of the uploads and puts in progress. */
interface State {
  readonly shell: UploadsComponents
  journal: ReturnType<typeof openUploadJournal>
  puts: Map<number, Put>
  nextPut: number
  compress: UploadCompressor
  crowded: CrowdedBlocks
}

/** @param findAdopted returns those of the uploads that pins rely on, or undefined if it cannot tell yet */
export function createUploads(
  shell: UploadsComponents,
  findAdopted: (ids: readonly string[]) => Promise<ReadonlySet<string> | undefined>
): Uploads {
  const home = shell.home.path
  const shared = openSharedJournal(home, (text) => shell.log('warn', text))
  const journal = openUploadJournal(home, shared, {
    idOf: ({ upload, startedAt }) => idOf(shell, upload, startedAt),
    async end(upload, keys, { startedAt, replicas, graceful = false }) {
      const id = idOf(shell, upload, startedAt)
      const claim = { ...claimOf(shell, id), sequence: UPLOAD_TOMBSTONE_SEQUENCE, live: false }
      await putBlocks(state, { upload, blocks: [], keys }, { replicas, ack: 'quorum', claim, graceful })
    },
    async adoptedAmong(uploads) {
      const ids = await findAdopted(uploads.map(({ upload, startedAt }) => idOf(shell, upload, startedAt)))
      if (ids === undefined) return undefined
      const adopted = uploads.filter(({ upload, startedAt }) => ids.has(idOf(shell, upload, startedAt)))
      for (const one of uploads) {
        const fate = adopted.includes(one) ? 'stay, because a pin' : 'are released, because no pin'
        shell.log('info', `the blocks of upload ${one.upload} ${fate} relies on them`)
      }
      return adopted
    }
  })
  const puts: State['puts'] = new Map()
  const crowded = openCrowdedBlocks(shell)
  const state: State = { shell, journal, puts, nextPut: 1, compress: createUploadCompressor(), crowded }
  return {
    crowded,
    journal: shared,
    adopt: journal.adopt,
    confirm: journal.confirm,
    finish: journal.finish,
    refuse: journal.refuse,
    hasRefused: journal.hasRefused,
    releaseRefused: journal.releaseRefused,
    abandon: journal.abandon,
    releaseFinished: journal.releaseFinished,
    unreleased: async () =>
      (await journal.list()).map(({ upload, startedAt }) => idOf(shell, upload, startedAt)),
    oldestStart: async () =>
      (await journal.list()).map(({ startedAt }) => startedAt).sort((a, b) => a - b)[0],
    put: (upload, blocks, options = {}) =>
      putBlocks(state, { upload, blocks, keys: blocks.map(({ cid }) => keyOf(cid)) }, options),
    claim: (upload, keys, options) => putBlocks(state, { upload, blocks: [], keys }, options),
    send(action) {
      const put = puts.get(action.put)
      if (put !== undefined) send(shell, action, put)
    },
    settled({ put: id, blocks }) {
      const put = puts.get(id)
      if (put === undefined) return
      put.settled = true
      put.resolve(blocks)
      boundLingering(state)
    },
    over({ put: id, late }) {
      const put = puts.get(id)
      puts.delete(id)
      if (put === undefined) return
      if (late.length > 0) put.abort.abort(new CairnError('TIMEOUT', 'the put made no progress'))
      put.over = true
      release(put)
    },
    close(error) {
      for (const put of puts.values()) {
        put.reject(error)
        put.abort.abort(error)
      }
      puts.clear()
    },
    held: () => ({ puts: puts.size, bytes: sumOf(puts.values()) })
  }
}

/** The time after which an upload counts as abandoned, ms. It is shorter while this node is full. */
export function uploadIdleMsOf({ core, store }: Pick<Runtime, 'core' | 'store'>): number {
  const { uploadIdleMs, uploadIdleFullMs } = core.config
  return store.usage().full ? Math.min(uploadIdleMs, uploadIdleFullMs) : uploadIdleMs
}

type Options = NonNullable<Parameters<Uploads['put']>[2]>

interface UploadRequest {
  upload: string
  keys: readonly BlockKey[]
  /** Optional details of each block, by key. */
  blocks: readonly Pending[]
}

/** The replication factor of a put. @throws CairnError BAD_REQUEST */
export function replicasOf(
  shell: Pick<Runtime, 'network' | 'usable'>,
  { upload, keys }: Pick<UploadRequest, 'upload' | 'keys'>,
  options: Options
): number {
  if (!UPLOAD_ID.test(upload)) throw new CairnError('BAD_REQUEST', `invalid upload id: ${upload}`)
  if (keys.length === 0) throw new RangeError('a put needs a block')
  options.signal?.throwIfAborted()
  shell.usable()
  const { replicas = shell.network.replicas } = options
  if (Number.isInteger(replicas) && replicas >= 1 && replicas <= REPLICAS_MAX) return replicas
  throw new CairnError('BAD_REQUEST', `a block has 1 to ${REPLICAS_MAX} replicas, not ${replicas}`)
}

async function putBlocks(state: State, request: UploadRequest, options: Options): Promise<Outcome> {
  const { shell } = state
  const { upload } = request
  const { signal, ack = 'all', graceful = false, reserve = false } = options
  const replicas = replicasOf(shell, request, options)
  const { claim, startedAt } = await claimFor(state, request, { ...options, replicas })
  const claiming = { keys: request.keys, claim, replicas, startedAt }
  const { pooled, skipped }: Pooling = options.otherClaims?.length
    ? {}
    : await poolingOf(shell, state.crowded, claiming)
  const { keys, blocks: pending } = without(request, skipped)
  const blocks = compressesNow(shell, pending) ? await state.compress(upload, pending) : pending
  const claimants = [claim, ...(options.otherClaims ?? [])] as const
  const claimsOnly = {
    upload,
    replicas,
    claimants,
    keys: keys.filter((_, i) => blocks[i]?.bytes === undefined)
  }
  // A sleeper signs no receipt.
  const sleeping = await sleepingPartOf(shell, claimsOnly, options.receipts === true ? [] : keys)
  signal?.throwIfAborted() // it may have been aborted meanwhile, before there was a listener
  shell.usable() // after the end nobody would settle the put
  const sent = claimed(shell, { blocks, keys }, { replicas, claimants, pooled })
  const { id, put, settled } = beginPut(state, sent, { ...options, claim })
  const stop = (): void => {
    put.reject(signal?.reason)
    put.abort.abort(signal?.reason)
    shell.dispatch({ type: 'cancel-put', put: id })
  }
  signal?.addEventListener('abort', stop)
  try {
    const minimum = options.minCopies ? minimumOf(shell, replicas) : 1
    const due = [...put.entries.values()].filter(({ key, bytes }) => bytes || !sleeping.isDeferred(key))
    const entries = due.map(({ key, bytes, compressed }) => ({
      key,
      replicas: Math.max(minimum, sleeping.onlineReplicas(key)),
      bytes: bytes !== undefined,
      size: (compressed?.bytes ?? bytes)?.length ?? 0
    }))
    shell.dispatch({ type: 'put', put: id, ack, minimum, ends: !claim.live, graceful, reserve, entries })
    const completed = await sleeping.complete(await settled)
    if (!claim.live) checkTombstonesStored(shell, completed)
    const outcome = outcomeOf(shell, completed, { ...put, replicas, minimum })
    return put.receipts === undefined ? outcome : { ...outcome, receipts: [...put.receipts] }
  } finally {
    signal?.removeEventListener('abort', stop)
  }
}

/** The caller's claim, or else the upload's own. That is logged first, so that it can end after a restart. */
async function claimFor(
  { shell, journal }: State,
  { upload, keys }: UploadRequest,
  { claim, replicas }: Options & { replicas: number }
): Promise<{ claim: Claimant; startedAt?: number }> {
  if (claim !== undefined) return { claim }
  const startedAt = await journal.record(upload, keys, replicas)
  const own = claimOf(shell, idOf(shell, upload, startedAt))
  return { claim: { ...own, sequence: UPLOAD_LIVE, live: true }, startedAt }
}

function without(request: UploadRequest, skipped: Pooling['skipped']): UploadRequest {
  if (skipped === undefined) return request
  const isSent = (_: unknown, i: number) => !skipped.has(request.keys[i] as BlockKey)
  return { ...request, keys: request.keys.filter(isSent), blocks: request.blocks.filter(isSent) }
}

function beginPut(state: State, entries: Put['entries'], { receipts, onReleased, claim, reserve }: Options) {
  const { claimer, clocks } = state.shell
  const isTrusted = claimer.shared && receipts !== true
  if (isTrusted) clocks.sample() // no receipt will show the holders' time
  const { promise: settled, resolve, reject } = Promise.withResolvers<SettledBlock[]>()
  const put: Put = {
    entries,
    bytes: bytesOf(entries),
    unsigned: isTrusted || claim?.live === false,
    reserve: reserve === true,
    resolve,
    reject,
    settled: false,
    abort: new AbortController(),
    receipts: receipts === true ? [] : undefined,
    users: 0,
    over: false,
    onReleased,
    crowded: claim?.kind === 'upload' ? state.crowded : undefined
  }
  const id = state.nextPut++
  state.puts.set(id, put)
  return { id, put, settled }
}

/** Sends blocks to a holder, and reports the result to core. */
function send(shell: UploadsComponents, action: CoreAction & { type: 'send-blocks' }, put: Put): void {
  const { transfer, to, keys } = action
  put.users++
  const entries = keys.map((key) => {
    const entry = put.entries.get(key) as Sent
    return entry.compressed ? { ...entry, ...entry.compressed } : entry
  })
  const start = () =>
    to === shell.id ? shell.during(storeLocally(shell, entries, put)) : sendTo(shell, action, entries, put)
  const sending = put.reserve ? announceReserved(shell, to, keys).then(start) : start()
  const finish = (): void => {
    put.users--
    release(put)
  }
  sending.finally(finish).then(
    (answer) => {
      if (answer !== undefined) shell.dispatch({ type: 'answered', transfer, items: answer.items })
      shell.dispatch({ type: 'send-finished', transfer, reason: 'not answered' })
    },
    (error: unknown) => {
      shell.dispatch({ type: 'send-finished', transfer, reason: asCairnError(error).message })
    }
  )
}

/** Aborts the oldest acknowledged puts until the remaining bytes are within the limit. */
function boundLingering({ puts, shell }: State): void {
  const answered = [...puts].filter(([, { settled }]) => settled)
  let lingering = sumOf(answered.map(([, put]) => put))
  for (const [id, put] of answered) {
    if (lingering <= LINGERING_BYTES_MAX) return
    lingering -= put.bytes
    put.abort.abort(new CairnError('TIMEOUT', 'the node is slow, and other nodes have the blocks'))
    shell.dispatch({ type: 'cancel-put', put: id })
  }
}

function sumOf(puts: Iterable<Put>): number {
  let sum = 0
  for (const { bytes } of puts) sum += bytes
  return sum
}

/**
 * The id in the claims of an upload. It differs for each node that takes part, and for each time that a node
 * begins it, so that nobody else ends claims that a pin has taken over.
 */
function idOf({ id }: Pick<Runtime, 'id'>, upload: string, startedAt: number): string {
  return createHash('sha256').update(`${upload} ${id} ${startedAt}`).digest('hex')
}

function claimOf({ claimer }: Pick<Runtime, 'claimer'>, id: string) {
  return { kind: 'upload', id, by: claimer } as const
}

function release({ users, over, entries, onReleased }: Put): void {
  if (!over || users > 0) return
  for (const { compressed } of entries.values()) if (compressed) blockBuffers.give(compressed.bytes)
  onReleased?.()
}

function bytesOf(entries: ReadonlyMap<BlockKey, Entry>): number {
  let sum = 0
  for (const { bytes } of entries.values()) sum += bytes?.length ?? 0
  return sum
}

/** The blocks of a put, each with the claims on it. */
function claimed(
  shell: UploadsComponents,
  { blocks, keys }: { blocks: readonly Pending[]; keys: readonly BlockKey[] },
  {
    replicas,
    claimants,
    pooled
  }: { replicas: number; claimants: readonly Claimant[]; pooled: Pooling['pooled'] }
): Map<BlockKey, Sent> {
  const make = ({ by, ...register }: Claimant, some: readonly BlockKey[]) =>
    makeClaims(shell, { ...register, replicas }, some, by)
  const made = keys.length === 0 ? [] : claimants.map((claimant) => make(claimant, keys))
  if (pooled !== undefined)
    for (const [key, claim] of make(pooled.claim, pooled.keys)) made[0]?.set(key, claim)
  const entries = new Map<BlockKey, Sent>()
  for (const [i, key] of keys.entries()) {
    const claims = made.map((byKey) => byKey.get(key) as HeldClaim)
    entries.set(key, { ...blocks[i], key, claims, proofs: claims.map(({ proof }) => proof), isFinal: true })
  }
  return entries
}

/** Stores blocks of which this node is a holder. */
async function storeLocally(shell: UploadsComponents, entries: readonly Entry[], put: Put): Promise<Answer> {
  const answer = await storeWrittenEntries(shell, entries)
  shell.changed()
  recordCrowds(put, answer)
  if (put.receipts === undefined) return answer // the put's own node needs no receipt of itself
  const items = heldItems(shell, answer, put)
  if (items.length > 0) put.receipts.push(heldReceipt(receiptFor(shell, items), items))
  return answer
}

function recordCrowds({ crowded }: Put, { items }: Answer): void {
  crowded?.add(items.filter(({ reason }) => reason === CROWDED).map(({ key }) => key))
}

/** The blocks that an answer says are held, as a receipt names them. */
function heldItems(shell: UploadsComponents, answer: Answer, put: Put): ReceiptItem[] {
  return answer.items
    .filter(({ outcome }) => outcome === 'held')
    .map(({ key }) => {
      const entry = put.entries.get(key) as Sent
      entry.item ??= receiptItem(shell, entry)
      return entry.item
    })
}

async function sendTo(
  shell: UploadsComponents,
  { transfer, to, forwarder }: CoreAction & { type: 'send-blocks' },
  entries: readonly OutEntry[],
  put: Put
): Promise<undefined> {
  const onAnswer = (answer: Answer): void => {
    recordCrowds(put, answer)
    const items = checkAnswer(shell, to, answer, put)
    shell.dispatch({ type: 'answered', transfer, items })
  }
  await shell.transport.sendBlocks(to, entries, {
    signal: put.abort.signal,
    unsigned: put.unsigned,
    forwarder,
    onProgress: (writtenBytes) => shell.dispatch({ type: 'send-progress', transfer, writtenBytes }),
    onAnswer
  })
}

/** Checks a holder's answer. "Held" without a valid receipt counts as a failure. */
function checkAnswer(shell: UploadsComponents, holder: PeerId, answer: Answer, put: Put): Answer['items'] {
  if (put.unsigned) return answer.items
  const items = heldItems(shell, answer, put)
  if (items.length === 0) return answer.items
  try {
    const receipt = answer.receipt ?? new Uint8Array()
    const { statement } = readReceipt(receipt, { network: shell.network.id, holder, items }, shell.crypto)
    shell.clocks.receive(holder, statement.timeMs)
    put.receipts?.push(heldReceipt(receipt, items))
    return answer.items
  } catch (error) {
    const reason = asCairnError(error).message
    shell.log('warn', `${shell.nameOf(holder)} gave a bad receipt: ${reason}`)
    return answer.items.map((item) => {
      return item.outcome === 'held' ? { key: item.key, outcome: 'failed' as const, reason } : item
    })
  }
}
