/**
 * Updates of the protocol's fields (`fields.ts`) in the metadata of a record. An update returns new metadata,
 * and leaves the other entries as they are, including those that it cannot decode.
 */
import { FIELD_CODECS } from './field-codecs.ts'
import type { FieldChanges, FieldName, Fields } from './fields.ts'
import type { RefMetadata } from './record.ts'

/** The metadata in the API's view of a record. */
export type MetadataByKey = Readonly<Record<string, string>>
export type Metadata = RefMetadata | MetadataByKey

export function metadataEntries(metadata: MetadataByKey): RefMetadata {
  return Object.entries(metadata).map(([key, value]) => ({ key, value }))
}

/** Only the signer of a record writes this entry (`root-times.ts`). */
export const ROOT_TIMES_KEY = 'root.times'

export function withoutRootTimes(metadata: RefMetadata): RefMetadata {
  return metadata.filter(({ key }) => key !== ROOT_TIMES_KEY)
}

export function metadataByKey(metadata: RefMetadata): Record<string, string> {
  return Object.fromEntries(withoutRootTimes(metadata).map(({ key, value }) => [key, value]))
}

/** For the filter of a listing. */
export function fieldKey(name: FieldName): string {
  return FIELD_CODECS[name].key
}

export function textOf(metadata: Metadata, name: FieldName): string | undefined {
  const wanted = fieldKey(name)
  return Array.isArray(metadata) ? metadata.find(({ key }) => key === wanted)?.value : metadata[wanted]
}

/** Whether each of these fields has the same bytes in both, or is absent from both. */
export function haveSameFields(a: Metadata, b: Metadata, ...names: readonly FieldName[]): boolean {
  return names.every((name) => textOf(a, name) === textOf(b, name))
}

export function encodeField<N extends FieldName>(name: N, value: Fields[N]): string {
  return FIELD_CODECS[name].encode(value)
}

export function fieldNamesIn(changes: FieldChanges): FieldName[] {
  return Object.keys(changes) as FieldName[]
}

/** A field that is present keeps its position. New ones follow in the order of `changes`. */
export function withFields(metadata: MetadataByKey, changes: FieldChanges): Record<string, string> {
  const changed = { ...metadata }
  for (const name of fieldNamesIn(changes)) {
    const value = changes[name]
    if (value === undefined) delete changed[fieldKey(name)]
    else changed[fieldKey(name)] = encodeField(name, value)
  }
  return changed
}

/** Metadata with only these fields. */
export function encodeFields(fields: FieldChanges): Record<string, string> {
  return withFields({}, fields)
}

/** Like `withFields`, but these fields come first, so that the limit on entries never cuts them off. */
export function withLeadingFields(metadata: MetadataByKey, changes: FieldChanges): Record<string, string> {
  return { ...encodeFields(changes), ...withFields(metadata, changes) }
}

/** Whether these changes would leave the metadata as it is. */
export function includesFields(metadata: Metadata, changes: FieldChanges): boolean {
  return haveSameFields(metadata, encodeFields(changes), ...fieldNamesIn(changes))
}

export function isFieldKey(key: string, ...names: readonly FieldName[]): boolean {
  return names.some((name) => fieldKey(name) === key)
}

export function onlyFields(metadata: MetadataByKey, ...names: readonly FieldName[]): Record<string, string> {
  return Object.fromEntries(Object.entries(metadata).filter(([key]) => isFieldKey(key, ...names)))
}

export function withoutFields(
  metadata: MetadataByKey,
  ...names: readonly FieldName[]
): Record<string, string> {
  return Object.fromEntries(Object.entries(metadata).filter(([key]) => !isFieldKey(key, ...names)))
}
