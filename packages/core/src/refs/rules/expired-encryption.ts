/**
 * The encryption of a name that has expired. Its blocks may be collected, so only its last record tells. An
 * expiry is nobody's decision to store plaintext, so the name's next use is at least as encrypted.
 */
import { facetsOf } from './meaning.ts'

interface LastRecord {
  readonly expired?: boolean | undefined
  readonly metadata: Readonly<Record<string, string>>
}

/** `objects` stands for default encryption. Undefined if the name has not expired, or was plain. */
export function expiredEncryption(record: LastRecord | undefined): 'whole' | 'objects' | undefined {
  if (record?.expired !== true) return undefined
  const { createdMs, hasPut, isEncrypted, bucket } = facetsOf(record.metadata)
  const isEncryptedBucket = createdMs !== undefined && !bucket?.isPlain && !hasPut
  if (isEncryptedBucket || isEncrypted) return 'whole'
  return bucket?.defaultEncryption === undefined ? undefined : 'objects'
}
