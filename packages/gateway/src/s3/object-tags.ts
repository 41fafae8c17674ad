/** Tags of objects: the header of a write, and the three tagging operations. */
import { S3Error } from './errors.ts'
import { headerOf, type S3Request, sendEmpty, sendXml } from './request.ts'
import { readSettingBody } from './setting-operations.ts'
import { checkTags, readTags, type Tags, writeTags } from './tags.ts'
import { amendObject, requestedObject } from './versions.ts'
import { readXml } from './xml.ts'

/** S3's own limit. */
export const OBJECT_TAGS_MAX = 10

/** The tags in `x-amz-tagging`, which has the form of a URL's query. @throws S3Error InvalidTag */
export function taggingOf(request: S3Request): { tags?: Tags } {
  const text = Buffer.from(headerOf(request, 'x-amz-tagging') ?? '', 'latin1').toString()
  return text === '' ? {} : { tags: checkTags([...new URLSearchParams(`&${text}`)], OBJECT_TAGS_MAX) }
}

/** Whether a copy replaces the source's metadata or tags. @throws S3Error InvalidArgument */
export function isReplaced(request: S3Request, what: 'metadata' | 'tagging'): boolean {
  const header = `x-amz-${what}-directive`
  const text = headerOf(request, header) ?? 'COPY'
  if (text === 'COPY' || text === 'REPLACE') return text === 'REPLACE'
  throw new S3Error('InvalidArgument', `${header} must be COPY or REPLACE.`)
}

export async function getObjectTagging(request: S3Request): Promise<void> {
  sendXml(request, 'Tagging', writeTags((await requestedObject(request)).tags ?? {}))
}

export async function putObjectTagging(request: S3Request): Promise<void> {
  await amendObject(request, { tags: readTags(readXml(await readSettingBody(request)), OBJECT_TAGS_MAX) })
  sendEmpty(request, 200)
}

export async function deleteObjectTagging(request: S3Request): Promise<void> {
  await amendObject(request, { tags: {} })
  sendEmpty(request, 204)
}
