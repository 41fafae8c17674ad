/**
 * Share link creation: gives an encrypted file or folder a new root that a separate key opens. The existing
 * blocks are reused, and pinned until the link expires.
 */
import {
  CODECS,
  createSealer,
  folderOf,
  readNode,
  type TreeEntry,
  treeBlocks,
  type WalkEntry
} from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { walkFrom } from '../download/get.ts'
import { reuseStoredChildren } from '../encryption/encrypt-upload.ts'
import { SHARED_MS } from '../encryption/link.ts'
import { type EncryptContext, reuseSubtree } from '../encryption/subtree.ts'
import type { UploadBlocks, UploadRoot } from '../nodes/upload-blocks.ts'
import type { PutDependencies } from './importer.ts'
import { startPut } from './put.ts'

export interface ShareOptions {
  /** Lifetime of the link, ms. Default: seven days. */
  lifetimeMs?: number
  /** Label of the link's pin. Only its owner can read it. */
  name?: string
  signal?: AbortSignal | undefined
}

export interface Shared {
  /** The link's root, pinned until the link expires. Remove the pin to revoke the link. */
  cid: CID
  /** The link's key. It is never sent to a node. */
  secret: Uint8Array
  endsMs: number
}

/** @throws CairnError BAD_REQUEST for unencrypted content or a lifetime that is not positive */
export async function share(
  deps: PutDependencies,
  target: CID | string,
  { lifetimeMs = SHARED_MS, name = 'link', signal }: ShareOptions
): Promise<Shared> {
  if (!(lifetimeMs > 0)) {
    throw new CairnError('BAD_REQUEST', 'the link would expire before anyone could open it', {
      hint: 'give a longer lifetime, such as --expires 7d'
    })
  }
  const { reader, encryption } = deps
  const [owner] = encryption.secrets
  const cid = await reader.plaintextCid(target, signal)
  if (owner === undefined || cid === undefined) {
    throw new CairnError('BAD_REQUEST', 'this is not encrypted: anyone with its CID can read it', {
      hint: 'any file gateway serves it at /ipfs/CID; for a link with a key, put it with --encrypt'
    })
  }
  const secret = crypto.getRandomValues(new Uint8Array(owner.length))
  const endsMs = Date.now() + lifetimeMs
  const sealer = createSealer(owner, { headSecret: secret, endsMs })
  const blocks = sharedBlocks({ reader, sealer, signal }, cid)
  /** A new pin claims the whole tree, including the existing blocks that are not sent. */
  const retainRoot = async ({ cid }: UploadRoot): Promise<void> => {
    await deps.pins.add(cid, { name, hide: true, lifetimeMs, signal })
  }
  const { cid: root } = await startPut(deps, { blocks, total: undefined }, { signal }, retainRoot)
  return { cid: root, secret, endsMs }
}

async function* sharedBlocks(context: EncryptContext, cid: CID): UploadBlocks {
  if (await isBucket(context, cid)) return yield* bucketBlocks(context, cid)
  const size = yield* reuseSubtree(context, { cid, start: 0, bytes: await sizeOf(context, cid) })
  return yield* context.sealer.end({ cid, size })
}

async function isBucket({ reader, signal }: EncryptContext, cid: CID): Promise<boolean> {
  if (folderOf(cid) !== undefined) return true
  if (cid.code === CODECS.raw) return false
  return readNode(cid, await reader.fetchBlock(cid, { signal })).type === 'bucket'
}

/** Converts a bucket or folder to directories, because the link's key cannot decrypt bucket nodes. */
async function* bucketBlocks(context: EncryptContext, cid: CID): UploadBlocks {
  const { reader, sealer, signal } = context
  const files = new Map<string, CID>()
  const blocks = treeBlocks(entriesOf(walkFrom(reader.fetchBlock, cid, signal), files))
  let next = await blocks.next()
  for (; next.done !== true; next = await blocks.next()) {
    const { cid, bytes } = next.value
    if (cid.code !== CODECS.raw) yield* reuseStoredChildren(bytes, sealer, { reader, signal, files })
    yield* sealer.seal(next.value)
  }
  return yield* sealer.end(next.value)
}

/** @param files receives the files that are reused without reading, by CID */
async function* entriesOf(
  entries: AsyncIterable<WalkEntry>,
  files: Map<string, CID>
): AsyncGenerator<TreeEntry, void> {
  for await (const entry of entries) {
    if (entry.type !== 'file') {
      yield entry
      continue
    }
    const { path, cid, size } = entry
    files.set(`${cid}`, cid)
    yield { type: 'file', path, content: [], known: { cid, size, dagSize: size } }
  }
}

/** The size of a single leaf is known only from its block. */
async function sizeOf({ reader, signal }: EncryptContext, cid: CID): Promise<number> {
  return cid.code === CODECS.raw ? (await reader.fetchBlock(cid, { signal })).length : 0
}
