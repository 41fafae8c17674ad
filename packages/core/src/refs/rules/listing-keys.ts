/**
 * Secondary keys of records, by which a listing selects some of them without reading the others. Every node
 * derives the same keys from a record, so they are part of the wire format. A key may select more records
 * than its caller wants, but never fewer.
 */
import { decodePin, recordType } from './meaning.ts'
import { metadataByKey, textOf } from './metadata.ts'
import { groupOfPin } from './pin-claims.ts'
import { HIDDEN_PREFIX, normalTitle, type PinQuery, QUERY_TITLES_MAX, versionedName } from './pin-query.ts'
import type { RefRecord } from './record.ts'

/** Longer keys are cut. A character has up to four bytes. */
const KEY_CHARS_MAX = 150
export const LISTING_KEY_BYTES_MAX = 4 * KEY_CHARS_MAX
/** Keys of one listing: those of its titles, and that of the encrypted ones. */
export const LISTING_KEYS_MAX = QUERY_TITLES_MAX + 1

function keyOf(kind: string, value: string): string {
  const key = `${kind}:${value}`
  return key.length <= KEY_CHARS_MAX ? key : [...key].slice(0, KEY_CHARS_MAX).join('')
}

export const LISTING_KEYS = {
  /** Every current record that is not a pin. */
  names: 'names',
  pins: 'pins',
  removedNames: 'removed-names',
  removedPins: 'removed-pins',
  automaticPins: 'automatic',
  encryptedPins: 'encrypted',
  /** The members of all claim groups. */
  groupedPins: 'grouped',
  damaged: 'damaged',
  /** The refs with this name. A CID selects all its pins, whose names are `CID` and `CID~HASH`. */
  named: (name: string) => keyOf('name', name.split('~')[0] as string),
  titled: (title: string) => keyOf('title', normalTitle(title)),
  versionsOf: (name: string) => keyOf('versions', name),
  membersOf: (group: string) => keyOf('group', group)
} as const

export function listingKeysOf(record: RefRecord): string[] {
  const { name, root, metadata } = record
  if (root === undefined)
    return [recordType(record) === 'pin' ? LISTING_KEYS.removedPins : LISTING_KEYS.removedNames]
  const keys = [LISTING_KEYS.named(name)]
  if (textOf(metadata, 'damage') !== undefined) keys.push(LISTING_KEYS.damaged)
  const pin = decodePin(record)
  if (pin?.isWellFormed !== true) return [...keys, LISTING_KEYS.names]
  keys.push(LISTING_KEYS.pins)
  const group = groupOfPin({ ...record, metadata: metadataByKey(metadata) })
  if (group !== undefined) keys.push(LISTING_KEYS.groupedPins, LISTING_KEYS.membersOf(group))
  const { title } = pin
  if (title === undefined) return keys
  keys.push(LISTING_KEYS.titled(title))
  if (title.startsWith(HIDDEN_PREFIX)) keys.push(LISTING_KEYS.encryptedPins)
  const versioned = versionedName({ name: title, lifetimeMs: record.lifetimeMs })
  if (versioned !== undefined) keys.push(LISTING_KEYS.automaticPins, LISTING_KEYS.versionsOf(versioned))
  return keys
}

/** The keys of the query's narrowest condition. */
export function listingKeysFor({ cid, titles, automatic, versionsOf, withEncrypted }: PinQuery): string[] {
  if (cid !== undefined) return [LISTING_KEYS.named(cid)]
  const encrypted = withEncrypted ? [LISTING_KEYS.encryptedPins] : []
  if (titles !== undefined) return [...titles.map(LISTING_KEYS.titled), ...encrypted]
  if (versionsOf !== undefined) return [LISTING_KEYS.versionsOf(versionsOf), ...encrypted]
  return automatic ? [LISTING_KEYS.automaticPins, ...encrypted] : [LISTING_KEYS.pins]
}
