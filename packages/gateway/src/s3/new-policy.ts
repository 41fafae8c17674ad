/**
 * The checks of a policy that is about to be stored. They refuse what cannot have the effect that its author
 * means. A stored policy is spared them, because its other statements must stay in force.
 */
import { hasRepeatedField } from './json.ts'
import { isForObjects, type Permission, permissionsMatching } from './permissions.ts'
import { holdsFor, type PolicyCondition } from './policy-conditions.ts'
import { ARN, type PolicyOwner, type PolicyStatement, parsePolicy } from './policy-parser.ts'
import { ANONYMOUS_ID, isBlindToTags, NEVER_ABSENT_IN_MINIO } from './policy-readings.ts'
import { quoted, refusePolicy } from './policy-syntax.ts'
import { matchesWildcard } from './wildcard.ts'

/**
 * @param bucket its owner, with slashes escaped. Undefined for the policy of a key
 * @throws S3Error MalformedPolicy
 */
export function parseNewPolicy(text: string, bucket: string | undefined): PolicyStatement[] {
  const owner = bucket === undefined ? 'key' : 'bucket'
  const statements = parsePolicy(text, owner)
  if (hasRepeatedField(text)) refusePolicy('An object in it has the same field twice. Merge the two.')
  // Without a Version, AWS assumes the older one, and MinIO the newer.
  const { Version = owner === 'key' ? '2012-10-17' : '2008-10-17' } = JSON.parse(text)
  for (const statement of statements) {
    if (bucket !== undefined) checkInBucket(statement, bucket)
    if (Version !== '2012-10-17') checkNoVariables(statement)
    checkActions(statement, owner)
    for (const condition of statement.conditions)
      (owner === 'key' ? checkAbsence : checkAnonymousId)(statement, condition)
  }
  return statements
}

function checkInBucket({ resources }: PolicyStatement, bucket: string): void {
  const other = resources.find((pattern) => !matchesWildcard(pattern.split('/')[0] as string, bucket))
  if (other !== undefined) refusePolicy(`The resource ${quoted(ARN + other)} is not in the bucket ${bucket}.`)
}

function checkNoVariables({ resources, conditions }: PolicyStatement): void {
  const text = [...resources, ...conditions.flatMap(({ values }) => values)].find((one) => one.includes('${'))
  if (text !== undefined) refusePolicy(`${quoted(text)} has a variable, which needs "Version": "2012-10-17".`)
}

/** Each action must apply to some request. Of those that a wildcard or a NotAction covers, one is enough. */
function checkActions(statement: PolicyStatement, owner: PolicyOwner): void {
  const { actions, permissions } = statement
  for (const action of actions.length > 0 ? actions : [undefined]) {
    const covered = action === undefined ? [...permissions] : (permissionsMatching(action) ?? [])
    const misfits = covered.map((permission) => misfitOf(statement, permission, owner))
    if (misfits.length > 0 && !misfits.includes(undefined))
      refusePolicy(`${action === undefined ? 'Its NotAction' : `The action ${quoted(action)}`} ${misfits[0]}`)
  }
}

/** Why the statement does not apply to any request for the permission. Undefined if it may. */
export function misfitOf(
  statement: PolicyStatement,
  permission: Permission,
  owner: PolicyOwner
): string | undefined {
  const isAllow = statement.effect === 'allow'
  // MinIO and IAM accept such an Allow, so the policies in their guides have them. It grants nothing.
  if (!(isAllow && owner === 'key') && !mayHaveResource(statement, permission, owner)) {
    const needed = isForObjects(permission) ? `objects, such as ${ARN}BUCKET/*` : `a bucket, ${ARN}BUCKET`
    return `applies to no resource of its statement. It needs ${needed}.`
  }
  const misfit = statement.conditions.find(
    ({ fits, needs }) => !fits(permission) || (isAllow && needs === 'object' && isBlindToTags(permission))
  )
  return misfit && `has no condition key ${quoted(misfit.key)}. Give it a statement of its own.`
}

function mayHaveResource(
  { resources, isNotResource }: PolicyStatement,
  permission: Permission,
  owner: PolicyOwner
): boolean {
  const has = (form: RegExp): boolean => resources.some((pattern) => form.test(pattern))
  if (isNotResource && owner === 'key') return !resources.includes('*')
  // Each pattern of a bucket's policy begins with a match of that bucket's name.
  if (isNotResource) return !has(isForObjects(permission) ? /^[^/]*\/?\*$/ : /^[^/]*$/)
  if (isForObjects(permission)) return has(/\*|\/./s)
  return has(owner === 'key' ? /^[^/]*(\/\**)?$/ : /^[^/]*$/)
}

/** A key's policy may come from MinIO, so no condition may open more than it does there. */
function checkAbsence({ effect }: PolicyStatement, condition: PolicyCondition): void {
  const { operator, key } = condition
  // A request with a key has a user, and MinIO has no IfExists.
  if (!NEVER_ABSENT_IN_MINIO.test(key) || /user(name|id)$/i.test(key) || operator.endsWith('IfExists')) return
  const [inAws, inMinio] = [holdsFor(condition, undefined), holdsFor(condition, '')]
  if (inAws === inMinio || inAws === (effect === 'deny')) return
  refusePolicy(
    `AWS and MinIO disagree about its ${operator} for a request without ${key}. To match such requests, ` +
      'use StringEqualsIfExists with "", and to match the others, StringLike with "?*".'
  )
}

function checkAnonymousId({ effect }: PolicyStatement, condition: PolicyCondition): void {
  const { key, values } = condition
  if (effect === 'deny' || key.toLowerCase() !== 'aws:userid') return
  const isNamed = values.some((value) => value.toLowerCase() === ANONYMOUS_ID)
  if (!isNamed || !holdsFor(condition, ANONYMOUS_ID) || holdsFor(condition, undefined)) return
  refusePolicy('No aws:userid allows a request without a key. Use "aws:PrincipalType": "Anonymous".')
}
