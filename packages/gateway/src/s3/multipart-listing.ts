/** ListMultipartUploads and ListParts. */
import { escapeBucketName, queryValue } from './address.ts'
import { bucketExists } from './buckets.ts'
import { ALGORITHMS, checksumHeader } from './checksums.ts'
import { optionalEnvelopeOf } from './encryption.ts'
import { keyWriter, owner, PAGE_MAX } from './listing.ts'
import {
  findUpload,
  partsOf,
  type Upload,
  type UploadedPart,
  uploadKey,
  uploadsOf
} from './multipart-state.ts'
import { decryptAttributes } from './object-encryption.ts'
import { numberOf, type S3Request, sendXml } from './request.ts'
import { element, type Xml } from './xml.ts'

type Entry = { upload: Upload } | { prefix: string }

export async function listMultipartUploads(request: S3Request): Promise<void> {
  const { bucket } = request
  await bucketExists(request)
  const limit = numberOf(request, 'max-uploads', PAGE_MAX, PAGE_MAX)
  const { write, encodingElement } = keyWriter(request)
  const { entries, more } = await entriesOf(request, limit)
  const last = entries.at(-1)
  const next = last === undefined || !more ? undefined : last
  const delimiter = queryValue(request, 'delimiter')
  sendXml(request, 'ListMultipartUploadsResult', [
    element('Bucket', escapeBucketName(bucket)),
    element('KeyMarker', write(queryValue(request, 'key-marker') ?? '')),
    element('UploadIdMarker', queryValue(request, 'upload-id-marker') ?? ''),
    ...(next === undefined
      ? []
      : [
          element('NextKeyMarker', write('upload' in next ? next.upload.key : next.prefix)),
          element('NextUploadIdMarker', 'upload' in next ? next.upload.id : '')
        ]),
    element('Prefix', write(queryValue(request, 'prefix') ?? '')),
    delimiter ? element('Delimiter', write(delimiter)) : undefined,
    element('MaxUploads', limit),
    encodingElement,
    element('IsTruncated', more),
    ...entries.map((entry) => renderEntry(entry, write))
  ])
}

function renderEntry(entry: Entry, write: (key: string) => string): Xml {
  if ('prefix' in entry) return element('CommonPrefixes', element('Prefix', write(entry.prefix)))
  const { key, id, initiatedMs } = entry.upload
  return element(
    'Upload',
    element('Key', write(key)),
    element('UploadId', id),
    owner('Initiator'),
    owner(),
    element('StorageClass', 'STANDARD'),
    element('Initiated', new Date(initiatedMs).toISOString())
  )
}

/** Groups by the delimiter here, because the stored keys end in an upload id that must not be searched. */
async function entriesOf(request: S3Request, limit: number): Promise<{ entries: Entry[]; more: boolean }> {
  const { s3, bucket } = request
  const prefix = queryValue(request, 'prefix') ?? ''
  const delimiter = queryValue(request, 'delimiter')
  const keyMarker = queryValue(request, 'key-marker') ?? ''
  const idMarker = queryValue(request, 'upload-id-marker') ?? ''
  const entries: Entry[] = []
  let group: string | undefined
  // A key marker alone skips all uploads of that key; every id sorts before `g`.
  const after = keyMarker === '' ? undefined : uploadKey(keyMarker, idMarker === '' ? 'g' : idMarker)
  for await (const upload of uploadsOf(s3.buckets, bucket, { prefix, ...(after ? { after } : {}) })) {
    const end = delimiter ? upload.key.indexOf(delimiter, prefix.length) : -1
    const common = end < 0 ? undefined : upload.key.slice(0, end + (delimiter as string).length)
    if (common !== undefined && (common === group || keyMarker.startsWith(common))) continue
    if (entries.length >= limit) return { entries, more: limit > 0 }
    group = common
    entries.push(common === undefined ? { upload } : { prefix: common })
  }
  return { entries, more: false }
}

export async function listParts(request: S3Request): Promise<void> {
  const { s3, bucket, key } = request
  const id = queryValue(request, 'uploadId') ?? ''
  const upload = await findUpload(s3.buckets, bucket, { key, id })
  const envelope = await optionalEnvelopeOf(request, upload)
  const limit = numberOf(request, 'max-parts', PAGE_MAX, PAGE_MAX)
  const after = numberOf(request, 'part-number-marker', 0, 99_999)
  const parts: UploadedPart[] = []
  let more = false
  for await (const part of partsOf(s3.buckets, bucket, id, after)) {
    more = parts.length >= limit
    if (more) break
    parts.push(await decryptAttributes(part, envelope))
  }
  const algorithm = upload.headers?.['x-amz-checksum-algorithm']
  sendXml(request, 'ListPartsResult', [
    element('Bucket', escapeBucketName(bucket)),
    element('Key', key),
    element('UploadId', id),
    owner('Initiator'),
    owner(),
    element('StorageClass', 'STANDARD'),
    element('PartNumberMarker', after),
    ...(more ? [element('NextPartNumberMarker', parts.at(-1)?.number ?? after)] : []),
    element('MaxParts', limit),
    element('IsTruncated', more),
    ...(algorithm === undefined ? [] : [element('ChecksumAlgorithm', algorithm)]),
    ...parts.map(renderPart)
  ])
}

function renderPart({ number, etag, size, modifiedMs, headers }: UploadedPart): Xml {
  const sums = ALGORITHMS.flatMap((each) => {
    const value = headers?.[checksumHeader(each)]
    return value === undefined ? [] : [element(`Checksum${each.toUpperCase()}`, value)]
  })
  return element(
    'Part',
    element('PartNumber', number),
    element('LastModified', new Date(modifiedMs).toISOString()),
    element('ETag', `"${etag}"`),
    element('Size', size),
    ...sums
  )
}
