/** The read of a block that must not wait for any other node. */
import { cidOfKey, keyOf } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Shell } from '../shell/shell.ts'

/** Reads a block from the local disk only. @throws NO_PROVIDER */
export async function getLocal({ store }: Pick<Shell, 'store'>, cid: CID): Promise<Uint8Array> {
  const bytes = await store.get(keyOf(cid))
  if (bytes !== undefined) return bytes
  throw new CairnError('NO_PROVIDER', `${cidOfKey(keyOf(cid), 'raw')} is not on this disk`)
}
