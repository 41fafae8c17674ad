/**
 * Root of an encrypted tree: a plain directory with the block set and an encrypted head, which points to the
 * plain root.
 */
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { type Block, CODECS, cidOf } from '../dag/cid.ts'
import { cidOfLink, encodeDirectory, readNode } from '../dag/unixfs.ts'
import type { Root } from '../tree/file.ts'

/** The name of the head ends with the version of the format. */
const HEAD_PREFIX = 'cairn-encrypted-'
const VERSIONS = [1, 2, 3] as const
export type Version = (typeof VERSIONS)[number]
const SET_NAME = 'blocks'
/** A root has only two links, so a larger directory is not one. */
export const ENCRYPTED_ROOT_BYTES_MAX = 256

/** @param set the root of the block set */
export function rootBlock(set: Root, head: Block, version: Version): { block: Block; root: Root } {
  const links = [
    { name: SET_NAME, cid: set.cid.bytes, size: set.dagSize },
    { name: `${HEAD_PREFIX}${version}`, cid: head.cid.bytes, size: head.bytes.length }
  ]
  const bytes = encodeDirectory(links)
  const block = { cid: cidOf(bytes, { codec: 'dag-pb' }), bytes }
  const dagSize = set.dagSize + head.bytes.length + bytes.length
  return { block, root: { cid: block.cid, size: set.size + head.bytes.length, dagSize } }
}

export interface EncryptedRoot {
  head: CID
  set: CID
  version: Version
}

/** Returns undefined if the block is not the root of an encrypted tree. @throws CairnError NEWER_VERSION */
export function encryptedRoot(cid: CID, bytes: Uint8Array): EncryptedRoot | undefined {
  if (cid.code !== CODECS['dag-pb'] || bytes.length > ENCRYPTED_ROOT_BYTES_MAX) return undefined
  const node = readNode(cid, bytes)
  if (node.type !== 'directory' || node.links.length !== 2) return undefined
  const [set, head] = node.links
  if (set?.name !== SET_NAME || head === undefined || !/^cairn-encrypted-\d+$/.test(head.name))
    return undefined
  const version = VERSIONS.find((known) => head.name === `${HEAD_PREFIX}${known}`)
  if (version !== undefined) return { head: cidOfLink(head), set: cidOfLink(set), version }
  throw new CairnError('NEWER_VERSION', `${cid} was encrypted by a later version of Cairn`, {
    hint: 'update Cairn on this machine'
  })
}
