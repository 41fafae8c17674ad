/** ACL operations on buckets and objects. */

import {
  ACL_ALTERNATIVE,
  ACL_HEADER,
  checkAcl,
  PUBLIC_READ,
  PUBLIC_READ_WRITE,
  type PublicAcl,
  publicAclOf
} from './acl-header.ts'
import { OWNER } from './authorization.ts'
import { S3Error } from './errors.ts'
import { owner } from './listing.ts'
import { headerOf, type S3Request, sendEmpty, sendXml } from './request.ts'
import { readSettingBody } from './setting-operations.ts'
import { changeSettings } from './settings-change.ts'
import { settingsOf } from './shared-snapshot.ts'
import { amendObject, requestedObject } from './versions.ts'
import { childText, element, readXml, type Xml, type XmlElement } from './xml.ts'
import { fieldsOf, malformed, rootFields } from './xml-fields.ts'

const ALL_USERS = 'http://acs.amazonaws.com/groups/global/AllUsers'

export async function getBucketAcl(request: S3Request): Promise<void> {
  sendAcl(request, (await settingsOf(request)).acl)
}

export async function putBucketAcl(request: S3Request): Promise<void> {
  const acl = (await requestedAcl(request)) ?? null
  await changeSettings(request.s3.buckets, request.bucket, { acl })
  sendEmpty(request, 200)
}

export async function getObjectAcl(request: S3Request): Promise<void> {
  sendAcl(request, publicAclOf((await requestedObject(request)).headers?.[ACL_HEADER]))
}

export async function putObjectAcl(request: S3Request): Promise<void> {
  const acl = (await requestedAcl(request)) ?? ''
  await amendObject(request, { headers: { [ACL_HEADER]: acl } })
  sendEmpty(request, 200)
}

function sendAcl(request: S3Request, acl: PublicAcl | undefined): void {
  const grant = (type: string, grantee: Xml, permission: string): Xml => {
    const typed = `<Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="${type}">`
    return element(
      'Grant',
      { ...grantee, xml: grantee.xml.replace('<Grantee>', typed) },
      element('Permission', permission)
    )
  }
  const rights = acl === undefined ? [] : acl === PUBLIC_READ ? ['READ'] : ['READ', 'WRITE']
  const anyone = rights.map((right) => grant('Group', element('Grantee', element('URI', ALL_USERS)), right))
  const list = element(
    'AccessControlList',
    ...anyone,
    grant('CanonicalUser', owner('Grantee'), 'FULL_CONTROL')
  )
  sendXml(request, 'AccessControlPolicy', [owner(), list])
}

/** Reads the ACL from the header or from the body. Undefined if it is private. @throws S3Error */
async function requestedAcl(request: S3Request): Promise<PublicAcl | undefined> {
  const body = await readSettingBody(request)
  const header = headerOf(request, ACL_HEADER)
  if (header !== undefined && body.length > 0)
    throw new S3Error('InvalidRequest', 'Give the ACL in the header or in the body, not in both.')
  const acl = header ?? cannedAclOf(readXml(body))
  checkAcl(acl, await settingsOf(request))
  return publicAclOf(acl)
}

/** The canned ACL that has the same grants. */
function cannedAclOf(root: XmlElement): string {
  const policy = rootFields(root, 'AccessControlPolicy', ['Owner', 'AccessControlList'])
  const list = policy.one('AccessControlList') ?? malformed('The policy has no AccessControlList.')
  // A client that migrates from another server repeats the owner's id from there.
  const ownerId = childText(policy.one('Owner') ?? root, 'ID') ?? OWNER
  const grants = fieldsOf(list, ['Grant'])
    .all('Grant')
    .map((grant) => {
      const fields = fieldsOf(grant, ['Grantee', 'Permission'])
      const grantee = fields.one('Grantee') ?? malformed('A Grant has no Grantee.')
      const permission = fields.text('Permission')?.trim()
      if (permission === 'FULL_CONTROL' && childText(grantee, 'ID') === ownerId) return 'owner'
      const isForAnyone = childText(grantee, 'URI')?.trim() === ALL_USERS
      return isForAnyone && (permission === 'READ' || permission === 'WRITE') ? permission : 'other'
    })
  const [reads, writes] = [grants.includes('READ'), grants.includes('WRITE')]
  if (grants.includes('other') || !grants.includes('owner') || (writes && !reads))
    throw new S3Error('NotImplemented', `Cairn does not support these grants. ${ACL_ALTERNATIVE}`)
  return writes ? PUBLIC_READ_WRITE : reads ? PUBLIC_READ : 'private'
}
