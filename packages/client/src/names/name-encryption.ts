/** Whether a name is encrypted. Later puts then are too, even after its lifetime has ended. */
import { expiredEncryption, facetsOf, METADATA_MAX, withFields, withoutFields } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { currentRef } from './read-before-update.ts'
import type { Ref, Refs } from './ref-types.ts'

interface NameReader {
  refs: Pick<Refs, 'get' | 'owners'>
  isEncrypted(root: CID, options: { signal: AbortSignal | undefined }): Promise<boolean>
}

/**
 * Undefined if the name has nothing to pass on: it is new, was removed, or has expired unencrypted.
 * @throws CairnError NO_PROVIDER, TOO_FEW_REPLICAS if it cannot tell
 */
export async function isNameEncrypted(
  reader: NameReader,
  name: string,
  signal: AbortSignal | undefined
): Promise<boolean | undefined> {
  const ref = await currentRef(reader.refs, name, signal)
  if (ref === undefined) return undefined
  const isFlagged = facetsOf(ref.metadata).isEncrypted === true
  if (ref.root !== undefined) return isFlagged || (await reader.isEncrypted(ref.root, { signal }))
  return ref.expired && (expiredEncryption(ref) ?? ref.hiddenAs) !== undefined ? true : undefined
}

/** The metadata of a put. A hidden name needs no flag. */
export function withEncryptionFlag(
  before: Ref['metadata'],
  { isEncrypted, isVisible }: { isEncrypted: boolean; isVisible: boolean }
): Ref['metadata'] {
  const metadata = withoutFields(before, 'isEncrypted')
  const isNeeded = isEncrypted && isVisible && Object.keys(metadata).length < METADATA_MAX
  return isNeeded ? withFields(metadata, { isEncrypted: true }) : metadata
}
