/**
 * The attributes that change without a new version: tags, ACL, retention and legal hold. They are read from
 * their subresources, because a server omits their headers silently if the key lacks a permission.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Amendment, ObjectAttributes } from '@cairn/blocks'
import { omitUndefined } from '@cairn/core'
import { ACL_HEADER, isPublicObject, PUBLIC_READ } from '../s3/acl-header.ts'
import { S3Error } from '../s3/errors.ts'
import { readMode } from '../s3/object-lock.ts'
import { OBJECT_TAGS_MAX } from '../s3/object-tags.ts'
import { readTags } from '../s3/tags.ts'
import { childText, readXml, type XmlElement } from '../s3/xml.ts'
import { SourceError } from './connection.ts'
import type { Job } from './job.ts'
import type { SourceVersion } from './listing.ts'

/** The source's attributes. One that cannot be read or stored is reported, and absent from the result. */
export async function readAttributes(job: Job, { key, versionId }: SourceVersion): Promise<Amendment> {
  const read = async <T>(subresource: string, absent: T, parse: (root: XmlElement) => T) => {
    try {
      const body = await job.connection.readOptional(subresource, { key, query: { versionId } })
      return body === undefined ? absent : parse(readXml(body))
    } catch (error) {
      const isDenied = error instanceof SourceError && error.status === 403
      if (!isDenied && !(error instanceof S3Error)) throw error
      const finding = isDenied
        ? { message: `${subresource} of objects: the access key may not read it` }
        : { key, ...omitUndefined({ versionId }), message: `${subresource}: ${(error as Error).message}` }
      await job.report({ kind: 'omitted', ...finding })
      return undefined
    }
  }
  const tags = await read('tagging', {}, (root) => readTags(root, OBJECT_TAGS_MAX))
  const isPublic = await read('acl', false, isPublicAcl)
  const acl = isPublic === undefined ? undefined : { [ACL_HEADER]: isPublic ? PUBLIC_READ : '' }
  const lock = job.hasObjectLock && {
    retention: await read('retention', 'none', readRetention),
    legalHold: await read('legal-hold', false, (root) => childText(root, 'Status') === 'ON')
  }
  return omitUndefined({ tags, headers: acl, ...lock })
}

function readRetention(root: XmlElement): NonNullable<Amendment['retention']> {
  const mode = childText(root, 'Mode')
  return mode
    ? { mode: readMode(mode), untilMs: Date.parse(childText(root, 'RetainUntilDate') ?? '') }
    : 'none'
}

const child = (parent: XmlElement, name: string) => parent.children.find((one) => one.name === name) ?? parent

/** Undefined if a server without ACLs has made this one up. */
export const aclOwnerOf = (root: XmlElement): string | undefined =>
  childText(child(root, 'Owner'), 'ID') || undefined

/** @throws S3Error if the ACL has a grant that Cairn cannot store */
export function isPublicAcl(root: XmlElement): boolean {
  const ownerId = aclOwnerOf(root)
  if (ownerId === undefined) return false
  const grants = child(root, 'AccessControlList').children.filter(
    (grant) => childText(child(grant, 'Grantee'), 'ID') !== ownerId
  )
  const isPublicRead = (grant: XmlElement) =>
    childText(grant, 'Permission') === 'READ' &&
    childText(child(grant, 'Grantee'), 'URI')?.endsWith('/AllUsers')
  if (grants.every(isPublicRead)) return grants.length > 0
  throw new S3Error('NotImplemented', 'it has grants other than private and public-read')
}

/** The part of the source's attributes that the object does not have. */
export function differences(
  wanted: Amendment,
  object: Omit<ObjectAttributes, 'etag' | 'modifiedMs'>
): Amendment {
  const actual: Required<Amendment> = {
    tags: object.tags ?? {},
    headers: { [ACL_HEADER]: isPublicObject(object) ? PUBLIC_READ : '' },
    retention: object.retention ?? 'none',
    legalHold: object.legalHold ?? false
  }
  return Object.fromEntries(
    Object.entries(wanted).filter(
      ([name, value]) => !isDeepStrictEqual(value, actual[name as keyof Amendment])
    )
  )
}
