/** The `digests` metadata of a name: the CIDs of its digest records, newest first. */
import { CairnError, encodeField, facetsOf, isUnreadable } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { DecryptingReader } from '../encryption/decrypting-reader.ts'
import type { Ref, RefSetOptions } from './ref-types.ts'
import { rootsKept } from './retained-blocks.ts'

/** Length limit of a value in a ref's metadata. */
const VALUE_CHARS_MAX = 512

export function digestsAfter(earlier: readonly string[] | undefined, record: CID): string[] {
  const all = [`${record}`, ...(earlier ?? []).filter((cid) => cid !== `${record}`)]
  while (encodeField('digests', all).length > VALUE_CHARS_MAX) all.pop()
  return all
}

/**
 * The records that a name needs after an encrypted put: one for each unencrypted state that it then retains.
 * They list file names in plain text, and an encrypted state has no record that would displace them.
 */
export async function plainDigests(
  reader: Pick<DecryptingReader, 'plaintextCid'>,
  before: Ref,
  { root, keep = before.keep, signal }: Pick<RefSetOptions, 'keep' | 'signal'> & { root: CID }
): Promise<string[] | undefined> {
  const records = facetsOf(before.metadata).digests
  if (records === undefined) return undefined
  const mayBePlain = async (root: CID): Promise<boolean> => {
    try {
      return (await reader.plaintextCid(root, signal)) === undefined
    } catch (error) {
      if (!isUnreadable(error) && !CairnError.is(error, 'WRONG_SECRET')) throw error
      return isUnreadable(error)
    }
  }
  const earlier = rootsKept({ ...before, keep })
    .filter((one) => !one.equals(root))
    .slice(0, keep)
  const plainStates = (await Promise.all(earlier.map(mayBePlain))).filter(Boolean).length
  return records.slice(0, plainStates)
}
