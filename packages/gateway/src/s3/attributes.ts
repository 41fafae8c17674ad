/** GetObjectAttributes: the requested attributes of an object, with its parts paginated. */

import type { StoredObject } from '@cairn/node'
import { checksumElement } from './checksums.ts'
import { evaluateConditions } from './conditions.ts'
import { envelopeOf } from './encryption.ts'
import { S3Error } from './errors.ts'
import { PAGE_MAX } from './listing.ts'
import { checksumHeaders } from './metadata.ts'
import { decryptAttributes } from './object-encryption.ts'
import { partChecksumsOf } from './part-checksums.ts'
import { partSizesOf } from './range.ts'
import { headerOf, type S3Request, sendEmpty, sendXml } from './request.ts'
import { requestedObject } from './versions.ts'
import { element, type Xml } from './xml.ts'

const NAMES_HEADER = 'x-amz-object-attributes'

interface Page {
  /** The part number marker. */
  after: number
  limit: number
}

/** The content of each attribute, in S3's order. An object may lack a checksum or parts. */
const ATTRIBUTES: Readonly<Record<string, (object: StoredObject, page: Page) => (Xml | string)[]>> = {
  ETag: ({ etag }) => [etag], // the only place where S3 omits the quotes
  Checksum: (object) => renderSums(checksumHeaders(object)),
  ObjectParts: renderParts,
  StorageClass: () => ['STANDARD'],
  ObjectSize: ({ size }) => [String(size)]
}

export async function getObjectAttributes(request: S3Request): Promise<void> {
  const names = namesOf(request)
  const page = {
    after: numberIn(request, 'x-amz-part-number-marker') ?? 0,
    limit: Math.min(numberIn(request, 'x-amz-max-parts') ?? PAGE_MAX, PAGE_MAX)
  }
  const stored = await requestedObject(request)
  const object = await decryptAttributes(stored, await envelopeOf(request, stored))
  const verdict = evaluateConditions(request, object)
  if (verdict === 'failed')
    throw new S3Error('PreconditionFailed', 'A precondition of the request does not hold.')
  request.res.setHeader('last-modified', new Date(object.modifiedMs).toUTCString())
  if (verdict === 'unchanged') return sendEmpty(request, 304)
  const elements = Object.entries(ATTRIBUTES).flatMap(([name, render]) => {
    const contents = names.includes(name) ? render(object, page) : []
    return contents.length === 0 ? [] : [element(name, ...contents)]
  })
  sendXml(request, 'GetObjectAttributesResponse', elements)
}

/** @throws S3Error InvalidArgument if the list is empty or has an unknown attribute */
function namesOf(request: S3Request): string[] {
  const text = headerOf(request, NAMES_HEADER) ?? ''
  const names = text.split(',').map((name) => name.trim())
  if (names.every((name) => Object.hasOwn(ATTRIBUTES, name))) return names
  const known = Object.keys(ATTRIBUTES).join(', ')
  throw new S3Error('InvalidArgument', `${NAMES_HEADER} must list one or more of ${known}.`, {
    ArgumentName: NAMES_HEADER,
    ArgumentValue: text
  })
}

/** @throws S3Error InvalidArgument */
function numberIn(request: S3Request, header: string): number | undefined {
  const text = headerOf(request, header)
  if (text === undefined || text === '') return undefined
  if (/^\d{1,10}$/.test(text)) return Number(text)
  throw new S3Error('InvalidArgument', `${header} must be a non-negative integer.`, { ArgumentName: header })
}

function renderSums(headers: Readonly<Record<string, string>> = {}): Xml[] {
  return Object.entries(headers).map(([name, value]) => element(checksumElement(name), value))
}

/** Parts are numbered from 1 without gaps, as in a GET by part number. */
function renderParts(object: StoredObject, { after, limit }: Page): Xml[] {
  const parts = partSizesOf(object)
  if (parts === undefined) return []
  const { count, sizes } = parts
  if (sizes === undefined) return [element('PartsCount', count)]
  const sums = partChecksumsOf(object)
  const page = sizes.slice(after, after + limit)
  const last = after + page.length
  return [
    element('PartsCount', count),
    element('PartNumberMarker', after),
    element('NextPartNumberMarker', last),
    element('MaxParts', limit),
    element('IsTruncated', last < count),
    ...page.map((size, i) => {
      const number = after + i + 1
      return element(
        'Part',
        element('PartNumber', number),
        element('Size', size),
        ...renderSums(sums[number - 1])
      )
    })
  ]
}
