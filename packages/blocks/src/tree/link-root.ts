/**
 * Root of a share link: a plain directory whose UnixFS data, which other readers ignore, states the link's
 * terms. A random nonce makes its CID unguessable, and different for each link.
 */
import { type PeerId, toHex } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { type Block, CODECS, cidOf } from '../dag/cid.ts'
import { decodeNode, eachField, encodeNode, Fields, type Link, utf8 } from '../dag/dag-pb.ts'

const [TYPE_FIELD, DATA_FIELD, DIRECTORY_TYPE] = [1, 2, 1] as const
/** A field that neither UnixFS nor a bucket node uses, and that earlier Cairn versions skip. */
const HEADERS_FIELD = 14
/** The headers of an object that say how to read its bytes. */
export const LINK_HEADERS = ['content-type', 'content-encoding', 'content-language', 'content-disposition']
/** With this, the root of an encrypted link stays within the 256 bytes that readers accept. */
const NONCE_BYTES = 16
const TERMS = /^link\/1 (\d{1,15}) (\w{1,64}) [0-9a-f]+$/

export interface LinkTerms {
  /** The link works while this owner pins its root. */
  owner: PeerId
  /** Its expiry, ms since 1970. */
  untilMs: number
  /** Those of `LINK_HEADERS` that the shared object has. */
  headers?: Readonly<Record<string, string>> | undefined
}

export function linkRootBlock(entries: readonly Link[], { owner, untilMs, headers = {} }: LinkTerms): Block {
  const nonce = toHex(crypto.getRandomValues(new Uint8Array(NONCE_BYTES)))
  const terms = utf8.encode(`link/1 ${untilMs} ${owner} ${nonce}`)
  const fields = new Fields().varint(TYPE_FIELD, DIRECTORY_TYPE).bytes(DATA_FIELD, terms)
  const query = `${new URLSearchParams(headers)}`
  if (query !== '') fields.bytes(HEADERS_FIELD, utf8.encode(query))
  const bytes = encodeNode(entries, fields.end())
  return { cid: cidOf(bytes, { codec: 'dag-pb' }), bytes }
}

/** Undefined for any other block. @throws CairnError BAD_DAG */
export function readLinkRoot(
  cid: CID,
  bytes: Uint8Array
): (LinkTerms & { entries: readonly Link[] }) | undefined {
  if (cid.code !== CODECS['dag-pb']) return undefined
  const { data, links: entries } = decodeNode(bytes)
  const fields = new Map<number, number | Uint8Array>()
  eachField(data, (field, value) => fields.set(field, value))
  const terms = fields.get(DATA_FIELD)
  if (fields.get(TYPE_FIELD) !== DIRECTORY_TYPE || typeof terms !== 'object') return undefined
  const [, untilMs, owner] = TERMS.exec(new TextDecoder().decode(terms)) ?? []
  if (owner === undefined) return undefined
  const query = fields.get(HEADERS_FIELD)
  const pairs = typeof query === 'object' ? [...new URLSearchParams(new TextDecoder().decode(query))] : []
  const headers = Object.fromEntries(pairs.filter(([name]) => LINK_HEADERS.includes(name)))
  return { owner: owner as PeerId, untilMs: Number(untilMs), entries, ...(pairs.length > 0 && { headers }) }
}
