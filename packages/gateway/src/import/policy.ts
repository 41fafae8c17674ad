/**
 * Translation of the source's bucket policy into one that has the same effect in Cairn. It may allow less,
 * but never more: an Allow that Cairn cannot enforce is left out, and such a Deny costs the whole policy.
 */
import { escapeBucketName } from '../s3/address.ts'
import { S3Error } from '../s3/errors.ts'
import { type PolicyStatement, parseNewPolicy } from '../s3/policy-parser.ts'
import { matchesWildcard } from '../s3/wildcard.ts'
import type { Job } from './job.ts'

type Fields = Record<string, unknown>

const ARN = 'arn:aws:s3:::'

/** Undefined if no statement remains. @throws S3Error MalformedPolicy */
export async function translatePolicy(job: Job, source: string): Promise<string | undefined> {
  const { report, connection } = job
  const bucket = escapeBucketName(job.bucket)
  const text = ['/', '"'].reduce(
    (renamed, end) => renamed.replaceAll(`:::${job.sourceBucket}${end}`, () => `:::${bucket}${end}`),
    source
  )
  const document = documentOf(text, bucket)
  const original = [document.Statement].flat() as Fields[]
  const statements: Fields[] = []
  const notices = new Set<string>()
  for (const [index, fields] of original.entries()) {
    const parsed = parseStatement(fields, bucket)
    if (parsed instanceof S3Error) {
      if (fields?.Effect !== 'Allow') throw parsed
      const why = parsed.message.replace('The policy was not stored. ', '')
      await report({ kind: 'omitted', message: `policy statement ${index + 1}: ${why}` })
    } else if (!connection.isMinio()) {
      statements.push(fields)
      if (!parsed.hasPrincipal(undefined) || 'NotPrincipal' in fields)
        notices.add('it names users, which Cairn takes for the ids of access keys')
    } else if (parsed.hasPrincipal(undefined)) {
      statements.push(asInMinio(fields, parsed, bucket))
      if (parsed.effect === 'deny') notices.add('as in MinIO, a Deny applies only to requests without a key')
    } else notices.add('MinIO ignores statements for named users, so they were left out')
    if (!(parsed instanceof S3Error) && letsAnyoneWrite(parsed))
      notices.add('as at the source, anyone may upload or delete')
  }
  for (const notice of notices) await report({ kind: 'notice', message: `policy: ${notice}` })
  if (statements.length === 0) return undefined
  const isSame = statements.length === original.length && statements.every((one, i) => one === original[i])
  return isSame ? text : JSON.stringify({ ...document, Statement: statements })
}

function documentOf(text: string, bucket: string): Fields {
  try {
    return { ...JSON.parse(text) }
  } catch (error) {
    parseNewPolicy(text, bucket) // its error has the position
    throw error
  }
}

function parseStatement(fields: unknown, bucket: string): PolicyStatement | S3Error {
  try {
    return parseNewPolicy(JSON.stringify({ Statement: [fields] }), bucket)[0] as PolicyStatement
  } catch (error) {
    if (error instanceof S3Error) return error
    throw error
  }
}

function letsAnyoneWrite({ effect, hasPrincipal, permissions }: PolicyStatement): boolean {
  const writes = permissions.has('s3:PutObject') || permissions.has('s3:DeleteObject')
  return effect === 'allow' && hasPrincipal(undefined) && writes
}

/** In MinIO a bucket's policy applies only to requests without a key, and `BUCKET/*` covers the bucket. */
function asInMinio(
  fields: Fields,
  { effect, resources, permissions }: PolicyStatement,
  bucket: string
): Fields {
  const covers = (path: string) => resources.some((pattern) => matchesWildcard(pattern, path))
  const name = 'Resource' in fields ? 'Resource' : 'NotResource'
  const isForBucket = [...permissions].some((permission) => permission.includes('Bucket'))
  const widened =
    isForBucket && covers(`${bucket}/`) && !covers(bucket)
      ? { ...fields, [name]: [fields[name], ARN + bucket].flat() }
      : fields
  if (effect === 'allow') return widened
  const conditions = (fields.Condition ?? {}) as Record<string, Fields>
  // Another spelling than MinIO's, so that it replaces none of the source's conditions.
  const StringEquals = { ...conditions.StringEquals, 'aws:PrincipalType': 'Anonymous' }
  return { ...widened, Condition: { ...conditions, StringEquals } }
}
