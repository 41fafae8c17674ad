/**
 * Translation of the source's bucket policy into one that has the same effect in Cairn. It may allow less,
 * but never more: an Allow that Cairn cannot enforce is left out, and such a Deny costs the whole policy.
 */
import { escapeBucketName } from '../s3/address.ts'
import { S3Error } from '../s3/errors.ts'
import { parseNewPolicy } from '../s3/new-policy.ts'
import type { PolicyStatement } from '../s3/policy-parser.ts'
import type { Job } from './job.ts'
import { asInMinio, type Fields } from './minio-policy.ts'

/** Undefined if no statement remains. @throws S3Error MalformedPolicy */
export async function translatePolicy(job: Job, source: string): Promise<string | undefined> {
  const { report, connection } = job
  const bucket = escapeBucketName(job.bucket)
  const text = ['/', '"'].reduce(
    (renamed, end) => renamed.replaceAll(`:::${job.sourceBucket}${end}`, () => `:::${bucket}${end}`),
    source
  )
  const document = documentOf(text, bucket)
  const isMinio = await connection.isMinio()
  // MinIO expands variables also without a Version.
  const Version = isMinio ? '2012-10-17' : document.Version
  const original = [document.Statement].flat() as Fields[]
  const hasDeny = original.some((fields) => fields?.Effect === 'Deny')
  const statements: Fields[] = []
  const notices = new Set<string>()
  for (const [index, fields] of original.entries()) {
    const parsed = parseStatement({ Version, Statement: [fields] }, bucket)
    if (parsed instanceof S3Error) {
      if (fields?.Effect !== 'Allow') throw parsed
      const why = parsed.message.replace('The policy was not stored. ', '')
      await report({ kind: 'omitted', message: `policy statement ${index + 1}: ${why}` })
      continue
    }
    const isForUsers = !parsed.hasPrincipal(undefined) || 'NotPrincipal' in fields
    const translated = isMinio ? !isForUsers && asInMinio(fields, parsed, hasDeny) : fields
    if (!translated) {
      notices.add(`statement ${index + 1} has no effect in MinIO, so it was left out`)
      continue
    }
    statements.push(translated)
    if (isForUsers) notices.add('it names users, which Cairn takes for the ids of access keys')
    if (isMinio && parsed.effect === 'deny')
      notices.add('as in MinIO, it applies only to requests without a key')
    if (letsAnyoneWrite(parsed)) notices.add('as at the source, anyone may upload or delete')
  }
  for (const notice of notices) await report({ kind: 'notice', message: `policy: ${notice}` })
  if (statements.length === 0) return undefined
  const isSame = statements.length === original.length && statements.every((one, i) => one === original[i])
  return isSame && Version === document.Version
    ? text
    : JSON.stringify({ ...document, Version, Statement: statements })
}

function documentOf(text: string, bucket: string): Fields {
  try {
    return { ...JSON.parse(text) }
  } catch (error) {
    parseNewPolicy(text, bucket) // its error has the position
    throw error
  }
}

function parseStatement(policy: Fields, bucket: string): PolicyStatement | S3Error {
  try {
    return parseNewPolicy(JSON.stringify(policy), bucket)[0] as PolicyStatement
  } catch (error) {
    if (error instanceof S3Error) return error
    throw error
  }
}

function letsAnyoneWrite({ effect, hasPrincipal, permissions }: PolicyStatement): boolean {
  const writes = permissions.has('s3:PutObject') || permissions.has('s3:DeleteObject')
  return effect === 'allow' && hasPrincipal(undefined) && writes
}
