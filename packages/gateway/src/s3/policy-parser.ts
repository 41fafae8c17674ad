/**
 * Parser of IAM policies, for buckets and for access keys. It accepts only what the evaluator enforces, so a
 * policy is never stored with a part that would be ignored. `new-policy.ts` has further checks.
 *
 * A key's policy means what it means in MinIO, and a bucket's what it means in AWS. So for a key,
 * `BUCKET/*` also covers the bucket itself, GetObjectVersion includes GetObject, and a permission for objects
 * also covers their versions. The last holds in every Deny too, or `?versionId=` would get around it.
 */
import type { AccessRequest, Statement } from './evaluator.ts'
import { parseJson } from './json.ts'
import { KEY_ID } from './key-entries.ts'
import {
  FOR_VERSION,
  PERMISSIONS,
  type Permission,
  permissionsMatching,
  permissionsOf,
  withRelated
} from './permissions.ts'
import { type PolicyCondition, parseConditions } from './policy-conditions.ts'
import { readingsOf } from './policy-readings.ts'
import { objectOf, parseTemplate, quoted, refusePolicy, textsOf } from './policy-syntax.ts'

/** Size limit of a policy, characters. The settings of a bucket share 16,000 bytes. */
const POLICY_LENGTH_MAX = 12_000
export const ARN = 'arn:aws:s3:::'
const USER_ARN = /^arn:aws:iam::[^:]*:user\//
const FIELDS = ['Sid', 'Effect', 'Action', 'NotAction', 'Resource', 'NotResource', 'Condition']
/** A bucket's policy grants these only to the keys that it names. */
const NEVER_PUBLIC = permissionsOf(['create-bucket', 'lock', 'bypass-retention', 'write-settings'])

export type PolicyOwner = 'bucket' | 'key'
type Fields = Record<string, unknown>

export interface PolicyStatement extends Statement {
  /** The patterns for `BUCKET` or `BUCKET/KEY` in its Resource or NotResource. */
  readonly resources: readonly string[]
  readonly isNotResource: boolean
  /** The names and patterns in its Action. Empty if it has NotAction. */
  readonly actions: readonly string[]
  readonly conditions: readonly PolicyCondition[]
}

/** @throws S3Error MalformedPolicy */
export function parsePolicy(text: string, owner: PolicyOwner): PolicyStatement[] {
  if (text.length > POLICY_LENGTH_MAX) refusePolicy(`It has more than ${POLICY_LENGTH_MAX} characters.`)
  const json = parseJson(text, (position) => refusePolicy(`It is not valid JSON at ${position}.`))
  // MinIO exports the Id as ID.
  const { Version, Statement } = objectOf(json, 'The policy', ['Version', 'Id', 'ID', 'Statement'])
  if (Version !== undefined && Version !== '2012-10-17' && Version !== '2008-10-17')
    refusePolicy('Its Version must be 2012-10-17.')
  if (Statement === undefined) refusePolicy('It has no Statement.')
  return [Statement].flat().map((statement) => parseStatement(statement, owner))
}

function parseStatement(json: unknown, owner: PolicyOwner): PolicyStatement {
  const names = owner === 'key' ? FIELDS : [...FIELDS, 'Principal', 'NotPrincipal']
  const fields = objectOf(json, 'A statement', names)
  const { Effect, Condition = {} } = fields
  if (Effect !== 'Allow' && Effect !== 'Deny') refusePolicy('The Effect must be Allow or Deny.')
  const effect = Effect === 'Allow' ? 'allow' : 'deny'
  const hasPrincipal = owner === 'key' ? () => true : parsePrincipal(fields)
  const permissions = parseActions(fields, {
    isOfKey: owner === 'key',
    isForAnyone: owner === 'bucket' && effect === 'allow' && hasPrincipal(undefined)
  })
  // MinIO's admin actions have no resource.
  const isVoid = permissions.size === 0 && owner === 'key'
  const resources = parseResources(isVoid ? { Resource: '*' } : fields, owner)
  const namesUserId = /aws:userid/i.test(JSON.stringify(fields))
  return {
    effect,
    permissions,
    actions: fields.Action === undefined ? [] : textsOf(fields.Action, 'Action'),
    hasPrincipal,
    ...resources,
    conditions: parseConditions(Condition),
    readingsOf: (request) => readingsOf(request, namesUserId)
  }
}

/** The one of `NAME` and `NotNAME` that a statement has. */
function eitherOf(fields: Fields, name: string): { json: unknown; isNegated: boolean } {
  const [plain, negated] = [fields[name], fields[`Not${name}`]]
  if ((plain === undefined) === (negated === undefined))
    refusePolicy(`A statement must have either ${name} or Not${name}.`)
  return plain === undefined ? { json: negated, isNegated: true } : { json: plain, isNegated: false }
}

function parsePrincipal(fields: Fields): Statement['hasPrincipal'] {
  const { json, isNegated } = eitherOf(fields, 'Principal')
  if (isNegated && fields.Effect === 'Allow') refusePolicy('NotPrincipal needs the Effect Deny.')
  const names = textsOf(
    typeof json === 'object' ? objectOf(json, 'Principal', ['AWS']).AWS : json,
    'Principal'
  )
  const ids = new Set(names.map(keyIdOf))
  return (principal) => (ids.has('*') || (principal !== undefined && ids.has(principal))) !== isNegated
}

function keyIdOf(principal: string): string {
  const id = principal.replace(USER_ARN, '')
  if (principal === '*' || (KEY_ID.test(id) && !/^arn:|[*?]|\$\{/.test(id))) return id
  return refusePolicy(
    `It has the principal ${quoted(principal)}, but Cairn has one owner, and no accounts or roles. ` +
      'Name "*" or the id of an access key: `cairn s3 keys`.'
  )
}

function parseActions(
  fields: Fields,
  { isOfKey, isForAnyone }: { isOfKey: boolean; isForAnyone: boolean }
): Set<Permission> {
  const { json, isNegated } = eitherOf(fields, 'Action')
  const named = textsOf(json, 'Action').flatMap((action) => {
    const found = permissionsMatching(action) ?? refusePolicy(`There is no action ${quoted(action)}.`)
    if (isForAnyone && !isNegated && found.length > 0 && found.every((one) => NEVER_PUBLIC.includes(one)))
      refusePolicy(`It grants ${quoted(action)} to anyone. Name an access key as the Principal instead.`)
    return isOfKey && action === 's3:GetObjectVersion' ? [...found, 's3:GetObject' as const] : found
  })
  // What an Allow leaves out, it also leaves out for versions.
  const withVersions = (isNegated ? fields.Effect === 'Allow' : isOfKey || fields.Effect === 'Deny')
    ? withRelated(named, FOR_VERSION)
    : named
  const all = isNegated ? PERMISSIONS.filter((one) => !withVersions.includes(one)) : withVersions
  return new Set(isForAnyone ? all.filter((one) => !NEVER_PUBLIC.includes(one)) : all)
}

function parseResources(
  fields: Fields,
  owner: PolicyOwner
): Pick<PolicyStatement, 'resources' | 'isNotResource' | 'hasResource' | 'mayReach'> {
  const { json, isNegated } = eitherOf(fields, 'Resource')
  const resources = textsOf(json, 'Resource').map((arn) => {
    if (arn === '*') return arn
    return arn.startsWith(ARN) ? arn.slice(ARN.length) : refusePolicy(`A Resource must begin with ${ARN}.`)
  })
  const templates = resources.map((resource) => parseTemplate(resource))
  const isNamed = ({ bucket, key, principal }: AccessRequest): boolean => {
    const path = `${bucket}/${key}`
    if (key !== '') return templates.some((matches) => matches(path, principal))
    return templates.some(
      (matches) => matches(bucket, principal) || (owner === 'key' && matches(path, principal))
    )
  }
  const heads = resources.map((resource) => resource.split(/[*?]|\$\{/)[0] as string)
  const mayBeIn = (folder: string) => heads.some((head) => head.startsWith(folder) || folder.startsWith(head))
  return {
    resources,
    isNotResource: isNegated,
    hasResource: (request) => isNamed(request) !== isNegated,
    mayReach: (bucket) => isNegated || mayBeIn(`${bucket}/`)
  }
}
