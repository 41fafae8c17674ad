/**
 * Listings of the source. S3 lists a key's versions newest first, and they must be written oldest first. A
 * long history is therefore split into segments, of which only the boundaries stay in memory.
 */
import { CairnError } from '@cairn/core'
import { childText, readXml, type XmlElement } from '../s3/xml.ts'
import { type Connection, SourceError } from './connection.ts'

/** Entries per page, and per segment of a history. S3's own limit. */
export const PAGE_ENTRIES = 1_000

export interface SourceVersion {
  key: string
  /** Undefined in an unversioned bucket. */
  versionId: string | undefined
  isLatest: boolean
  isDeleteMarker: boolean
  modifiedMs: number
  size: number
  /** Without quotes. */
  etag: string
  storageClass: string
}

export interface Lister {
  connection: Connection
  isVersioned: boolean
  pageEntries: number
}

export interface History {
  newest: SourceVersion
  oldestFirst(): AsyncGenerator<SourceVersion, void>
}

type Query = Record<string, string | undefined>

export const unquoted = (etag = ''): string => etag.replaceAll('"', '')

/** Keys in order, and the versions of each from the newest to the oldest. */
export async function* listSource(lister: Lister, start: Query = {}): AsyncGenerator<SourceVersion, void> {
  const { connection, isVersioned, pageEntries } = lister
  const kind = isVersioned ? { versions: '' } : { 'list-type': '2' }
  for (let position: Query = {}; ;) {
    const query = { ...kind, 'encoding-type': 'url', 'max-keys': `${pageEntries}`, ...start, ...position }
    const page = readXml(await connection.read({ query }))
    const truncated = childText(page, 'IsTruncated')
    if (truncated !== 'true' && truncated !== 'false') throw badListing('it does not say if it is complete')
    const decode = childText(page, 'EncodingType') === 'url' ? decodeKey : (text: string) => text
    for (const entry of page.children)
      if (['Contents', 'Version', 'DeleteMarker'].includes(entry.name)) yield versionOf(entry, decode)
    if (truncated === 'false') return
    const next = nextPosition(page, isVersioned, decode)
    if (!Object.values(next)[0] || JSON.stringify(next) === JSON.stringify(position))
      throw badListing('it does not lead to a next page')
    position = next
  }
}

function nextPosition(page: XmlElement, isVersioned: boolean, decode: (text: string) => string): Query {
  if (!isVersioned) return { 'continuation-token': childText(page, 'NextContinuationToken') }
  return {
    'key-marker': decode(childText(page, 'NextKeyMarker') ?? ''),
    'version-id-marker': childText(page, 'NextVersionIdMarker') || undefined
  }
}

function decodeKey(text: string): string {
  try {
    return decodeURIComponent(text.replaceAll('+', ' '))
  } catch {
    throw badListing(`the key ${text} is not UTF-8`)
  }
}

function versionOf(entry: XmlElement, decode: (text: string) => string): SourceVersion {
  const field = (name: string) => childText(entry, name)
  const isDeleteMarker = entry.name === 'DeleteMarker'
  const key = decode(field('Key') ?? '')
  const modifiedMs = Date.parse(field('LastModified') ?? '')
  const size = isDeleteMarker ? 0 : Number(field('Size'))
  if (key === '' || Number.isNaN(modifiedMs) || !Number.isSafeInteger(size))
    throw badListing(`the entry ${JSON.stringify(key)} lacks its key, time or size`)
  return {
    key,
    isDeleteMarker,
    size,
    modifiedMs: Math.max(0, modifiedMs),
    versionId: entry.name === 'Contents' ? undefined : field('VersionId') || 'null',
    isLatest: field('IsLatest') !== 'false',
    etag: isDeleteMarker ? '' : unquoted(field('ETag')),
    storageClass: field('StorageClass') || 'STANDARD'
  }
}

function badListing(why: string): CairnError {
  return new CairnError('BAD_MESSAGE', `the source's listing is invalid: ${why}`, {
    hint: 'check that the endpoint is that of the S3 API, not of a web console'
  })
}

/** The versions of one key, newest first. @param after a version id, as an exclusive bound */
export async function* listKey(lister: Lister, key: string, after?: string) {
  const start = after === undefined ? {} : { 'key-marker': key, 'version-id-marker': after }
  for await (const version of listSource(lister, { prefix: key, ...start })) {
    if (version.key !== key) return
    yield version
  }
}

export async function* listHistories(lister: Lister): AsyncGenerator<History, void> {
  let current: Segments | undefined
  for await (const version of listSource(lister)) {
    if (current?.newest.key !== version.key) {
      if (current !== undefined) yield historyOf(lister, current)
      current = { newest: version, boundaries: [], oldest: [] }
    }
    if (current.oldest.length === lister.pageEntries) {
      current.boundaries.push(current.oldest.at(-1)?.versionId)
      current.oldest = []
    }
    current.oldest.push(version)
  }
  if (current !== undefined) yield historyOf(lister, current)
}

/** The history of an object without versions. */
export const historyOfOne = (lister: Lister, version: SourceVersion): History =>
  historyOf(lister, { newest: version, boundaries: [], oldest: [version] })

interface Segments {
  newest: SourceVersion
  /** The id of the last version of each segment but the oldest. */
  boundaries: (string | undefined)[]
  oldest: SourceVersion[]
}

function historyOf(lister: Lister, { newest, boundaries, oldest }: Segments): History {
  const listSegment = async (index: number): Promise<SourceVersion[]> => {
    const segment: SourceVersion[] = []
    for await (const version of listKey(lister, newest.key, boundaries[index - 1])) {
      segment.push(version)
      if (version.versionId === boundaries[index]) return segment
      if (segment.length > 2 * lister.pageEntries) break // the newest one may have grown
    }
    throw new SourceError(409, 'Changed', 'its versions changed during the import')
  }
  return {
    newest,
    async *oldestFirst() {
      yield* oldest.toReversed()
      for (let index = boundaries.length - 1; index >= 0; index--) yield* (await listSegment(index)).reverse()
    }
  }
}
