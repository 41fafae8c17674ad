/**
 * Share link creation: gives an encrypted file or folder a new root that a separate key opens. The existing
 * blocks are reused, and pinned until the link expires.
 */
import {
  CODECS,
  createSealer,
  encryptedRoot,
  folderOf,
  type LinkTerms,
  linkRootBlock,
  readNode,
  type TreeEntry,
  treeBlocks,
  type UnixfsNode,
  type WalkEntry
} from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { walkFrom } from '../download/get.ts'
import { reuseStoredChildren } from '../encryption/encrypt-upload.ts'
import { type EncryptContext, reuseSubtree } from '../encryption/subtree.ts'
import type { UploadBlock, UploadBlocks } from '../nodes/upload-blocks.ts'
import type { PutDependencies } from './importer.ts'
import { pinLink } from './link-pin.ts'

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
  { lifetimeMs, name = 'link', signal }: ShareOptions
): Promise<Shared> {
  const { reader, encryption } = deps
  const [owner] = encryption.secrets
  const cid = await reader.plaintextCid(target, signal)
  if (owner === undefined || cid === undefined) {
    throw new CairnError('BAD_REQUEST', 'this is not encrypted: anyone with its CID can read it', {
      hint: 'for a link without a key: cairn share NAME'
    })
  }
  const secret = crypto.getRandomValues(new Uint8Array(owner.length))
  const { cid: root, untilMs } = await pinLink(deps, { name, hide: true, lifetimeMs, signal }, (terms) => {
    const sealer = createSealer(owner, { headSecret: secret, endsMs: terms.untilMs })
    return withTerms(sharedBlocks({ reader, sealer, signal }, cid), terms)
  })
  return { cid: root, secret, endsMs: untilMs }
}

/** Replaces the root of an encrypted tree, which is its last block, by that of a link. */
async function* withTerms(blocks: UploadBlocks, terms: LinkTerms): UploadBlocks {
  let root: UploadBlock | undefined
  for (let next = await blocks.next(); ; next = await blocks.next()) {
    if (next.done) return { ...next.value, cid: (root as UploadBlock).cid }
    const { cid, bytes } = next.value
    if (encryptedRoot(cid, bytes) !== undefined)
      root = linkRootBlock((readNode(cid, bytes) as UnixfsNode & { type: 'directory' }).links, terms)
    yield root ?? next.value
  }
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
