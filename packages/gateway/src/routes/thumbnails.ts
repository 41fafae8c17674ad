/**
 * Thumbnails of photos, cached in memory. The node makes those of plain files, one at a time and each in a
 * thread of its own. Browsers make those of encrypted files, and store them here as ciphertext.
 */
import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import { Worker } from 'node:worker_threads'
import { CairnError, createLru, type Lru } from '@cairn/core'
import { type CairnNode, createSemaphore } from '@cairn/node'
import { ORIGINAL_BYTES_MAX } from '@cairn/page'
import type { CID } from 'multiformats/cid'
import { disconnectSignal, sendBody } from '../http/streams.ts'
import { assetOf } from '../http/web-ui-assets.ts'

/** Size of each of the two caches: about 1,500 photos. */
const CACHE_BYTES = 24 * 1024 * 1024
/** The key and bookkeeping of a cache entry. */
const ENTRY_BYTES = 512
/** A browser sends up to six requests at once. */
const WAITING_MAX = 48
/** The largest image takes two seconds on an idle machine. */
const DECODE_MS = 60_000

/** The answer of the thread. A refusal depends only on the file, so it is cached too. */
type Outcome = { jpeg: ArrayBuffer } | { refusal: string }

export interface Thumbnails {
  /** A JPEG. @throws CairnError BAD_REQUEST if the file gets none, BUSY, TIMEOUT, NO_PROVIDER */
  of(cid: CID, size: number, signal: AbortSignal): Promise<Buffer>
  /** Ciphertexts, by ids that only the owner of the key can relate to files. */
  readonly encrypted: Lru<string, string>
}

export function createThumbnails(node: { files: Pick<CairnNode['files'], 'get'> }): Thumbnails {
  const decoder = createSemaphore(1, { waitingMax: WAITING_MAX })
  const outcomes = createLru<string, Outcome>({
    max: CACHE_BYTES,
    weigh: (outcome) => ENTRY_BYTES + ('jpeg' in outcome ? outcome.jpeg.byteLength : 0)
  })
  const create = async (cid: CID, size: number, signal: AbortSignal): Promise<Outcome> => {
    if (size > ORIGINAL_BYTES_MAX) return { refusal: `it has more than ${ORIGINAL_BYTES_MAX} bytes` }
    const release = await decoder.acquire(1, signal)
    try {
      const outcome =
        outcomes.get(`${cid}`) ?? (await decode(await read(node.files.get(cid, { signal }), size)))
      outcomes.set(`${cid}`, outcome)
      return outcome
    } finally {
      release()
    }
  }
  return {
    async of(cid, size, signal) {
      const outcome = outcomes.get(`${cid}`) ?? (await create(cid, size, signal))
      if ('jpeg' in outcome) return Buffer.from(outcome.jpeg)
      throw new CairnError('BAD_REQUEST', `this file gets no thumbnail: ${outcome.refusal}`, {
        hint: 'download the file itself'
      })
    },
    encrypted: createLru({ max: CACHE_BYTES, weigh: (text) => ENTRY_BYTES + text.length })
  }
}

async function read(pieces: AsyncIterable<Uint8Array>, size: number): Promise<ArrayBuffer> {
  const file = new Uint8Array(size)
  let at = 0
  for await (const piece of pieces) {
    file.set(piece, at)
    at += piece.length
  }
  return file.buffer
}

async function decode(file: ArrayBuffer): Promise<Outcome> {
  const { text } = await assetOf('thumbnail-worker.js')
  // The decoders print warnings about damaged files, which do not belong in the node's log.
  const options = { eval: true, execArgv: [], stdout: true, stderr: true }
  const worker = new Worker(text, { ...options, workerData: file, transferList: [file] })
  const signal = AbortSignal.timeout(DECODE_MS)
  try {
    return (await once(worker, 'message', { signal }))[0] as Outcome
  } catch (cause) {
    if (!signal.aborted) throw cause
    throw new CairnError('TIMEOUT', 'the thumbnail took too long', { cause, hint: 'retry later' })
  } finally {
    await worker.terminate()
  }
}

export function sendThumbnail(res: ServerResponse, jpeg: Buffer): void {
  sendBody(res, 200, 'image/jpeg', jpeg, { 'cache-control': THUMBNAIL_CACHING })
}

/** A thumbnail's URL names its content, so a browser may reuse it: for 30 days. */
export const THUMBNAIL_CACHING = 'private, max-age=2592000, immutable'

/** Sends the thumbnail of a file behind a link. */
export function thumbnailSender(thumbnails: Thumbnails, res: ServerResponse) {
  return async ({ cid, size }: { cid: CID; size: number }): Promise<void> =>
    sendThumbnail(res, await thumbnails.of(cid, size, disconnectSignal(res)))
}
