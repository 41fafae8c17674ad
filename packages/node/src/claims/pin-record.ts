/** Encoding of a pin in ref metadata: its upload, size, label and claims. */
import { HIDDEN_PREFIX, parseCid } from '@cairn/blocks'
import {
  fromRefName,
  hasPinMark,
  PIN_CLAIM_KEYS,
  PIN_MARK,
  PUTS_KEY,
  RESTATED_MARK,
  type RefMetadata
} from '@cairn/core'
import type { Pin } from '../api/node.ts'
import type { RefRecordView } from '../api/refs.ts'

/** Metadata key on a root's first pin: there are, or were, other pins. */
export const MORE = 'more'
/** Maximum bytes of a metadata value, and maximum digest records listed in one. */
const VALUE_BYTES_MAX = 512
export const DIGESTS_MAX = 7
const PIN_KEYS: readonly string[] = [
  ...PIN_CLAIM_KEYS,
  ...[PIN_MARK, MORE, PUTS_KEY, RESTATED_MARK, 'upload', 'blocks', 'bytes', 'created', 'title']
]

/** A pin's metadata without the pin keys, for when its content gets a name with claims of its own. */
export function withoutPin(metadata: RefMetadata): RefMetadata {
  return hasPinMark(metadata) ? metadata.filter(({ key }) => !PIN_KEYS.includes(key)) : metadata
}

/** Decodes a ref as a pin. Undefined for other refs, and for a removed pin. */
export function pinOf({ owner, name, root, replicas, lifetimeMs, metadata }: RefRecordView): Pin | undefined {
  if (root === undefined || metadata[PIN_MARK] !== '1' || !isCalledBy(name, `${root.toV1()}`))
    return undefined
  const [latest = ''] = (metadata.digests ?? '').split(' ')
  const pin = {
    owner,
    root,
    upload: metadata.upload ?? '',
    name: metadata.title,
    replicas,
    blocks: Number(metadata.blocks ?? 0),
    bytes: Number(metadata.bytes ?? 0),
    createdMs: Number(metadata.created ?? 0),
    lifetimeMs
  }
  return latest === '' ? pin : { ...pin, digests: parseCid(latest) }
}

/**
 * Whether this is the name of a pin of the CID: the CID alone or, for further pins, the CID and a label's
 * hash.
 */
function isCalledBy(name: string, cid: string): boolean {
  return name === cid || name.startsWith(`${cid}~`)
}

export function metadataOf(pin: Pin, digests: string | undefined): Record<string, string> {
  const { upload, name, blocks, bytes, createdMs } = pin
  return {
    [PIN_MARK]: '1',
    upload,
    blocks: `${blocks}`,
    bytes: `${bytes}`,
    created: `${createdMs}`,
    ...(name === undefined ? {} : { title: short(name) as string }),
    ...(digests === undefined ? {} : { digests })
  }
}

/** The pin's digest records, newest first. */
export function digestsOf({ digests }: Pin, before: RefRecordView | undefined): string | undefined {
  const known = (before?.metadata.digests ?? '')
    .split(' ')
    .filter((cid) => cid !== '' && cid !== `${digests}`)
  const all = [...(digests === undefined ? [] : [`${digests}`]), ...known].slice(0, DIGESTS_MAX)
  while (all.join(' ').length > VALUE_BYTES_MAX) all.pop()
  return all.length === 0 ? undefined : all.join(' ')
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
