/** Encoding of a pin in ref metadata: its upload, size, label and claims. */
import { HIDDEN_PREFIX, parseCid } from '@cairn/blocks'
import {
  decodePin,
  encodeField,
  encodeFields,
  type FieldName,
  facetsOf,
  fromRefName,
  isFieldKey,
  PIN_CLAIM_FIELDS,
  type RefBody,
  type RefMetadata,
  recordType
} from '@cairn/core'
import type { Pin } from '../api/node.ts'
import type { RefRecordView } from '../api/refs.ts'

/** Maximum bytes of a metadata value, and maximum digest records listed in one. */
const VALUE_BYTES_MAX = 512
export const DIGESTS_MAX = 7
const PIN_FIELDS: readonly FieldName[] = [
  'pin',
  'title',
  'upload',
  'blocks',
  'bytes',
  'createdMs',
  'hasSiblings',
  'puts',
  'restated',
  ...PIN_CLAIM_FIELDS
]

/** A pin's metadata without the pin keys, for when its content gets a name with claims of its own. */
export function withoutPin({ name, metadata }: Pick<RefBody, 'name' | 'metadata'>): RefMetadata {
  return recordType({ name, metadata }) === 'pin'
    ? metadata.filter(({ key }) => !isFieldKey(key, ...PIN_FIELDS))
    : metadata
}

/** Decodes a ref as a pin. Undefined for other refs, and for a removed pin. */
export function pinOf({ owner, name, root, replicas, lifetimeMs, metadata }: RefRecordView): Pin | undefined {
  const meaning = decodePin({ name, metadata })
  if (root === undefined || !meaning?.isWellFormed || !isCalledBy(name, `${root.toV1()}`)) return undefined
  const { upload = '', title, blocks = 0, bytes = 0, createdMs = 0, digests: [latest] = [] } = meaning
  const pin = { owner, root, upload, name: title, replicas, blocks, bytes, createdMs, lifetimeMs }
  return latest === undefined ? pin : { ...pin, digests: parseCid(latest) }
}

/**
 * Whether this is the name of a pin of the CID: the CID alone or, for further pins, the CID and a label's
 * hash.
 */
function isCalledBy(name: string, cid: string): boolean {
  return name === cid || name.startsWith(`${cid}~`)
}

export function metadataOf(pin: Pin, digests: readonly string[] | undefined): Record<string, string> {
  const { upload, name, blocks, bytes, createdMs } = pin
  return encodeFields({ pin: true, upload, blocks, bytes, createdMs, title: short(name), digests })
}

/** The pin's digest records, newest first. */
export function digestsOf({ digests }: Pin, before: RefRecordView | undefined): string[] | undefined {
  const known = (facetsOf(before?.metadata).digests ?? []).filter((cid) => cid !== `${digests}`)
  const all = [...(digests === undefined ? [] : [`${digests}`]), ...known].slice(0, DIGESTS_MAX)
  while (encodeField('digests', all).length > VALUE_BYTES_MAX) all.pop()
  return all.length === 0 ? undefined : all
}

/** The name of a ref as the labels of its backup states have it. An encrypted one stays as it is. */
export function backupTitleOf(name: string): string {
  return name.startsWith(HIDDEN_PREFIX) ? name : fromRefName(name)
}

/** Truncates a label to fit a metadata value. */
export function short(name: string | undefined): string | undefined {
  if (name === undefined || Buffer.byteLength(name) <= VALUE_BYTES_MAX) return name
  const cut = Buffer.from(name)
    .subarray(0, VALUE_BYTES_MAX - 3)
    .toString()
  return `${cut.replace(/\uFFFD+$/, '')}…`
}
