/** DeleteObject and DeleteObjects. Deleting a key that does not exist succeeds. */
import type { StoredObject } from '@cairn/node'
import { plainEtag } from '../http/conditions.ts'
import { KEY_BYTES_MAX } from './address.ts'
import { authorize } from './authorization.ts'
import { openBody, readWhole } from './body.ts'
import { changeOne } from './conditions.ts'
import { S3Error } from './errors.ts'
import { headerOf, type S3Backend, type S3Request, sendEmpty, sendXml } from './request.ts'
import { childText, element, readXml, type Xml, type XmlElement } from './xml.ts'

/** The most keys of one DeleteObjects. S3's own limit. */
const DELETED_MAX = 1_000

/** A key to delete, with its optional preconditions. */
interface Doomed {
  key: string
  etag: string | undefined
  size: string | undefined
  modified: string | undefined
}

export async function deleteObject(asked: S3Request): Promise<void> {
  const { s3, bucket, key } = asked
  const etag = headerOf(asked, 'if-match')
  await remove(s3, bucket, {
    key,
    etag: etag && plainEtag(etag),
    size: headerOf(asked, 'x-amz-if-match-size'),
    modified: headerOf(asked, 'x-amz-if-match-last-modified-time')
  })
  sendEmpty(asked, 204)
}

/** @throws S3Error PreconditionFailed */
async function remove({ buckets }: S3Backend, bucket: string, doomed: Doomed): Promise<void> {
  const { key, etag } = doomed
  if (!isConditional(doomed)) return void (await buckets.change(bucket, [{ key }]))
  const object = await buckets.get(bucket, key)
  if (object === undefined) return
  if (!isMeant(object, doomed))
    throw new S3Error('PreconditionFailed', 'The object does not match the conditions of the delete.', {
      Key: key
    })
  try {
    // Compare-and-swap: deletes only the object that was checked above, not a replacement.
    await changeOne(buckets, bucket, { key, ifMatch: etag === undefined ? object.etag : etag })
  } catch (error) {
    if (!(error instanceof S3Error && error.code === 'NoSuchKey')) throw error // already deleted
  }
}

function isConditional({ etag, size, modified }: Doomed): boolean {
  return etag !== undefined || size !== undefined || modified !== undefined
}

function isMeant(object: StoredObject, { etag, size, modified }: Doomed): boolean {
  const seconds = (ms: number): number => Math.floor(ms / 1_000)
  return (
    (etag === undefined || etag === '*' || etag === object.etag) &&
    (size === undefined || Number(size) === object.size) &&
    (modified === undefined || seconds(Date.parse(modified)) === seconds(object.modifiedMs))
  )
}

/** Unconditional deletes form one batch. A failed condition is reported for its own key only. */
export async function deleteObjects(asked: S3Request): Promise<void> {
  const { s3, bucket, req, res, signed } = asked
  const { doomed, quiet } = readDoomed(readXml(await readWhole(openBody(req, res, signed))))
  for (const { key } of doomed) await authorize(asked, 'delete', { key })
  const plain = doomed.filter((each) => !isConditional(each)).map(({ key }) => ({ key }))
  if (plain.length > 0) await s3.buckets.change(bucket, plain)
  const told: Xml[] = []
  for (const one of doomed) {
    const failure = isConditional(one) ? await tryRemove(asked, one) : undefined
    if (failure !== undefined) told.push(failure)
    else if (!quiet) told.push(element('Deleted', element('Key', one.key)))
  }
  sendXml(asked, 'DeleteResult', told)
}

async function tryRemove({ s3, bucket }: S3Request, doomed: Doomed): Promise<Xml | undefined> {
  try {
    await remove(s3, bucket, doomed)
    return undefined
  } catch (error) {
    if (!(error instanceof S3Error)) throw error
    const about = [element('Code', error.code), element('Message', error.message)]
    return element('Error', element('Key', doomed.key), ...about)
  }
}

/** @throws S3Error MalformedXML, NoSuchVersion */
function readDoomed(root: XmlElement): { doomed: Doomed[]; quiet: boolean } {
  const objects = root.children.filter(({ name }) => name === 'Object')
  if (root.name !== 'Delete' || objects.length === 0 || objects.length > DELETED_MAX)
    throw new S3Error('MalformedXML', `The body must be a Delete with 1 to ${DELETED_MAX} objects.`)
  const doomed = objects.map((object): Doomed => {
    const key = childText(object, 'Key') ?? ''
    if (key === '' || key.includes('\0') || Buffer.byteLength(key) > KEY_BYTES_MAX)
      throw new S3Error('MalformedXML', `A key must have 1 to ${KEY_BYTES_MAX} bytes.`)
    if ((childText(object, 'VersionId') ?? 'null') !== 'null')
      throw new S3Error('NoSuchVersion', 'Objects are not versioned: the only version id is null.')
    const etag = childText(object, 'ETag')
    const [size, modified] = [childText(object, 'Size'), childText(object, 'LastModifiedTime')]
    return { key, etag: etag && plainEtag(etag), size, modified }
  })
  return { doomed, quiet: childText(root, 'Quiet')?.trim() === 'true' }
}
