/**
 * Path resolution through directories, buckets and IPLD documents. It records the blocks that prove the path.
 */
import {
  CODECS,
  checkReadableObject,
  findObject,
  type GetBlock,
  hasFolder,
  isEncrypted,
  isInlined,
  type ObjectAttributes,
  readNode,
  resolvePath,
  type StoredObject
} from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import { SMALL_BYTES } from '../http/download.ts'
import { cidIn, documentOf, followNames } from './documents.ts'
import { HttpError } from './http-error.ts'

const SEGMENTS_MAX = 1_024

interface ResolvedPath {
  readonly cid: CID
  /** The CID of each resolved segment, starting with the root. */
  readonly roots: readonly CID[]
  /** The blocks read during resolution, in order, excluding `cid`. They prove the path. */
  readonly proof: readonly CID[]
}
/** A folder. In a bucket, `cid` is the bucket itself, because its folders have no blocks. */
export interface Folder extends ResolvedPath {
  readonly type: 'directory'
  /** The folder's key prefix in the bucket. */
  readonly prefix?: string
}
export interface File extends ResolvedPath {
  readonly type: 'file'
  /** Bytes. */
  readonly size: number
  /** Object metadata, for a file in a bucket. */
  readonly attributes?: ObjectAttributes
  /** The whole content, if the resolution has read it. */
  readonly content?: Uint8Array
}
export type Found =
  | Folder
  | File
  | (ResolvedPath & { readonly type: 'symlink'; readonly target: Uint8Array })
  /** A JSON or CBOR block, or the content of an identity CID. */
  | (ResolvedPath & { readonly type: 'document'; readonly bytes: Uint8Array })

/** @throws HttpError, CairnError NOT_FOUND, NO_PROVIDER, BAD_DAG */
export async function find(root: CID, path: readonly string[], getBlock: GetBlock): Promise<Found> {
  if (path.length > SEGMENTS_MAX) throw new HttpError(414, `a path may have at most ${SEGMENTS_MAX} segments`)
  const roots = [root]
  const proof: CID[] = []
  let at = root
  let remaining = path
  while (remaining.length > 0) {
    const next = await step(at, remaining, (cid) => {
      proof.push(cid)
      return getBlock(cid)
    })
    if ('type' in next) return { ...next, roots: [...roots, next.cid], proof }
    roots.push(next.to)
    at = next.to
    remaining = remaining.slice(next.used)
  }
  return { ...(await classifyBlock(at, getBlock)), roots, proof }
}

type PathTarget = Omit<File, 'roots' | 'proof'> | Omit<Folder, 'roots' | 'proof'>

/** Resolves one segment, or several in a document or bucket. */
async function step(
  at: CID,
  path: readonly string[],
  getBlock: GetBlock
): Promise<{ to: CID; used: number } | PathTarget> {
  if (isInlined(at)) throw new HttpError(404, `${at} has no entry ${path.join('/')}`)
  if (documentOf(at) !== undefined) return followNames(at, await getBlock(at), path)
  if (path[0] === '') return { to: at, used: 1 } // `a//b` equals `a/b`, as in a file system
  const bytes = await getBlock(at)
  const node = readNode(at, bytes)
  if (node.type === 'bucket') return inBucket(at, path.join('/'), getBlock)
  if (node.type === 'directory') {
    const named = (form: string | undefined) => node.links.find(({ name }) => name === form)
    // Composed and decomposed accents look the same, so both are accepted.
    const link = named(path[0]) ?? named(path[0]?.normalize('NFC')) ?? named(path[0]?.normalize('NFD'))
    if (link === undefined) throw new HttpError(404, `${at} has no entry ${path[0]}`)
    return { to: cidIn(link), used: 1 }
  }
  const getCached = async (cid: CID) => (cid === at ? bytes : getBlock(cid))
  return { to: await resolvePath(at, path.slice(0, 1), getCached), used: 1 }
}

async function inBucket(bucket: CID, key: string, getBlock: GetBlock): Promise<PathTarget> {
  const object = await findObject(bucket, key, getBlock)
  if (object !== undefined) return fileOf(object)
  const prefix = `${key}/`
  if (await hasFolder(bucket, prefix, getBlock)) return { type: 'directory', cid: bucket, prefix }
  throw new HttpError(404, `there is no ${key}`)
}

/** @throws CairnError if the object is lost, or only S3 can decrypt it */
export function fileOf(object: StoredObject): Omit<File, 'roots' | 'proof'> {
  const { key: _, cid, size, ...attributes } = checkReadableObject(object)
  return { type: 'file', cid, size, attributes }
}

async function classifyBlock(cid: CID, getBlock: GetBlock) {
  const bytes = await getBlock(cid)
  if (isInlined(cid) || documentOf(cid) !== undefined) return { type: 'document', cid, bytes } as const
  if (cid.code === CODECS.raw && bytes.length < SMALL_BYTES && !isEncrypted(cid))
    return { type: 'file', cid, size: bytes.length, content: bytes } as const
  const node = readNode(cid, bytes)
  if (node.type === 'file') return { type: 'file', cid, size: node.size } as const
  if (node.type === 'symlink') return { type: 'symlink', cid, target: node.target } as const
  return { type: 'directory', cid, ...(node.type === 'bucket' ? { prefix: '' } : {}) } as const
}
