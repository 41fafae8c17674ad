/** A bucket's website setting: its XML, and its validation. */
import type { WebsiteSetting } from '@cairn/blocks'
import { omitUndefined } from '@cairn/core'
import { KEY_BYTES_MAX } from './address.ts'
import { S3Error } from './errors.ts'
import { element, type Xml, type XmlElement } from './xml.ts'
import { fieldsOf, rootFields } from './xml-fields.ts'

export const REDIRECTS = ['RedirectAllRequestsTo', 'RoutingRules'] as const
export const NO_REDIRECTS = 'Cairn has no redirect rules. Let a reverse proxy redirect.'

/** @throws S3Error MalformedXML, InvalidArgument, NotImplemented */
export function readWebsite(root: XmlElement): WebsiteSetting {
  const fields = rootFields(root, 'WebsiteConfiguration', ['IndexDocument', 'ErrorDocument', ...REDIRECTS])
  if (REDIRECTS.some((name) => fields.one(name)?.children.length))
    throw new S3Error('NotImplemented', NO_REDIRECTS)
  const [index, error] = [fields.one('IndexDocument'), fields.one('ErrorDocument')]
  const indexDocument = index && fieldsOf(index, ['Suffix']).text('Suffix')
  if (indexDocument === undefined) throw new S3Error('InvalidArgument', 'A website needs an IndexDocument.')
  return { indexDocument, ...omitUndefined({ errorDocument: error && fieldsOf(error, ['Key']).text('Key') }) }
}

export function writeWebsite({ indexDocument, errorDocument }: WebsiteSetting): Xml[] {
  return [
    element('IndexDocument', element('Suffix', indexDocument)),
    ...(errorDocument === undefined ? [] : [element('ErrorDocument', element('Key', errorDocument))])
  ]
}

/** @throws S3Error InvalidArgument */
export function checkWebsite({ indexDocument, errorDocument }: WebsiteSetting): void {
  // U+0000 begins the internal keys.
  const isKey = (key: string) => /^[^\0]+$/.test(key) && Buffer.byteLength(key) <= KEY_BYTES_MAX
  if (!isKey(indexDocument) || indexDocument.includes('/'))
    throw new S3Error('InvalidArgument', 'The index document must be a name without a slash: index.html.')
  if (errorDocument !== undefined && !isKey(errorDocument))
    throw new S3Error('InvalidArgument', 'The error document must be the key of an object: 404.html.')
}
