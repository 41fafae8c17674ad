/**
 * The meaning of a record, from its name and metadata: one type, and the facets that any type can have.
 *
 * An owner can write any key, and a name changes its use: a backup becomes a bucket when an S3 client writes
 * to it. So the facets, which include every guard, are decoded without regard to the type, and no key hides
 * another. The name decides the type before the metadata does, so no key disguises an internal ref.
 */
import type { PeerId } from '../../base/block.ts'
import { BUCKET_CODECS, COMMON_CODECS, type Codecs, INTERNAL_CODECS, PIN_CODECS } from './field-codecs.ts'
import type { BucketFields, CommonFields, PinFields } from './fields.ts'
import { encodeField, type Metadata, metadataEntries, textOf } from './metadata.ts'
import { DIRECTORY_NAME, type InternalRefKind, internalRefKind } from './system-names.ts'

/** A field is undefined if it is absent or malformed. Where that difference matters, a boolean shows it. */
export interface Facets extends Readonly<Partial<CommonFields>> {
  /** Whether or not the user has accepted the damage. */
  readonly isDamaged: boolean
  readonly hasPut: boolean
  /** A backup has updated the name, though perhaps not to its current root. */
  readonly hasBackupReport: boolean
  /** Undefined if the record has no field of a bucket. */
  readonly bucket: BucketFacet | undefined
}

export interface BucketFacet extends Readonly<Partial<BucketFields>> {
  readonly hasLog: boolean
}

export interface PinMeaning extends Readonly<Partial<PinFields>> {
  readonly type: 'pin'
  /** False if a user gave the key another value. The protocol sees a pin then, but listings show a name. */
  readonly isWellFormed: boolean
  readonly isRestated: boolean
}

export type RecordMeaning = Facets &
  (
    | { readonly type: 'name' }
    | PinMeaning
    | { readonly type: 'directory'; readonly isOpening: boolean }
    | { readonly type: 'invite'; readonly invitedNode: PeerId | undefined }
    | { readonly type: Exclude<InternalRefKind, 'invite'> }
  )

export type RecordType = RecordMeaning['type']

export interface NamedMetadata {
  readonly name: string
  readonly metadata: Metadata
}

export function decodeRecord(record: NamedMetadata): RecordMeaning {
  const { metadata } = record
  const type = recordType(record)
  const facets = facetsOf(metadata)
  switch (type) {
    case 'pin':
      return { ...facets, ...pinMeaningOf(metadata) }
    case 'directory':
      return { ...facets, type, isOpening: decodeInternal(metadata).isOpening === true }
    case 'invite':
      return { ...facets, type, invitedNode: decodeInternal(metadata).invitedNode }
    default:
      return { ...facets, type }
  }
}

/** `decodeRecord` for a caller that expects a pin. Undefined for any other type. */
export function decodePin(record: NamedMetadata | undefined): (Facets & PinMeaning) | undefined {
  const meaning = record && decodeRecord(record)
  return meaning?.type === 'pin' ? meaning : undefined
}

/** The type alone. It decodes no field, so it suits a scan of all records. */
export function recordType({ name, metadata }: NamedMetadata): RecordType {
  if (name === DIRECTORY_NAME) return 'directory'
  return internalRefKind(name) ?? (textOf(metadata, 'pin') === undefined ? 'name' : 'pin')
}

/** Each S3 request reads its bucket's record several times. Other records are many, and seldom read. */
const decodedBuckets = new WeakMap<Metadata, Facets>()

/** The facets alone. They need no name, and a ref without a record has none. */
export function facetsOf(metadata: Metadata = []): Facets {
  const known = decodedBuckets.get(metadata)
  if (known !== undefined) return known
  const common = decodeCommon(metadata)
  const bucket = decodeBucket(metadata)
  const facets = {
    isDamaged: 'damage' in common,
    hasPut: 'put' in common,
    hasBackupReport: 'backupReport' in common,
    bucket: Object.keys(bucket).length === 0 ? undefined : { hasLog: 'log' in bucket, ...bucket },
    ...common
  }
  if (facets.bucket !== undefined) decodedBuckets.set(metadata, facets)
  return facets
}

/** Whether a name was created as a bucket, or written to by key. A pin has a time of creation too. */
export function hasBucketHistory({ createdMs, bucket }: Facets): boolean {
  return createdMs !== undefined || bucket?.dedup !== undefined
}

/** For the rules of pins, which also read the parts from which a pin's metadata is assembled. */
export function pinMeaningOf(metadata: Metadata = []): PinMeaning {
  const fields = decodePinFields(metadata)
  const isWellFormed = textOf(metadata, 'pin') === encodeField('pin', true)
  return { type: 'pin', isWellFormed, isRestated: 'restated' in fields, ...fields }
}

/** The result has a property for each field that is present. Of repeated keys, the first counts. */
function decoderOf<Group>(codecs: Codecs<Group>): (metadata: Metadata) => Partial<Group> {
  const names = new Map((Object.keys(codecs) as (keyof Group)[]).map((name) => [codecs[name].key, name]))
  return (metadata) => {
    const fields: Partial<Group> = {}
    for (const { key, value } of Array.isArray(metadata) ? metadata : metadataEntries(metadata)) {
      const name = names.get(key)
      if (name !== undefined && !(name in fields)) fields[name] = codecs[name].decode(value)
    }
    return fields
  }
}

const decodeCommon = decoderOf(COMMON_CODECS)
const decodeBucket = decoderOf(BUCKET_CODECS)
const decodePinFields = decoderOf(PIN_CODECS)
const decodeInternal = decoderOf(INTERNAL_CODECS)
