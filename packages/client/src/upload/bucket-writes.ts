/**
 * Small puts and deletes of a plain bucket in a private network. A value travels with its commit, as in S3,
 * and concurrent writes share one request. Any other write is declined here, and takes an upload.
 */
import { BATCH_KEYS_MAX, BATCH_VALUE_BYTES_MAX, type Block, textOfCid } from '@cairn/blocks'
import { CairnError, type ErrorCode } from '@cairn/core'
import { batched } from '../nodes/batching.ts'
import { toOutcome } from '../nodes/json.ts'
import { isLoopback } from '../nodes/loopback.ts'
import { jsonPost, type Nodes } from '../nodes/nodes.ts'
import { errorIn } from '../nodes/responses.ts'
import type { Outcome } from '../nodes/types.ts'
import type { BucketReads } from './bucket-reads.ts'
import type { Unless } from './bucket-types.ts'

/** For a node on another machine. Beyond it, a compressed upload with its further requests is shorter. */
const REMOTE_VALUE_BYTES_MAX = 4 * 1024
/** The most that the JSON of a write takes besides its bytes, per character of its key and its type. */
const BYTES_PER_CHAR = 6

/** Refusals that have changed nothing, and that may concern only this route or another write of the batch. */
const DECLINING_CODES: readonly ErrorCode[] = [
  'BAD_REQUEST',
  'FORBIDDEN',
  'NOT_FOUND',
  'TOO_LARGE',
  'WRONG_SECRET',
  'WRONG_VERSION'
]

export interface SmallWrite extends Unless {
  key: string
  /** Without it, the key is deleted. */
  value?: Block & { type?: string | undefined }
}

export type SmallResult =
  | { type: 'declined' }
  /** The reply was lost, and a read has found the value. */
  | { type: 'found' }
  | { type: 'written'; etag: string; copies: Outcome | undefined }

export type SmallWriter = (write: SmallWrite, signal: AbortSignal | undefined) => Promise<SmallResult>

const DECLINED = { type: 'declined' } as const

/** @param path the bucket's, in the API */
export function createSmallWriter(nodes: Nodes, path: string, reads: BucketReads): SmallWriter {
  const isEmbedded = nodes.closed !== undefined
  const isLocal = isEmbedded || nodes.all.every(({ url }) => isLoopback(new URL(url)))
  const valueBytesMax = isLocal ? BATCH_VALUE_BYTES_MAX : REMOTE_VALUE_BYTES_MAX

  async function send(writes: readonly SmallWrite[], signal: AbortSignal) {
    if (!(await reads.mayShowToNode(signal))) return writes.map(() => DECLINED)
    let found: boolean[] = []
    const confirm = async (sinceMs: number): Promise<undefined> => {
      const finding = writes.map(({ key, value }) => value && reads.findPut(key, value.cid, sinceMs, signal))
      found = (await Promise.all(finding)).map((info) => info !== undefined)
    }
    const request = { ...jsonPost(`${path}/batch/write`, { writes: writes.map(toJson) }, signal), confirm }
    try {
      const { results } = (await nodes.anyJson(request)) as { results?: ResultJson[] }
      return results?.map(toResult) ?? writes.map(() => DECLINED)
    } catch (error) {
      if (!CairnError.is(error)) throw error
      return writes.map((_, i) => (found[i] === true ? ({ type: 'found' } as const) : error))
    }
  }
  const inBatch = batched<SmallWrite, SmallResult | CairnError>({
    itemsMax: BATCH_KEYS_MAX,
    bytesOf: ({ key, value }) =>
      (value?.bytes.length ?? 0) + BYTES_PER_CHAR * (key.length + (value?.type?.length ?? 0)),
    send
  })
  return async (write, signal) => {
    if ((write.value?.bytes.length ?? 0) > valueBytesMax) return DECLINED
    const result = await inBatch(write, signal)
    if (!CairnError.is(result)) return result
    if (DECLINING_CODES.includes(result.code)) return DECLINED
    throw result
  }
}

function toJson({ value, ...rest }: SmallWrite): object {
  if (value === undefined) return rest
  const { cid, bytes, type } = value
  return { ...rest, value: { cid: textOfCid(cid.bytes), bytes: bytes.toBase64(), type } }
}

interface ResultJson {
  etag?: string
  copies?: unknown
}

function toResult(json: ResultJson): SmallResult | CairnError {
  const { etag = '', copies } = json
  return errorIn(json) ?? { type: 'written', etag, copies: copies === undefined ? copies : toOutcome(copies) }
}
