/** Tag sets of buckets and objects: S3's limits, and their XML. */
import { S3Error } from './errors.ts'
import { element, type Xml, type XmlElement } from './xml.ts'
import { fieldsOf, malformed, rootFields } from './xml-fields.ts'

export type Tags = Readonly<Record<string, string>>

/** S3's own limits. Lengths are in UTF-16 units. */
export const BUCKET_TAGS_MAX = 50
const KEY_LENGTH_MAX = 128
const VALUE_LENGTH_MAX = 256

/** @throws S3Error InvalidTag */
export function checkTags(pairs: readonly (readonly [key: string, value: string])[], max: number): Tags {
  const invalid = (message: string): never => {
    throw new S3Error('InvalidTag', message)
  }
  if (pairs.length > max) invalid(`There are ${pairs.length} tags, and the limit is ${max}.`)
  for (const [key, value] of pairs) {
    if (key === '' || key.length > KEY_LENGTH_MAX)
      invalid(`A tag's key must have 1 to ${KEY_LENGTH_MAX} characters.`)
    if (value.length > VALUE_LENGTH_MAX)
      invalid(`A tag's value can have at most ${VALUE_LENGTH_MAX} characters.`)
  }
  const tags = Object.fromEntries(pairs)
  return Object.keys(tags).length === pairs.length ? tags : invalid('Two tags have the same key.')
}

export function readTag(tag: XmlElement): [key: string, value: string] {
  const fields = fieldsOf(tag, ['Key', 'Value'])
  return [fields.text('Key') ?? malformed('A Tag has no Key.'), fields.text('Value') ?? '']
}

/** Reads a Tagging document. @throws S3Error MalformedXML, InvalidTag */
export function readTags(root: XmlElement, max: number): Tags {
  const set = rootFields(root, 'Tagging', ['TagSet']).one('TagSet') ?? malformed('Tagging has no TagSet.')
  return readTagList(set, max)
}

/** Reads an element whose children are Tags. @throws S3Error MalformedXML, InvalidTag */
export function readTagList(list: XmlElement, max: number): Tags {
  return checkTags(fieldsOf(list, ['Tag']).all('Tag').map(readTag), max)
}

export function tagElements(tags: Tags): Xml[] {
  return Object.entries(tags)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, value]) => element('Tag', element('Key', key), element('Value', value)))
}

/** The contents of a Tagging document. */
export function writeTags(tags: Tags): Xml[] {
  return [element('TagSet', ...tagElements(tags))]
}
