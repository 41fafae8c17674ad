/** Fixtures for tests of bucket settings. */
import { S3 } from '@aws-sdk/client-s3'
import { S3Error } from '../../src/s3/errors.ts'
import type { ServeS3Options } from '../../src/s3/serve.ts'
import { KEY, SECRET, type TestS3, withS3 } from './s3.ts'

export const Bucket = 'photos'
/** Options of the property tests: quick, and the same in every run. */
export const SEEDED = { seed: 38, numRuns: 300 }

export interface TestBucket extends TestS3 {
  owner: S3
  as(accessKeyId: string): S3
  /** An unsigned request to a path below the bucket. */
  anonymous(path: string, init?: RequestInit): Promise<{ status: number; headers: Headers; text: string }>
}

export function withOwner(
  work: (s3: TestBucket) => Promise<void>,
  options: Partial<ServeS3Options> = {}
): () => Promise<void> {
  return () =>
    withS3(async (s3) => {
      const endpoint = s3.serving.url
      const as = (accessKeyId: string): S3 => {
        const credentials = { accessKeyId, secretAccessKey: SECRET }
        return new S3({ endpoint, region: 'cairn', credentials, forcePathStyle: true, maxAttempts: 1 })
      }
      const anonymous: TestBucket['anonymous'] = async (path, init) => {
        const response = await fetch(`${endpoint}/${Bucket}${path}`, { redirect: 'manual', ...init })
        return { status: response.status, headers: response.headers, text: await response.text() }
      }
      await s3.buckets.create(Bucket)
      await work({ ...s3, owner: as(KEY), as, anonymous })
    }, options)
}

/** The code of the S3 error that `parse` throws, or `none`. Any other error is rethrown. */
export function refusalOf(parse: () => unknown): string {
  try {
    parse()
    return 'none'
  } catch (error) {
    if (error instanceof S3Error) return error.code
    throw error
  }
}

export function policyOf(...statements: object[]): string {
  const Statement = statements.map((statement) => ({ Effect: 'Allow', Principal: '*', ...statement }))
  return JSON.stringify({ Version: '2012-10-17', Statement })
}
