/**
 * Behaviour of the source that no bucket setting shows: CORS for the whole server, and the treatment of
 * leading slashes. Requests that change nothing detect it, and it becomes a setting of the target.
 */
import type { CorsRule } from '@cairn/blocks'
import { CairnError, omitUndefined } from '@cairn/core'
import { CORS_METHODS, HEADER_NAME } from '../s3/cors-rules.ts'
import { changeSettings } from '../s3/settings-change.ts'
import { type Connection, SourceError } from './connection.ts'
import { findingOf, type Job } from './job.ts'
import { listKey, listSource } from './listing.ts'

/** Nobody can own this origin, and nobody lists this header. A source that allows them allows all. */
const ANY_ORIGIN = 'https://cairn-import.invalid'
const ANY_HEADER = 'x-cairn-import'

/** For a source bucket without CORS rules. A rule in the target stays, because it may be narrower. */
export async function importServerCors(job: Job): Promise<void> {
  const { connection, buckets, bucket, report } = job
  const rule = await ruleForAnyOrigin(connection)
  const { cors } = await (await buckets.snapshot(bucket)).settings()
  if (cors !== undefined) {
    if (rule === undefined)
      await report({ kind: 'notice', message: 'cors: set here but not at the source; it stays' })
  } else if (rule !== undefined) {
    await changeSettings(buckets, bucket, { cors: [rule] })
    await report({ kind: 'notice', message: 'cors: the source allows every origin, so this bucket does too' })
  } else if (await connection.isMinio()) {
    const problem = 'cors: MinIO allows only certain origins, and does not show which'
    const remedy = 'If web pages use the bucket, add those of MINIO_API_CORS_ALLOW_ORIGIN with PutBucketCors'
    await report({ kind: 'omitted', message: `${problem}. ${remedy}` })
  }
}

async function ruleForAnyOrigin(connection: Connection): Promise<CorsRule | undefined> {
  const origin = ANY_ORIGIN
  /** The response's headers, if they allow the origin. */
  const ask = async (request: Parameters<Connection['open']>[0]) => {
    const response = await unlessRefused(connection.open(request))
    const allowed = response?.resume().headers['access-control-allow-origin']
    return allowed === '*' || allowed === origin ? response?.headers : undefined
  }
  const preflight = (method: string, more = {}) =>
    ask({ method: 'OPTIONS', headers: { origin, 'access-control-request-method': method, ...more } })
  // A preflight alone proves nothing: a server may accept all, and then refuse the request itself.
  const actual = await ask({ query: { 'max-keys': '1' }, headers: { origin } })
  if (actual === undefined) return undefined
  const methods: string[] = []
  for (const method of CORS_METHODS)
    if (namesIn((await preflight(method))?.['access-control-allow-methods']).some(isOrAny(method)))
      methods.push(method)
  if (methods[0] === undefined) return undefined
  const withHeader = await preflight(methods[0], { 'access-control-request-headers': ANY_HEADER })
  const allowed = namesIn(withHeader?.['access-control-allow-headers'])
  const exposed = namesIn(actual['access-control-expose-headers'])
  return {
    origins: ['*'],
    methods,
    ...omitUndefined({
      allowedHeaders: allowed.some(isOrAny(ANY_HEADER)) ? ['*'] : allowed[0] ? allowed : undefined,
      exposeHeaders: exposed[0] ? exposed : undefined
    })
  }
}

const isOrAny = (wanted: string) => (name: string) =>
  name === '*' || name.toLowerCase() === wanted.toLowerCase()

function namesIn(list = ''): string[] {
  return [...new Set(list.split(',').map((name) => name.trim()))].filter((name) => HEADER_NAME.test(name))
}

export async function importLeadingSlashes(job: Job): Promise<void> {
  const { buckets, bucket, report } = job
  try {
    if ((await (await buckets.snapshot(bucket)).settings()).dropsLeadingSlashes) return
    if (!(await dropsLeadingSlashes(job))) return
    await changeSettings(buckets, bucket, { dropsLeadingSlashes: true })
    await report({
      kind: 'notice',
      message: 'keys: the source drops a leading slash, so this bucket does too'
    })
  } catch (error) {
    await report({ kind: 'omitted', message: `dropping of leading slashes: ${findingOf(error).message}` })
  }
}

/** True if the source is MinIO, or finds an object under `/KEY` that it lists only as `KEY`. */
async function dropsLeadingSlashes(job: Job): Promise<boolean> {
  if (await job.connection.isMinio()) return true
  for await (const { key } of listSource({ ...job, isVersioned: false })) {
    if (key.startsWith('/')) return false
    const found = await unlessRefused(job.connection.open({ method: 'HEAD', key: `/${key}` }))
    if (found?.resume() === undefined) return false
    return (await listKey(job, `/${key}`).next()).done === true
  }
  return false
}

/** A refusal is an answer. A source that keeps failing has given none. */
async function unlessRefused<T>(response: Promise<T>): Promise<T | undefined> {
  try {
    return await response
  } catch (error) {
    if (error instanceof SourceError && !error.isTransient) return undefined
    // The key has worked before. A proxy that merges slashes or drops a header breaks the signature.
    if (CairnError.is(error, 'FORBIDDEN')) return undefined
    throw error
  }
}
