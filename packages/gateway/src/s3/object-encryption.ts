/**
 * An object that is encrypted with a data key of its own. Its attributes hold that key wrapped, and its
 * checksums encrypted. Its ETag is random or keyed, so nothing that is stored reveals the plaintext.
 */
import { createHmac, randomBytes } from 'node:crypto'
import { keyFor, unwrapSecret, WRAPPED_KEY_HEADER, wrapSecret } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { Files, ObjectAttributes } from '@cairn/node'

/** The stored header with the checksum headers, as encrypted JSON. */
const CHECKSUMS_HEADER = 'x-cairn-encrypted-checksums'
/** The headers whose values are digests of the content. */
const DIGEST = /^x-amz-(checksum-(?!algorithm$|type$)|mp-sums$)/
const FORMAT = '1'

/** Whose key wraps the data key: the client's (SSE-C), or that of the network's owner (SSE-S3). */
export type KeySource = 'customer' | 'owner'
type WithHeaders = Pick<ObjectAttributes, 'headers'>

export interface Envelope {
  readonly dataKey: Uint8Array
  /** The value of `WRAPPED_KEY_HEADER`: the format, the key source and the wrapped data key. */
  readonly header: string
}

/** @throws CairnError WRONG_SECRET without any key */
export async function createEnvelope(files: Files, customerKey: Uint8Array | undefined): Promise<Envelope> {
  const { key, wrapped } = await dataKeysOf(files).create(customerKey)
  const source: KeySource = customerKey === undefined ? 'owner' : 'customer'
  return { dataKey: key, header: `${FORMAT} ${source} ${wrapped}` }
}

/** Undefined for an object without a key of its own. @throws CairnError WRONG_VERSION */
export function keySourceOf({ headers }: WithHeaders): KeySource | undefined {
  const header = headers?.[WRAPPED_KEY_HEADER]
  if (header === undefined) return undefined
  const [format, source] = header.split(' ')
  if (format === FORMAT && (source === 'customer' || source === 'owner')) return source
  throw new CairnError('WRONG_VERSION', 'the object was encrypted by a later version of Cairn', {
    hint: 'upgrade this node'
  })
}

/** Undefined if the key is not the object's. */
export async function openEnvelope(
  files: Files,
  { headers }: WithHeaders,
  customerKey: Uint8Array | undefined
): Promise<Envelope | undefined> {
  const header = headers?.[WRAPPED_KEY_HEADER] ?? ''
  const dataKey = await dataKeysOf(files).unwrap(header.split(' ')[2] ?? '', customerKey)
  return dataKey && { dataKey, header }
}

function dataKeysOf({ dataKeys }: Files): NonNullable<Files['dataKeys']> {
  if (dataKeys !== undefined) return dataKeys
  throw new CairnError('BAD_REQUEST', "this server's storage cannot encrypt single objects", {
    hint: 'send the request without encryption headers'
  })
}

/** The suffix tells clients that this ETag is no MD5, as that of a multipart upload does. */
export const randomEtag = (parts = 1): string => `${randomBytes(16).toString('hex')}-${parts}`

/** Deterministic, because a part's first attempt may commit after the retry whose ETag the client has. */
export function partEtag({ dataKey }: Envelope, md5: Uint8Array): string {
  return createHmac('sha256', keyFor(dataKey, 'part etags')).update(md5).digest('hex').slice(0, 32)
}

const checksumKey = ({ dataKey }: Envelope): string =>
  Buffer.from(keyFor(dataKey, 'object checksums')).toString('base64url')

/** The attributes to store. Without an envelope they are returned unchanged. */
export async function encryptAttributes<T extends WithHeaders>(
  attributes: T,
  envelope: Envelope | undefined
): Promise<T> {
  if (envelope === undefined) return attributes
  const all = Object.entries(attributes.headers ?? {})
  const headers = Object.fromEntries(all.filter(([name]) => !DIGEST.test(name)))
  const digests = all.filter(([name]) => DIGEST.test(name))
  if (digests.length > 0) {
    const json = Buffer.from(JSON.stringify(Object.fromEntries(digests)))
    headers[CHECKSUMS_HEADER] = await wrapSecret(json, checksumKey(envelope))
  }
  return { ...attributes, headers: { ...headers, [WRAPPED_KEY_HEADER]: envelope.header } }
}

/** The inverse of `encryptAttributes`. @throws CairnError BAD_DAG */
export async function decryptAttributes<T extends WithHeaders>(
  stored: T,
  envelope: Envelope | undefined
): Promise<T> {
  if (envelope === undefined) return stored
  const { [WRAPPED_KEY_HEADER]: _, [CHECKSUMS_HEADER]: encrypted, ...headers } = stored.headers ?? {}
  if (encrypted === undefined) return { ...stored, headers }
  const json = await unwrapSecret(encrypted, checksumKey(envelope))
  if (json === undefined) throw new CairnError('BAD_DAG', "the object's checksums cannot be decrypted")
  return { ...stored, headers: { ...headers, ...JSON.parse(Buffer.from(json).toString()) } }
}
