/**
 * Block upload route: verifies the blocks of a CAR, and stores them in batches. The frames of a compressed
 * CAR are stored as they are, but every limit counts the blocks in them.
 */

import { type CarSection, COMPRESSED_CAR_TYPE, keyOf, readCar } from '@cairn/blocks'
import { isSingleFrame, uncompressed } from '@cairn/blocks/node'
import { BLOCK_BYTES_MAX, CairnError } from '@cairn/core'
import {
  blockBuffers,
  type Outcome,
  type PutBlock,
  type PutOptions,
  uploadOutcome,
  verifySoon,
  withCompressionOffer
} from '@cairn/node'
import { PUT_QUERY, putOptionsIn, uploadIdIn } from '@cairn/node/routes'
import type { CID } from 'multiformats/cid'
import * as z from 'zod'
import type { TrackedTransfer } from '../http/admission.ts'
import { sendWithHeartbeat, type WorkContext } from '../http/heartbeat.ts'
import { COPIED, readBody, tooLarge, withSizeLimit } from '../http/request-body.ts'
import { mediaTypeOf } from '../http/streams.ts'
import type { MemoryLease } from '../http/upload-memory.ts'
import { type ServerContext, streamRoute } from './route.ts'

/** Body size limit of one upload, including the CAR header and CIDs. */
const CAR_BYTES_MAX = 64 * 1024 * 1024
const CAR_SLACK_BYTES = 1024 * 1024
/** Bytes per batch passed to the node. A batch gets one claim and one group of receipts. */
const BATCH_BYTES = 16 * 1024 * 1024
const BATCH_BLOCKS = 4_096
/** Limit on under-replicated blocks that are listed, as in `Outcome`. */
const SHORT_MAX = 100

export const BLOCK_UPLOAD_ROUTE = streamRoute('send', 'POST /v1/uploads/:id/blocks', {
  summary: 'Uploads blocks. The client chooses the upload id: 32 hexadecimal digits.',
  scopes: ['put', 'name', 'add'],
  query: PUT_QUERY.extend({
    uncompressedBytes: z.coerce
      .number()
      .int()
      .min(0)
      .max(CAR_BYTES_MAX)
      .optional()
      .describe('of a compressed CAR: the total size of its blocks. Without it, more memory is reserved')
  }),
  body: 'car',
  response: uploadOutcome,
  run(request) {
    const { node, server, res, params } = request
    const { uncompressedBytes = CAR_BYTES_MAX, ...query } = request.query
    return server.bulk.admit(params.id, request, (transfer) => {
      const store = async ({ signal }: WorkContext) => {
        const options = { ...putOptionsIn(query), signal }
        return withCompressionOffer(node, await receive(request, transfer, { options, uncompressedBytes }))
      }
      return sendWithHeartbeat(res, store, { ...server.heartbeat, afterBody: true })
    })
  }
})

async function receive(
  { node, server, req, params }: ServerContext & { params: { id: string } },
  transfer: TrackedTransfer,
  { options, uncompressedBytes }: { options: PutOptions & { signal: AbortSignal }; uncompressedBytes: number }
): Promise<Outcome> {
  const upload = node.upload(uploadIdIn(params))
  const bytesMax = CAR_BYTES_MAX + CAR_SLACK_BYTES
  const declared = Number(req.headers['content-length'] ?? bytesMax)
  if (declared > bytesMax) throw tooLarge(bytesMax)
  const compressed = mediaTypeOf(req.headers['content-type']) === COMPRESSED_CAR_TYPE
  const blockBytesMax = compressed ? uncompressedBytes : declared

  // A waiting request holds only its socket buffer, and an idle one reserves no memory.
  const body = await awaitFirstBytes(
    withIdleTracking(withSizeLimit(readBody(req, COPIED), bytesMax), transfer)
  )
  const announcedBytes = Math.min(blockBytesMax, BATCH_BYTES + BLOCK_BYTES_MAX)
  const memory = await server.bulk.uploadMemory.reserve(transfer, options.signal, announcedBytes)
  try {
    const outcomes: Outcome[] = []
    const { verify, allVerified } = createVerifier()
    const { blocks } = await readCar(body, { memory: blockBuffers.take, reused: true, verify, compressed })
    for await (const sections of batchesOf(blocks, memory, blockBytesMax)) {
      memory.pause()
      await allVerified()
      const batch: PutBlock[] = compressed
        ? await Promise.all(sections.map((section) => finalBlockOf(section, node.network.compression)))
        : sections.map((block) => ({ ...block, verified: true }))
      const onReleased = (): void => {
        for (const { bytes } of batch) blockBuffers.give(bytes)
      }
      outcomes.push(await upload.put(batch, { ...options, onReleased }))
      memory.resume()
    }
    if (outcomes.length === 0)
      throw new CairnError('BAD_REQUEST', 'the CAR contains no block', { hint: 'send at least one' })
    return outcomes.reduce(mergeOutcomes)
  } finally {
    memory.release()
  }
}

/** Resolves with the body once its first bytes have arrived. */
async function awaitFirstBytes(body: AsyncGenerator<Uint8Array>): Promise<AsyncGenerator<Uint8Array>> {
  const first = await body.next()
  return (async function* () {
    try {
      if (first.done !== true) yield first.value
      yield* body
    } finally {
      await body.return(undefined) // `yield*` ends `body` only if it was reached
    }
  })()
}

/** The idle timeout runs only while waiting for data, not while processing it. */
async function* withIdleTracking(
  body: AsyncIterable<Uint8Array>,
  transfer: TrackedTransfer
): AsyncGenerator<Uint8Array> {
  transfer.awaitClient()
  for await (const part of body) {
    transfer.resume()
    yield part
    transfer.awaitClient()
  }
  transfer.resume()
}

/** Hashes long blocks on other threads while the next are read. Each would hold the event loop for 3 ms. */
function createVerifier(): {
  verify: (cid: CID, bytes: Uint8Array) => void
  allVerified: () => Promise<void>
} {
  let pending: Promise<void>[] = []
  return {
    verify(cid, bytes) {
      const verification = verifySoon(keyOf(cid), bytes)
      verification?.catch(() => {}) // awaited below, unless the body fails first
      if (verification !== undefined) pending.push(verification)
    },
    /** Resolves once every block so far matches its CID. */
    async allVerified() {
      const started = pending
      pending = []
      await Promise.all(started)
    }
  }
}

/**
 * The block of a section whose sender has decided whether to compress it. Anything but one whole frame is
 * refused, because versions of Node disagree about it, and a holder might later take it for a corrupt copy.
 * @throws CairnError BLOCK_CORRUPT, BUSY
 */
async function finalBlockOf(
  { cid, bytes, uncompressedSize }: CarSection,
  retainsFrame: boolean
): Promise<PutBlock> {
  if (uncompressedSize === undefined) return { cid, bytes, verified: true, isFinal: true }
  const compressed = { bytes, uncompressedSize }
  const block = isSingleFrame(bytes) ? await uncompressed(compressed) : undefined
  if (block === undefined) {
    throw new CairnError(
      'BLOCK_CORRUPT',
      `the frame of ${cid} does not decompress to ${uncompressedSize} bytes`,
      {
        hint: 'send it again, as one zstd frame without a checksum or dictionary, or uncompressed'
      }
    )
  }
  await verifySoon(keyOf(cid), block)
  if (retainsFrame) return { cid, bytes: block, compressed, verified: true }
  blockBuffers.give(bytes)
  return { cid, bytes: block, verified: true }
}

/** Splits the sections into batches. @throws CairnError TOO_LARGE if their blocks exceed `bytesMax` */
async function* batchesOf(
  sections: AsyncIterable<CarSection>,
  memory: MemoryLease,
  bytesMax: number
): AsyncGenerator<CarSection[]> {
  let batch: CarSection[] = []
  let bytes = 0
  let totalBytes = 0
  for await (const section of sections) {
    const size = section.uncompressedSize ?? section.bytes.length
    totalBytes += size
    if (totalBytes > bytesMax) {
      throw new CairnError('TOO_LARGE', `the blocks of the CAR exceed ${bytesMax} bytes uncompressed`, {
        hint: 'send fewer blocks at once, and give their total size as uncompressedBytes'
      })
    }
    batch.push(section)
    bytes += size
    const hasCapacity = memory.add(size)
    if (hasCapacity && bytes < BATCH_BYTES && batch.length < BATCH_BLOCKS) continue
    yield batch
    batch = []
    bytes = 0
  }
  if (batch.length > 0) yield batch
}

function mergeOutcomes(a: Outcome, b: Outcome): Outcome {
  const holders = a.holders.map((holder) => ({ ...holder }))
  for (const other of b.holders) {
    const existing = holders.find(({ peer }) => peer === other.peer)
    if (existing === undefined) holders.push({ ...other })
    else existing.blocks += other.blocks
  }
  const savedBytes = (a.savedBytes ?? 0) + (b.savedBytes ?? 0)
  return {
    blocks: a.blocks + b.blocks,
    bytes: a.bytes + b.bytes,
    ...(savedBytes > 0 && { savedBytes }),
    replicas: Math.min(a.replicas, b.replicas),
    wanted: Math.max(a.wanted, b.wanted),
    needed: Math.max(a.needed, b.needed),
    holders,
    short: [...a.short, ...b.short].slice(0, SHORT_MAX),
    absent: [...a.absent, ...b.absent],
    ...(a.receipts === undefined ? {} : { receipts: [...a.receipts, ...(b.receipts ?? [])] })
  }
}
