/** The tree of a new bucket. One that has expired begins again at least as encrypted as it was. */
import { crc32 } from 'node:zlib'
import {
  applyChanges,
  type Block,
  countersChange,
  EMPTY_FILE,
  emptyBucket,
  emptyEncryptedBucket,
  encodeSettings,
  NO_USAGE,
  SETTINGS_KEY
} from '@cairn/blocks'
import { CairnError, expiredEncryption, type FieldChanges } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { RefRecordView } from '../api/refs.ts'
import type { Shell } from '../shell/shell.ts'

const SSE_S3 = { defaultEncryption: 'AES256' } as const

export interface FirstTree {
  root: CID
  blocks: readonly Block[]
  /** For the ref's metadata. */
  fields?: FieldChanges
}

/** @param former the name's last record @throws CairnError WRONG_SECRET */
export async function firstTree(
  { secrets }: Pick<Shell, 'secrets'>,
  name: string,
  { encrypt, former }: { encrypt: boolean; former: RefRecordView | undefined }
): Promise<FirstTree> {
  const inherited = expiredEncryption(former)
  if (!encrypt && inherited !== 'whole') return await plainTree(name, inherited === 'objects')
  const [secret] = await secrets()
  if (secret !== undefined) return await emptyEncryptedBucket(secret)
  if (inherited !== 'whole') {
    throw new CairnError('WRONG_SECRET', 'this node has no encryption key', {
      hint: 'create one on its machine: cairn key phrase'
    })
  }
  throw new CairnError('WRONG_SECRET', `${name} has expired encrypted, and this node has no encryption key`, {
    hint: 'create it on a node that has the key, or use another name'
  })
}

async function plainTree(name: string, hasDefaultEncryption: boolean): Promise<FirstTree> {
  const block = emptyBucket()
  const changes = [countersChange({ usage: NO_USAGE, salt: crc32(name).toString(16) }, EMPTY_FILE)]
  const fields: FieldChanges = { isPlain: true, ...(hasDefaultEncryption && SSE_S3) }
  if (hasDefaultEncryption) {
    const object = { ...encodeSettings(SSE_S3, Date.now()), cid: EMPTY_FILE, size: 0 }
    changes.unshift({ key: SETTINGS_KEY, object })
  }
  return { ...(await applyChanges(block.cid, changes, async () => block.bytes)), fields }
}
