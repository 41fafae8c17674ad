/** The state that the steps of one import share, and the errors after which it goes on. */
import type { ImportFinding, ImportProgress } from '@cairn/blocks'
import { CairnError, type ErrorCode } from '@cairn/core'
import type { Buckets, Files } from '@cairn/node'
import { S3Error } from '../s3/errors.ts'
import { SourceError } from './connection.ts'
import type { Lister } from './listing.ts'

export interface Job extends Lister {
  files: Files
  buckets: Buckets
  sourceBucket: string
  /** The target. */
  bucket: string
  /** The key of the source's objects with SSE-C. */
  customerKey: Uint8Array | undefined
  hasObjectLock: boolean
  verify: boolean
  force: boolean
  signal: AbortSignal
  progress: ImportProgress
  /** A finding without a key is reported only once. */
  report(finding: ImportFinding): Promise<void>
}

/** The target's errors that concern one object or setting. Any other, such as FULL, ends the import. */
const ITEM_CODES: readonly ErrorCode[] = [
  'BAD_NAME',
  'BAD_REQUEST',
  'DATA_LOST',
  'DIGEST_MISMATCH',
  'OBJECT_LOCKED',
  'PRECONDITION_FAILED',
  'TOO_LARGE'
]

/** Describes the failure of one object or setting. @throws the error if it must end the import */
export function findingOf(error: unknown): Pick<ImportFinding, 'kind' | 'message'> {
  if (error instanceof SourceError && error.status === 400 && /encrypt/i.test(error.message))
    return {
      kind: 'omitted',
      message: `${error.message} If it uses SSE-C, give its key with --sse-c-key-file.`
    }
  if (error instanceof SourceError || error instanceof S3Error)
    return { kind: 'omitted', message: error.message }
  if (!CairnError.is(error) || !ITEM_CODES.includes(error.code)) throw error
  const isMismatch = error.code === 'DIGEST_MISMATCH' || error.code === 'DATA_LOST'
  return { kind: isMismatch ? 'mismatch' : 'omitted', message: error.message }
}
