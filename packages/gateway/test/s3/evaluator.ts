/** The evaluator against the rules of 0.5.0, and the policy parser on generated input. */
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { canonicalBucket } from '../../src/s3/address.ts'
import { type AccessRequest, evaluate, type Statement } from '../../src/s3/evaluator.ts'
import { keyStatements } from '../../src/s3/key-statements.ts'
import { parseNewPolicy } from '../../src/s3/new-policy.ts'
import { S3_OPERATIONS } from '../../src/s3/operations.ts'
import { FOR_VERSION, PERMISSIONS, type Permission } from '../../src/s3/permissions.ts'
import { type PolicyOwner, parsePolicy } from '../../src/s3/policy-parser.ts'
import type { Access } from '../../src/s3/signature-v4.ts'
import { matchesWildcard } from '../../src/s3/wildcard.ts'
import { policyOf, refusalOf, SEEDED } from '../support/s3-settings.ts'

const ARN = 'arn:aws:s3:::'
const KEYS = ['logs/a', 'logs', 'l?gs/a', 'lo*', 'mail/a']

function requestOf(permission: Permission, key: string, values: Record<string, string> = {}): AccessRequest {
  return { principal: undefined, permission, bucket: 'photos', key, conditionValue: (name) => values[name] }
}

/** Each operation as it acts on this key or prefix, with and without a version. */
function requestsFor(path: string) {
  return S3_OPERATIONS.flatMap(({ name, action, permission, route, query = [] }) => {
    const key = route.includes('/key') || /^(PostObject|DeleteObjects)$/.test(name) ? path : ''
    const values = action === 'list' ? { 's3:prefix': path } : {}
    return [false, ...(query.includes('versionId') ? [true] : [])].map((hasVersion) => {
      const needed = (hasVersion && FOR_VERSION[permission]) || permission
      return { name, action, hasVersion, request: requestOf(needed, key, values) }
    })
  }).filter(({ name }) => name !== 'ListBuckets')
}

/** The rule for keys in 0.5.0. `authorization.ts` beside this file checks the action of each operation. */
function keyAllowed({ buckets, readOnly, noDelete, prefix }: Access, action: string, path: string): boolean {
  if (buckets?.includes('photos') === false) return false
  if (readOnly && !/^(locate|read-settings|list|read)$/.test(action)) return false
  if (noDelete && /^(modify|delete|write-settings)$/.test(action)) return false
  if (prefix === undefined || /^(locate|read-settings|create-bucket)$/.test(action)) return true
  return action !== 'write-settings' && path.startsWith(prefix)
}

test('every key of 0.5.0 has the same rights in every operation', () => {
  const choices = Object.entries({
    buckets: [undefined, ['photos'], ['other', 'photo']],
    readOnly: [false, true],
    noDelete: [undefined, true],
    prefix: [undefined, 'logs/', 'l?gs/']
  })
  const keys = choices.reduce<object[]>(
    (all, [name, values]) => all.flatMap((key) => values.map((value) => ({ ...key, [name]: value }))),
    [{}]
  ) as Access[]
  for (const path of KEYS) {
    for (const { name, action, request } of requestsFor(path)) {
      const differing = keys.filter(
        (key) => (evaluate(keyStatements(key), request) === 'allow') !== keyAllowed(key, action, path)
      )
      assert.equal(differing, [], `${name} ${path}`)
    }
  }
})

/** The operations that a policy of 0.5.0 could open. */
const OLD_ACTIONS: Record<string, string> = {
  GetBucketLocation: 's3:GetBucketLocation',
  GetObject: 's3:GetObject',
  GetObjectAttributes: 's3:GetObject',
  GetObjectTagging: 's3:GetObjectTagging',
  HeadBucket: 's3:ListBucket',
  HeadObject: 's3:GetObject',
  ListObjects: 's3:ListBucket',
  ListObjectsV2: 's3:ListBucket',
  ListObjectVersions: 's3:ListBucketVersions'
}
const some = <T>(values: T[]) => fc.subarray(values, { minLength: 1 })
const oldStatement = fc.record({
  actions: some([...new Set(Object.values(OLD_ACTIONS)), 's3:GetObjectVersion']),
  resources: some(['photos', 'photos/*', 'photos*', '*', 'photos/logs/*', 'photos/l?gs', 'p*/*/a']),
  operator: fc.constantFrom('StringEquals', 'StringLike'),
  prefixes: fc.option(some(['logs', 'lo*', 'l?gs/*']), { freq: 2 })
})

test('every policy of 0.5.0 opens the same in every operation', () => {
  const property = fc.property(oldStatement, ({ actions, resources, operator, prefixes }) => {
    const Condition = prefixes ? { [operator]: { 's3:prefix': prefixes } } : {}
    const Resource = resources.map((resource) => ARN + resource)
    const statements = parsePolicy(policyOf({ Action: actions, Resource, Condition }), 'bucket')
    const isEqual = (a: string, b: string) => (operator === 'StringLike' ? matchesWildcard(a, b) : a === b)
    for (const path of KEYS) {
      for (const { name, action, hasVersion, request } of requestsFor(path)) {
        const old = OLD_ACTIONS[name]
        const needed = hasVersion ? old === 's3:GetObject' && 's3:GetObjectVersion' : old
        const resource = request.key === '' ? 'photos' : `photos/${path}`
        const wasPublic =
          actions.includes(`${needed}`) &&
          resources.some((pattern) => matchesWildcard(pattern, resource)) &&
          (prefixes?.some((prefix) => action === 'list' && isEqual(prefix, path)) ?? true)
        assert.is(evaluate(statements, request) === 'allow', wasPublic, `${name} ${path}`)
      }
    }
  })
  fc.assert(property, { ...SEEDED, numRuns: 60 })
})

const VALID = {
  Effect: 'Deny',
  Principal: { AWS: ['*'] },
  Action: ['s3:*'],
  Resource: [`${ARN}photos/logs/*`, `${ARN}photos`],
  Condition: { StringLike: { 'aws:Referer': ['https://*'] }, NumericLessThan: { 's3:max-keys': 5 } }
}

/** The paths of all values in a document. */
function pathsIn(json: unknown): string[][] {
  const children = typeof json === 'object' && json !== null ? Object.entries(json) : []
  return [[], ...children.flatMap(([name, child]) => pathsIn(child).map((path) => [name, ...path]))]
}

/** Replaces the value at the path, or with `field` adds one to it. */
function edited(json: unknown, [name, ...rest]: string[], field: string | null, value: unknown): unknown {
  if (name === undefined) return field === null ? value : { ...(json as object), [field]: value }
  const copy = structuredClone(json) as Record<string, unknown>
  return Object.assign(copy, { [name]: edited(copy[name], rest, field, value) })
}

test('any value or field in any place of a policy is refused, or grants nothing new', () => {
  const words = fc.constantFrom(
    'NotAction',
    'Null',
    'BoolIfExists',
    'aws:SourceIp',
    '__proto__',
    'constructor'
  )
  const values = fc.oneof(fc.jsonValue({ maxDepth: 2 }), words, fc.stringMatching(/^[${}*?a:/]{0,6}$/))
  const position = fc.constantFrom(...pathsIn(VALID))
  const outcomes = new Set<string>()
  const property = fc.property(position, fc.option(words, { freq: 2 }), values, (path, field, value) => {
    const policy = JSON.stringify({ Statement: [edited(VALID, path, field, value)] })
    let statements: Statement[] = []
    const code = refusalOf(() => {
      statements = parseNewPolicy(policy, 'photos')
    })
    outcomes.add(code)
    // Only the Effect can turn a Deny into a grant, and no value here is Allow.
    for (const permission of PERMISSIONS) {
      const request = requestOf(permission, 'logs/a', { 'aws:referer': 'https://a', 's3:max-keys': '1' })
      assert.is.not(evaluate(statements, request), 'allow')
    }
    assert.is(
      refusalOf(() => parsePolicy(JSON.stringify(value), 'key')),
      'MalformedPolicy'
    )
  })
  fc.assert(property, { ...SEEDED, numRuns: 1_000 })
  assert.equal([...outcomes].sort(), ['MalformedPolicy', 'none'])
})

const statementOf = (Effect: string, Action: string, resource: string, Condition: object = {}) => ({
  Effect,
  Action: `s3:${Action}`,
  Resource: ARN + resource,
  Condition
})
const documentFor = (owner: PolicyOwner, ...statements: object[]): string =>
  owner === 'bucket' ? policyOf(...statements) : JSON.stringify({ Statement: statements })
const isAccepted = (policy: string, owner: PolicyOwner): boolean =>
  refusalOf(() => parseNewPolicy(policy, owner === 'bucket' ? 'photos' : undefined)) === 'none'

test('a statement that cannot have its effect is refused, but still opens where it is stored', () => {
  const prefix = { StringNotLike: { 's3:prefix': 'a/*' } }
  const tag = { StringEquals: { 's3:ExistingObjectTag/a': 'b' } }
  const unencrypted = { Null: { 's3:x-amz-server-side-encryption': true } }
  const cases: [statement: object, acceptedFor: PolicyOwner[]][] = [
    [statementOf('Deny', 'GetObject', 'photos'), []],
    [statementOf('Deny', 'GetObject', 'photos/'), []],
    [statementOf('Deny', 'ListBucket', 'photos/private/*'), []],
    [statementOf('Deny', 'ListBucket', 'photos/*'), ['key']],
    [statementOf('Allow', 'GetObject', 'photos'), ['key']],
    [statementOf('Deny', 'Get*', 'photos'), ['bucket', 'key']],
    [{ ...statementOf('Deny', '', 'photos/a/*'), Action: ['s3:GetObject', 's3:ListBucket'] }, []],
    [{ Effect: 'Deny', Action: 's3:GetObject', NotResource: `${ARN}photos/*` }, ['key']],
    [{ Effect: 'Deny', NotAction: 's3:List*', Resource: '*', Condition: prefix }, []],
    [statementOf('Deny', 'GetObject', 'photos/*', prefix), []],
    [statementOf('Allow', 'GetObject', 'photos/*', prefix), []],
    [statementOf('Deny', '*', 'photos/a/*', prefix), []],
    [statementOf('Deny', 'ListBucket', 'photos', prefix), ['bucket', 'key']],
    [statementOf('Deny', 'ListBucket', 'photos', tag), []],
    [statementOf('Deny', 'PutObject', 'photos/*', unencrypted), ['bucket', 'key']],
    [statementOf('Deny', 'AbortMultipartUpload', 'photos/*', unencrypted), []],
    [statementOf('Deny', 'DeleteObject', 'photos/*', tag), ['bucket', 'key']],
    [statementOf('Allow', 'DeleteObject', 'photos/*', tag), []],
    [statementOf('Deny', 'GetObject', 'photos/*', { StringEquals: { 's3:x-amz-acl': 'private' } }), []],
    [statementOf('Allow', 'GetObject', 'photos/*', { StringEquals: { 'aws:userid': 'anonymous' } }), ['key']],
    [statementOf('Deny', 'GetObject', 'photos/*', { StringEquals: { 'aws:Referer': '' } }), ['bucket']],
    [statementOf('Allow', 'DeleteObject', 'photos/*', { Null: { 's3:versionid': true } }), ['bucket']],
    [
      statementOf('Deny', 'GetObject', 'photos/*', { StringEqualsIfExists: { 'aws:Referer': '' } }),
      ['bucket', 'key']
    ]
  ]
  for (const [statement, acceptedFor] of cases) {
    for (const owner of ['bucket', 'key'] as const) {
      const policy = documentFor(owner, statement)
      assert.is(isAccepted(policy, owner), acceptedFor.includes(owner), `${owner}: ${policy}`)
      assert.is(parsePolicy(policy, owner).length, 1)
    }
  }
})

test('a variable needs a Version in which it is one', () => {
  const statement = statementOf('Allow', 'GetObject', `photos/\${aws:username}/*`)
  const accepted = (['bucket', 'key'] as const).map((owner) =>
    ['2012-10-17', '2008-10-17', undefined].map((Version) =>
      isAccepted(JSON.stringify({ ...JSON.parse(documentFor(owner, statement)), Version }), owner)
    )
  )
  assert.equal(accepted, [
    [true, false, false],
    [true, false, true]
  ])
})

test('without a key, aws:userid opens nothing that it keeps closed as "anonymous" or as absent', () => {
  const open = statementOf('Allow', 'GetObject', 'photos/*')
  const isOpen = (key: string, ...statements: object[]): boolean =>
    evaluate(parsePolicy(policyOf(...statements), 'bucket'), requestOf('s3:GetObject', key)) === 'allow'
  for (const [operator, value, asAnonymous, asAbsent] of [
    ['StringEquals', 'anonymous', true, false],
    ['StringEqualsIgnoreCase', 'Anonymous', true, false],
    ['StringLike', '*', true, false],
    ['StringNotEquals', 'anonymous', false, true],
    ['StringEqualsIfExists', 'alice', false, true],
    ['Null', 'true', false, true],
    ['StringNotLike', 'a?ice', true, true],
    ['StringEquals', 'alice', false, false]
  ] as const) {
    const Condition = { [operator]: { 'aws:userid': value } }
    assert.is(isOpen('a', { ...open, Condition }), asAnonymous && asAbsent, `Allow ${operator} ${value}`)
    const denial = { ...open, Effect: 'Deny', Condition }
    assert.is(isOpen('a', open, denial), !asAnonymous && !asAbsent, `Deny ${operator} ${value}`)
  }
  const home = statementOf('Allow', 'GetObject', `photos/\${aws:userid}/*`)
  const denied = ['anonymous/a', 'alice/a'].map((key) => isOpen(key, open, { ...home, Effect: 'Deny' }))
  assert.equal([isOpen('anonymous/a', home), ...denied], [false, false, true])
})

test('a tag can protect an object from writes, but opens it only to reads', () => {
  const tagged = { StringEquals: { 's3:ExistingObjectTag/a': 'b' } }
  const verdicts = ['Allow', 'Deny'].map((effect) => {
    const statements = parsePolicy(policyOf(statementOf(effect, '*', 'photos/*', tagged)), 'bucket')
    return (['s3:GetObject', 's3:PutObject', 's3:DeleteObject'] as const).map((permission) =>
      evaluate(statements, { ...requestOf(permission, 'a'), object: { tags: { a: 'b' } } })
    )
  })
  assert.equal(verdicts, [
    ['allow', 'none', 'none'],
    ['deny', 'deny', 'deny']
  ])
})

test('an id with wildcards or another spelling of the bucket reaches nothing else', () => {
  const Statement = { Effect: 'Allow', Action: 's3:*', Resource: `${ARN}photos/\${aws:username}/\${*}` }
  const statements = parsePolicy(JSON.stringify({ Statement }), 'key')
  const verdicts = ['a*/*', 'ab/*', 'a*/b'].map((key) =>
    evaluate(statements, { ...requestOf('s3:GetObject', key), principal: 'a*' })
  )
  assert.equal(verdicts, ['allow', 'none', 'none'])
  assert.equal([' photos ', 'cafe\u0301', 'a/b'].map(canonicalBucket), ['photos', 'caf\u00e9', 'a%2Fb'])
})

test.run()
