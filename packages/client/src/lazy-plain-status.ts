/** Decryption of the names in a status, loaded only if the status has any. */
import { HIDDEN_PREFIX, type Safety } from '@cairn/blocks'
import type { DecryptName } from './names/encrypted-names.ts'

/** Spells out the encrypted names of a status. Most statuses have none, and need no further code. */
export async function inPlainText<T extends Safety>(status: T, decryptName: DecryptName): Promise<T> {
  if (status.nameProblems === undefined && !status.reason.includes(HIDDEN_PREFIX)) return status
  return await (await import('./lazy-calls.ts')).withPlainNames(status, decryptName)
}
