/**
 * Size, time and writer of a put, and the proof of its copies. They are stored in the name's record, so that
 * listings and the next put need no block reads.
 */
import { METADATA_MAX } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Ref } from './ref-types.ts'

/** Metadata key for a put's root, size and time. */
const KEY = 'put'

export interface PutFacts {
  bytes: number
  putMs: number
}

/** Returns nothing if the metadata has no space for it. */
export function putMetadataOf(
  { cid, size }: { cid: CID; size: number },
  keys: readonly string[],
  { writer = '', proof = '' }: { writer: string | undefined; proof: string | undefined }
): Record<string, string> {
  if (!keys.includes(KEY) && keys.length >= METADATA_MAX) return {}
  return { [KEY]: [cid, size, Date.now(), writer, proof].join(' ').trim() }
}

/** Gives the facts of a put to a root that takes the place of its own. Its proof does not hold for that. */
export function withPutOf(
  metadata: Ref['metadata'],
  { cid, size }: { cid: CID; size: number }
): Ref['metadata'] {
  const [, , putMs, writer = ''] = (metadata[KEY] ?? '').split(' ')
  return putMs === undefined ? metadata : { ...metadata, [KEY]: [cid, size, putMs, writer].join(' ').trim() }
}

/** The node or key that put the current root. Undefined after `refs.set`, and if the put recorded none. */
export function writerOf({ root, metadata }: Pick<Ref, 'root' | 'metadata'>): string | undefined {
  const [cid, , , writer] = (metadata[KEY] ?? '').split(' ')
  return cid === `${root}` ? writer : undefined
}

/**
 * States that every block had this many copies, counted after the loss token was read.
 * @param base limits that to the blocks of an earlier root, if the new blocks lack copies
 */
export function proofOf(lossToken: string, replicas: number, base?: string): string {
  return [replicas, lossToken, base ?? []].flat().join(':')
}

/** The latest root that had all its copies, the current one or an earlier one, and the loss token then. */
export function provenRoot({
  root,
  replicas,
  metadata
}: Pick<Ref, 'root' | 'replicas' | 'metadata'>): { root: string; lossToken: string } | undefined {
  const [cid = '', , , , proof = ''] = (metadata[KEY] ?? '').split(' ')
  const [copies, lossToken = '', base = cid] = proof.split(':')
  return cid === `${root}` && copies === `${replicas}` ? { root: base, lossToken } : undefined
}

/** Undefined if the current root was not set by a put. */
export function putFacts({ root, metadata }: Pick<Ref, 'root' | 'metadata'>): PutFacts | undefined {
  const [cid, bytes, putMs] = (metadata[KEY] ?? '').split(' ')
  return cid === `${root}` && putMs !== undefined ? { bytes: Number(bytes), putMs: Number(putMs) } : undefined
}
