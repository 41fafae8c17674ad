/**
 * The encryption of a name that has expired. Its blocks may be collected, so only its last record tells. An
 * expiry is nobody's decision to store plaintext, so the name's next use is at least as encrypted.
 */
import { PLAIN_MARK } from './bucket-guard.ts'
import { BUCKET_CREATED } from './replaced-versions.ts'

/** Metadata key of a visible name whose last put was encrypted. It outlasts an expiry and a rollback. */
export const ENCRYPTED_MARK = 'put.encrypted'
/** Metadata key of a plain bucket with default encryption. */
export const DEFAULT_ENCRYPTION_MARK = 'bucket.sse'

interface LastRecord {
  readonly expired?: boolean | undefined
  readonly metadata: Readonly<Record<string, string>>
}

/** `objects` stands for default encryption. Undefined if the name has not expired, or was plain. */
export function expiredEncryption(record: LastRecord | undefined): 'whole' | 'objects' | undefined {
  if (record?.expired !== true) return undefined
  const { metadata } = record
  const isEncryptedBucket = BUCKET_CREATED in metadata && !(PLAIN_MARK in metadata) && !('put' in metadata)
  if (isEncryptedBucket || ENCRYPTED_MARK in metadata) return 'whole'
  return DEFAULT_ENCRYPTION_MARK in metadata ? 'objects' : undefined
}
