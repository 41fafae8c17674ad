/**
 * Block download route: streams the requested blocks as a CAR, with read-ahead in bounded memory. A client
 * that accepts a compressed CAR gets each block in the form in which it is stored.
 */

import { type CarSection, COMPRESSED_CAR_TYPE, carLength, carOf, cidOf, parseCid } from '@cairn/blocks'
import { isRefName, NOT_WANTED, type PeerId, REF_NAME_BYTES_MAX, sleepingBlockOf } from '@cairn/core'
import { blockBuffers, type CairnNode, type Semaphore, toJson } from '@cairn/node'
import { CID_CHARS_MAX, CID_TEXT, check } from '@cairn/node/routes'
import type { CID } from 'multiformats/cid'
import * as z from 'zod'
import type { TrackedTransfer } from '../http/admission.ts'
import { UNBUFFERED } from '../http/heartbeat.ts'
import { fillWhileIdle } from '../http/idle-filler.ts'
import { readJson } from '../http/request-body.ts'
import {
  CONTENT_TYPES,
  disconnectSignal,
  flushed,
  mediaTypeOf,
  toCairnError,
  write
} from '../http/streams.ts'
import { NEXT_BLOCK_BYTES } from '../http/upload-memory.ts'
import { type GetBlock, prefetchRemote } from './block-prefetch.ts'
import { type ServerContext, streamRoute } from './route.ts'

/** Limit on the CIDs of a request, and so on the blocks of its response. */
const CIDS_MAX = 256
const BODY_BYTES_MAX = CIDS_MAX * CID_CHARS_MAX + 1_024
/** Read-ahead limit, in blocks. */
const READ_AHEAD_BLOCKS = 64
/**
 * If the first block has this many bytes, the sizes of the others are looked up. With smaller ones that costs
 * more than it saves.
 */
const LOOKUP_BYTES_MIN = 64 * 1024

const BODY = z.strictObject({
  cids: z.array(CID_TEXT).min(1).max(CIDS_MAX),
  /** The name that retains the blocks, as `OWNER/NAME`, so that its mirrors are tried too. */
  ref: z
    .string()
    .regex(/^12D3[1-9A-HJ-NP-Za-km-z]{48}\/[^/]+$/)
    .max(52 + 1 + REF_NAME_BYTES_MAX)
    .exactOptional()
})

// A read in spite of its method: the list of CIDs does not fit a URL.
export const BLOCK_DOWNLOAD_ROUTE = streamRoute('blocks', 'POST /v1/blocks', {
  summary: 'Returns blocks as a CAR, in the order requested; compressed only if Accept names that type.',
  access: 'by-cid',
  query: z.object({
    verify: z
      .enum(['node', 'reader'])
      .optional()
      .describe('reader: local blocks are sent unverified; repeat without it if one is corrupt'),
    heartbeat: z
      .enum(['1'])
      .optional()
      .describe(
        '1: while it waits, the node inserts raw blocks of JSON: {"type":"heartbeat"}, or {"error":…}'
      ),
    skip: z
      .enum(['asleep'])
      .optional()
      .describe('asleep: a block whose copies are all asleep is replaced by {"type":"skipped","error":…}')
  }),
  body: BODY,
  response: { contentType: [CONTENT_TYPES.car, COMPRESSED_CAR_TYPE] },
  run(request) {
    // Readers are identified by their connection, which usually stays open across retries.
    const { remoteAddress, remotePort } = request.req.socket
    return request.server.bulk.admit(`${remoteAddress} ${remotePort}`, request, (transfer) =>
      sendBlocks(request, transfer, {
        skipVerify: request.query.verify === 'reader',
        heartbeats: request.query.heartbeat === '1',
        skipsAsleep: request.query.skip === 'asleep'
      })
    )
  }
})

/** A message to the client, in the form of a block that it has not requested. */
function messageBlock(message: object) {
  const bytes = new TextEncoder().encode(toJson(message))
  return { cid: cidOf(bytes), bytes, flush: true } as const
}

const HEARTBEAT = messageBlock({ type: 'heartbeat' })

type Skipped = CarSection & { skipped: CID }

const isSkipped = (section: CarSection): section is Skipped => 'skipped' in section

/** An error would end the response, and discard the blocks that were read ahead for it. */
function skippingAsleep(getBlock: GetBlock): GetBlock {
  return (cid, signal) =>
    getBlock(cid, signal).catch((error: unknown): Skipped => {
      if (sleepingBlockOf(error) === undefined) throw error
      return { ...messageBlock({ type: 'skipped', error }), skipped: cid }
    })
}

function parseBody(body: unknown) {
  const { cids, ref } = check(BODY, body)
  const [owner, name] = ref?.split('/') ?? []
  const isNamed = owner !== undefined && name !== undefined && isRefName(name)
  return { cids: cids.map(parseCid), ref: isNamed ? { owner: owner as PeerId, name } : undefined }
}

async function sendBlocks(
  { node, server, req, res }: ServerContext,
  transfer: TrackedTransfer,
  { skipVerify, heartbeats, skipsAsleep }: { skipVerify: boolean; heartbeats: boolean; skipsAsleep: boolean }
) {
  const signal = disconnectSignal(res)
  const memory = server.bulk.downloadMemory
  transfer.awaitClient()
  const { cids, ref } = parseBody(await readJson(req, BODY_BYTES_MAX))
  transfer.resume()
  signal.throwIfAborted() // a listener handles later aborts
  const getPlain: GetBlock = async (cid, signal) => {
    return { cid, bytes: await node.get(cid, { signal, ref, lent: true, asItIs: skipVerify }) }
  }
  const getStored: GetBlock = async (cid, signal) => {
    return { cid, ...(await node.getStored(cid, { signal, ref, asItIs: skipVerify })) }
  }
  const compressed = acceptsCompressed(req.headers.accept)
  const getAccepted = compressed ? getStored : getPlain
  const getBlock = skipsAsleep ? skippingAsleep(getAccepted) : getAccepted
  const { blocks: fetched, dropReadAhead } = readAhead(node, cids, { getBlock, memory, signal })
  const { heartbeat, onBug } = server.heartbeat
  let length: number | undefined
  const filler = () => (length === undefined ? [HEARTBEAT] : [])
  const blocks = heartbeats ? fillWhileIdle<CarSection>(fetched, heartbeat.signMs, filler) : fetched
  try {
    // The first block is fetched before the headers are sent, so that a failure gets a proper error response.
    const first = await blocks.next()
    if (first.done !== true && first.value !== HEARTBEAT && !isSkipped(first.value))
      length = await lengthOf(node, cids, { first: first.value, compressed })
    const lengthHeader = length === undefined ? {} : { 'content-length': length }
    const type = compressed && length === undefined ? COMPRESSED_CAR_TYPE : CONTENT_TYPES.car
    res.writeHead(200, { 'content-type': type, ...lengthHeader, ...(heartbeats && UNBUFFERED) })
    const failure: { error?: unknown } = {}
    async function* sections(): AsyncGenerator<CarSection> {
      for await (const section of untilError(first, blocks, failure)) {
        // The length counts no frames, but a corrupt local copy may be replaced by a holder's compressed one.
        // Nor does it count the message for a skipped block.
        const fits = length === undefined || (section.uncompressedSize === undefined && !isSkipped(section))
        yield fits ? section : await getPlain(isSkipped(section) ? section.skipped : section.cid, signal)
      }
      if (!('error' in failure) || first.value !== HEARTBEAT) return
      yield messageBlock({ error: toCairnError(failure.error, onBug) }) // in place of the error response
      delete failure.error
    }
    for await (const bytes of carOf([], sections())) {
      transfer.awaitClient()
      await write(res, bytes, { signal, onFlushed: () => blockBuffers.give(bytes), onSlow: dropReadAhead })
      transfer.resume()
    }
    if ('error' in failure) {
      // Blocks before the missing one are still sent, so that the client can identify it.
      await flushed(res, signal)
      throw failure.error
    }
    res.end()
  } finally {
    await blocks.return(undefined)
  }
}

function acceptsCompressed(accept = ''): boolean {
  const isRefused = (entry: string): boolean => /;\s*q=0(?:\.0*)?\s*$/i.test(entry)
  return accept.split(',').some((entry) => mediaTypeOf(entry) === COMPRESSED_CAR_TYPE && !isRefused(entry))
}

/** Content length, if all blocks are local and uncompressed. It lets the client allocate one buffer. */
async function lengthOf(
  node: CairnNode,
  cids: readonly CID[],
  { first, compressed }: { first: CarSection; compressed: boolean }
): Promise<number | undefined> {
  if (first.uncompressedSize !== undefined) return undefined
  if (cids.length === 1) return carLength([], [{ cid: first.cid, size: first.bytes.length }])
  if (first.bytes.length < LOOKUP_BYTES_MIN) return undefined
  const sizes = await node.sizes(cids, { skipCompressed: compressed })
  const blocks = cids.flatMap((cid, i) => {
    const size = sizes[i]
    return size === undefined ? [] : [{ cid, size }]
  })
  return blocks.length === cids.length ? carLength([], blocks) : undefined
}

/**
 * Ordered read-ahead. Blocks reserve memory in order before they are requested, so every response holds the
 * reservation for its next block and cannot deadlock. The unused part is released on arrival. If the client
 * is slow while others wait for memory, the prefetched blocks are dropped and requested again later.
 */
function readAhead(
  node: CairnNode,
  cids: readonly CID[],
  { getBlock, memory, signal }: { getBlock: GetBlock; memory: Semaphore; signal: AbortSignal }
): { blocks: AsyncGenerator<CarSection, void>; dropReadAhead: () => void } {
  let fetching: Promise<Fetched>[] = []
  let lastReservation: Promise<unknown> = Promise.resolve()
  let next = 0
  let ownWaiters = 0
  let isAwaitingBlock = false
  let windowSize = READ_AHEAD_BLOCKS
  let controller = new AbortController()
  const onAbort = (): void => controller.abort(signal.reason)
  signal.addEventListener('abort', onAbort)
  const remote = prefetchRemote(node, cids, getBlock, signal)

  const prefetch = (cid: CID): void => {
    const prefetchSignal = controller.signal
    const permit = lastReservation.then(() => {
      ownWaiters = 1
      return memory.acquire(NEXT_BLOCK_BYTES, prefetchSignal).finally(() => {
        ownWaiters = 0
      })
    })
    lastReservation = permit.catch(() => {}) // its own waiter below gets the error
    const fetched = permit.then(async (release) => {
      try {
        const block = await remote.get(cid, prefetchSignal)
        release(Math.max(0, NEXT_BLOCK_BYTES - block.bytes.length))
        return { block, release }
      } catch (error) {
        release()
        throw error
      }
    })
    fetched.catch(() => {}) // handled when its turn comes; until then it is no unhandled rejection
    fetching.push(fetched)
  }
  const discardPrefetched = (): void => {
    if (fetching.length > 0) controller.abort(NOT_WANTED)
    for (const pending of fetching) {
      pending.then(
        ({ block, release }) => {
          blockBuffers.give(block.bytes)
          release()
        },
        () => {}
      ) // already released
    }
    fetching = []
  }
  async function* blocks(): AsyncGenerator<CarSection, void> {
    try {
      while (next < cids.length || fetching.length > 0) {
        while (fetching.length < windowSize && next < cids.length) prefetch(cids[next++] as CID)
        isAwaitingBlock = true
        const { block, release } = await (fetching.shift() as Promise<Fetched>)
        isAwaitingBlock = false
        try {
          yield block
        } finally {
          release()
        }
        windowSize = Math.min(READ_AHEAD_BLOCKS, 2 * windowSize)
      }
    } finally {
      signal.removeEventListener('abort', onAbort)
      discardPrefetched()
      remote.end()
    }
  }
  return {
    blocks: blocks(),
    dropReadAhead() {
      if (isAwaitingBlock) return // a heartbeat is being written, and that block's read must go on
      if (memory.waiting <= ownWaiters) return // no other request is waiting for memory
      next -= fetching.length
      discardPrefetched()
      controller = new AbortController()
      windowSize = 1
    }
  }
}

interface Fetched {
  block: CarSection
  release: () => void
}

/** Yields `first` and the rest. An error goes to `failure`, because throwing would drop buffered output. */
async function* untilError(
  first: IteratorResult<CarSection, void>,
  pending: AsyncGenerator<CarSection, void>,
  failure: { error?: unknown }
): AsyncGenerator<CarSection> {
  if (first.done === true) return
  yield first.value
  try {
    yield* pending
  } catch (error) {
    failure.error = error
  }
}
