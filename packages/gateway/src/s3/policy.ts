/**
 * Bucket policies that let anyone read or list. The parser accepts only what `policyAllows` enforces exactly,
 * so a policy is never stored with a part that would be ignored.
 */
import { S3Error } from './errors.ts'
import { parseJson } from './json.ts'
import { matchesWildcard } from './wildcard.ts'

/** Size limit of a policy, characters. The settings of a bucket share 16,000 bytes. */
export const POLICY_LENGTH_MAX = 12_000
const ARN = 'arn:aws:s3:::'

const ACTIONS = [
  's3:GetBucketLocation',
  's3:GetObject',
  's3:GetObjectTagging',
  's3:GetObjectVersion',
  's3:ListBucket',
  's3:ListBucketVersions'
] as const
const CONDITION_KEYS = ['s3:prefix', 's3:delimiter'] as const

export type PolicyAction = (typeof ACTIONS)[number]
type ConditionKey = (typeof CONDITION_KEYS)[number]

export interface Statement {
  readonly actions: readonly PolicyAction[]
  /** Patterns for `BUCKET` or `BUCKET/KEY`. */
  readonly resources: readonly string[]
  /** All must hold, each for one of its values. */
  readonly conditions: readonly { key: ConditionKey; isPattern: boolean; values: readonly string[] }[]
}

export interface PolicyRequest {
  action: PolicyAction
  /** `BUCKET` or `BUCKET/KEY`. */
  resource: string
  context: Partial<Record<ConditionKey, string | undefined>>
}

export function policyAllows(statements: readonly Statement[], request: PolicyRequest): boolean {
  return statements.some(
    ({ actions, resources, conditions }) =>
      actions.includes(request.action) &&
      resources.some((pattern) => matchesWildcard(pattern, request.resource)) &&
      conditions.every(({ key, isPattern, values }) => {
        const actual = request.context[key]
        if (actual === undefined) return false
        return values.some((value) => (isPattern ? matchesWildcard(value, actual) : value === actual))
      })
  )
}

/** @throws S3Error MalformedPolicy */
export function parsePolicy(text: string): Statement[] {
  if (text.length > POLICY_LENGTH_MAX) refuse(`It has more than ${POLICY_LENGTH_MAX} characters.`)
  const json = parseJson(text, (position) => refuse(`It is not valid JSON at ${position}.`))
  // MinIO exports the Id as ID.
  const { Version, Statement } = objectOf(json, 'The policy', ['Version', 'Id', 'ID', 'Statement'])
  if (Version !== undefined && Version !== '2012-10-17' && Version !== '2008-10-17')
    refuse('Its Version must be 2012-10-17.')
  if (Statement === undefined) refuse('It has no Statement.')
  return [Statement].flat().map(parseStatement)
}

/** Refuses a resource in another bucket, which is a typing or copying mistake. @throws S3Error */
export function checkResources(statements: readonly Statement[], bucket: string): void {
  for (const pattern of statements.flatMap(({ resources }) => resources)) {
    if (!matchesWildcard(pattern.split('/')[0] as string, bucket))
      refuse(`The resource ${quoted(ARN + pattern)} is not in the bucket ${bucket}.`)
  }
}

function parseStatement(json: unknown): Statement {
  const names = ['Sid', 'Effect', 'Principal', 'Action', 'Resource', 'Condition']
  const { Effect, Principal, Action, Resource, Condition = {} } = objectOf(json, 'A statement', names)
  if (Effect !== 'Allow') refuse(`The Effect must be Allow. ${USE_KEYS}`)
  const principals = typeof Principal === 'object' ? objectOf(Principal, 'Principal', ['AWS']).AWS : Principal
  if (!textsOf(principals, 'Principal').every((principal) => principal === '*'))
    refuse(`The Principal must be "*". ${USE_KEYS}`)
  const operators = objectOf(Condition, 'Condition', ['StringEquals', 'StringLike'])
  return {
    actions: textsOf(Action, 'Action').map(parseAction),
    resources: textsOf(Resource, 'Resource').map((arn) =>
      arn.startsWith(ARN) ? arn.slice(ARN.length) : refuse(`A Resource must begin with ${ARN}.`)
    ),
    conditions: Object.entries(operators).flatMap(([operator, keys]) =>
      Object.entries(objectOf(keys, operator, CONDITION_KEYS)).map(([key, values]) => ({
        key: key as ConditionKey,
        isPattern: operator === 'StringLike',
        values: textsOf(values, key)
      }))
    )
  }
}

const USE_KEYS = 'To limit what an application may do, use a restricted key: `cairn s3 keys add --help`.'

function parseAction(text: string): PolicyAction {
  return (
    ACTIONS.find((action) => action.toLowerCase() === text.toLowerCase()) ??
    refuse(
      `It grants ${quoted(text)}, but requests without a key can only read and list: ` +
        `${ACTIONS.join(', ')}. ` +
        'With mc, use `mc anonymous set download`. For uploads, use presigned URLs or forms.'
    )
  )
}

function objectOf(json: unknown, what: string, names: readonly string[]): Record<string, unknown> {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) refuse(`${what} must be an object.`)
  const other = Object.keys(json).find((name) => !names.includes(name))
  if (other !== undefined)
    refuse(`${what} has ${quoted(other)}, but Cairn enforces only ${names.join(', ')}.`)
  return json as Record<string, unknown>
}

/** A string or a list of strings. */
function textsOf(json: unknown, what: string): string[] {
  const texts: unknown[] = [json].flat()
  if (texts.length === 0 || !texts.every((text) => typeof text === 'string'))
    refuse(`${what} must be a string or a list of strings.`)
  if (texts.some((text) => text.includes('${'))) refuse(`${what} has a policy variable, which Cairn lacks.`)
  return texts
}

const quoted = (text: string): string => JSON.stringify(text.slice(0, 200))

function refuse(why: string): never {
  throw new S3Error('MalformedPolicy', `The policy was not stored. ${why}`)
}
