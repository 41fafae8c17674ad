/**
 * Size, time and writer of a put, and the proof of its copies. They are stored in the name's record, so that
 * listings and the next put need no block reads.
 */

import { encodeFields, facetsOf, fieldKey, METADATA_MAX, type PutField, withFields } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Ref } from './ref-types.ts'

export interface PutFacts {
  bytes: number
  putMs: number
}

/** Returns nothing if the metadata has no space for it. */
export function putMetadataOf(
  { cid, size }: { cid: CID; size: number },
  keys: readonly string[],
  { writer, proof }: Pick<PutField, 'writer' | 'proof'>
): Record<string, string> {
  if (!keys.includes(fieldKey('put')) && keys.length >= METADATA_MAX) return {}
  return encodeFields({ put: { root: `${cid}`, bytes: size, timeMs: Date.now(), writer, proof } })
}

/** Gives the facts of a put to a root that takes the place of its own. Its proof does not hold for that. */
export function withPutOf(
  metadata: Ref['metadata'],
  { cid, size }: { cid: CID; size: number }
): Ref['metadata'] {
  const { put } = facetsOf(metadata)
  return put
    ? withFields(metadata, { put: { ...put, root: `${cid}`, bytes: size, proof: undefined } })
    : metadata
}

function currentPut({ root, metadata }: Pick<Ref, 'root' | 'metadata'>): PutField | undefined {
  const { put } = facetsOf(metadata)
  return put?.root === `${root}` ? put : undefined
}

/** The node or key that put the current root. Undefined after `refs.set`, and if the put recorded none. */
export function writerOf(ref: Pick<Ref, 'root' | 'metadata'>): string | undefined {
  return currentPut(ref)?.writer
}

/** The latest root that had all its copies, the current one or an earlier one, and the loss token then. */
export function provenRoot(
  ref: Pick<Ref, 'root' | 'replicas' | 'metadata'>
): { root: string; lossToken: string } | undefined {
  const proof = currentPut(ref)?.proof
  if (proof?.replicas !== ref.replicas) return undefined
  return { root: proof.base ?? `${ref.root}`, lossToken: proof.lossToken }
}

/** Undefined if the current root was not set by a put. */
export function putFacts(ref: Pick<Ref, 'root' | 'metadata'>): PutFacts | undefined {
  const put = currentPut(ref)
  return put && { bytes: put.bytes, putMs: put.timeMs }
}
