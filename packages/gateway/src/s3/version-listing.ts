/** ListObjectVersions. */

import {
  findVersion,
  groupVersions,
  impliedRank,
  isVersionId,
  type ObjectVersion,
  rankOf,
  type VersionListOptions,
  viewOfSnapshot
} from '@cairn/blocks'
import { omitUndefined } from '@cairn/core'
import type { OpenBucket } from '@cairn/node'
import { escapeBucketName, queryValue } from './address.ts'
import { S3Error } from './errors.ts'
import { keyWriter, objectElements, owner, PAGE_MAX } from './listing.ts'
import { numberOf, type S3Request, sendXml } from './request.ts'
import { element, maybe, type Xml } from './xml.ts'

type Entry = ObjectVersion | { prefix: string }

export async function listObjectVersions(request: S3Request): Promise<void> {
  const { write, encodingElement } = keyWriter(request)
  const [prefix = '', delimiter = '', keyMarker = '', versionMarker = ''] = [
    'prefix',
    'delimiter',
    'key-marker',
    'version-id-marker'
  ].map((name) => queryValue(request, name))
  const limit = numberOf(request, 'max-keys', PAGE_MAX, PAGE_MAX)
  const snapshot = await request.snapshot()
  const after = await positionOf(snapshot, keyMarker, versionMarker)
  const entries: Entry[] = []
  let last: Entry | undefined
  for await (const entry of groupVersions(snapshot, { prefix, delimiter, ...omitUndefined({ after }) })) {
    request.signal.throwIfAborted()
    if (entries.length === limit) {
      last = entries.at(-1)
      break
    }
    entries.push(entry)
  }
  sendXml(request, 'ListVersionsResult', [
    element('Name', escapeBucketName(request.bucket)),
    element('Prefix', write(prefix)),
    delimiter ? element('Delimiter', write(delimiter)) : undefined,
    element('MaxKeys', limit),
    encodingElement,
    element('IsTruncated', last !== undefined),
    element('KeyMarker', write(keyMarker)),
    element('VersionIdMarker', versionMarker),
    maybe('NextKeyMarker', last && write('key' in last ? last.key : last.prefix)),
    maybe('NextVersionIdMarker', last && ('key' in last ? markerOf(last) : 'null')),
    ...entries.map((entry) => elementOf(entry, write))
  ])
}

/** Clients delete a page before they ask for the next, so the marker must give the position by itself. */
function markerOf(version: ObjectVersion): string {
  const { versionId } = version
  return rankOf(version) === impliedRank(versionId) ? versionId : `${versionId}.${rankOf(version)}`
}

/** @throws S3Error InvalidArgument */
async function positionOf(
  snapshot: OpenBucket,
  key: string,
  marker: string
): Promise<VersionListOptions['after']> {
  if (marker === '') return key === '' ? undefined : { key }
  const [, id = '', rank] = /^(\w+)(?:\.(\d{1,15}))?$/.exec(marker) ?? []
  if (key === '' || !isVersionId(id))
    throw new S3Error('InvalidArgument', 'version-id-marker must be a version id, and needs a key-marker.')
  if (rank !== undefined) return { key, rank: Number(rank) }
  const version = await findVersion(viewOfSnapshot(snapshot), key, id)
  return { key, rank: version === undefined ? impliedRank(id) : rankOf(version) }
}

function elementOf(entry: Entry, write: (key: string) => string): Xml {
  if (!('key' in entry)) return element('CommonPrefixes', element('Prefix', write(entry.prefix)))
  const { key, versionId, isLatest, deleteMarker, modifiedMs } = entry
  const identity = [
    element('Key', write(key)),
    element('VersionId', versionId),
    element('IsLatest', isLatest)
  ]
  if (!deleteMarker) return element('Version', ...identity, ...objectElements(entry), owner())
  const modified = element('LastModified', new Date(modifiedMs).toISOString())
  // Delete markers stay among the versions, as in AWS and MinIO, because their order is the history.
  return { ...element('DeleteMarker', ...identity, modified, owner()), name: 'Version' }
}
