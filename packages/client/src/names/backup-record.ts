/** The record of a backup in its name's metadata. The format is in docs/internals/on-disk-format.md. */
import { cidOf, HIDDEN_PREFIX, openLabel } from '@cairn/blocks'
import { BACKUP_SETTINGS } from '@cairn/core'
import type { Ref } from './ref-types.ts'

export const BACKUP_RECORD = {
  version: 1,
  /** The most metadata values that a record may take. */
  partsMax: 8,
  /** The ciphertext is bound to no root, because other updates of the name copy it. */
  root: () => cidOf(new Uint8Array(0))
}

/** No fields if there is no record. Undefined if it needs another key or a newer version, or is damaged. */
export async function openBackupRecord<Fields>(
  metadata: Ref['metadata'] | undefined,
  secret: Uint8Array | undefined
): Promise<Partial<Fields> | undefined> {
  const { version, partsMax, root } = BACKUP_RECORD
  let text = Array.from({ length: partsMax }, (_, i) => metadata?.[BACKUP_SETTINGS + i] ?? '').join('')
  if (text === '') return {}
  if (secret !== undefined && text.startsWith(HIDDEN_PREFIX)) text = await openLabel(secret, root(), text)
  try {
    const { v, ...fields } = JSON.parse(text)
    return v === version ? fields : undefined
  } catch {
    return undefined // still encrypted, or overwritten by hand
  }
}
