/** Transparent decryption: reads plain and encrypted content alike, given a matching key. */
import {
  accessTo,
  CODECS,
  createOpener,
  folderOf,
  isEncrypted,
  type Opener,
  openPart,
  parseCid
} from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { FetchBlock, FetchOptions } from '../download/fetch-blocks.ts'
import { locate } from '../download/get.ts'
import { receiveBuffers } from '../nodes/receive-buffers.ts'
import type { BareRoot, Pin } from '../nodes/types.ts'

export interface DecryptingReader {
  /** Fetches a block, decrypting it if needed. @throws CairnError WRONG_SECRET */
  fetchBlock: FetchBlock
  head: Opener<FetchOptions>['head']
  /** The plaintext CID at a path in an encrypted tree or bucket. Undefined for unencrypted content. */
  plaintextCid(target: CID | string, signal?: AbortSignal): Promise<CID | undefined>
  /**
   * The pins whose digest records are searched: only the embedded record for an encrypted root, otherwise
   * those of all retained content.
   */
  records(
    retained: () => AsyncIterable<Pin>,
    root?: CID,
    options?: FetchOptions
  ): AsyncIterable<Pin | BareRoot>
  /**
   * The stored CID for `CID/path`. An encrypted tree is stored only as a whole.
   * @throws CairnError BAD_REQUEST for a part of one
   */
  stored(target: CID | string, signal?: AbortSignal): Promise<CID>
}

export function createDecryptingReader(
  fetchBlock: FetchBlock,
  secrets: readonly Uint8Array[]
): DecryptingReader {
  const opener = createOpener<FetchOptions>(
    fetchBlock,
    secrets,
    // Browsers always zero new memory, so a buffer pool saves nothing there.
    globalThis.Buffer === undefined ? undefined : receiveBuffers
  )
  return {
    fetchBlock: opener.fetch,
    head: opener.head,
    async plaintextCid(target, signal) {
      const cid = await locate(opener.fetch, target, signal)
      if (isEncrypted(cid)) return cid
      const root = folderOf(cid)?.bucket ?? cid
      if (root.code !== CODECS['dag-pb']) return undefined
      const part = await openPart(secrets, root, await fetchBlock(root, { signal }))
      return part === undefined ? (await opener.head(root, { signal }))?.root.cid : cid
    },
    async *records(retained, root, options) {
      const head = root && (await opener.head(root, options))
      if (root !== undefined && head !== undefined) return yield pinOf(root, head.digests?.cid)
      const decryptsAll = root === undefined && secrets.length > 0
      for await (const pin of retained()) yield decryptsAll ? await withDigests(opener, pin, options) : pin
    },
    async stored(target, signal) {
      if (typeof target !== 'string') return checkStored(parseCid(target))
      return checkStored(await locate(opener.fetch, target, signal))
    }
  }
}

/** Adds the embedded digest record to the pin of an encrypted tree, if it can be decrypted. */
async function withDigests(opener: Opener<FetchOptions>, pin: Pin, options?: FetchOptions): Promise<Pin> {
  if (pin.digests !== undefined) return pin
  try {
    const digests = (await opener.head(pin.root, options))?.digests?.cid
    return digests === undefined ? pin : { ...pin, digests }
  } catch (error) {
    if (CairnError.is(error, 'WRONG_SECRET') || CairnError.is(error, 'NO_PROVIDER')) return pin
    throw error
  }
}

function pinOf(root: CID, digests: CID | undefined): BareRoot {
  const details = { root, upload: '', replicas: 0, lifetimeMs: 0, blocks: 0, bytes: 0, createdMs: 0 }
  return digests === undefined ? details : { ...details, digests }
}

/** Whether nodes store a block under this CID. False for CIDs inside an encrypted tree. */
export function isStored(cid: CID): boolean {
  return accessTo(cid) === undefined
}

function checkStored(cid: CID): CID {
  if (isStored(cid)) return cid
  throw new CairnError('BAD_REQUEST', 'a path inside an encrypted tree is not stored separately', {
    hint: 'give the name or the CID of the whole tree, without a path'
  })
}

/** True for encrypted content, whether or not the client has its key. */
export async function isEncryptedRoot(
  reader: Pick<DecryptingReader, 'plaintextCid'>,
  root: CID,
  signal: AbortSignal | undefined
): Promise<boolean> {
  try {
    return (await reader.plaintextCid(root, signal)) !== undefined
  } catch (error) {
    if (CairnError.is(error, 'WRONG_SECRET')) return true
    throw error
  }
}
