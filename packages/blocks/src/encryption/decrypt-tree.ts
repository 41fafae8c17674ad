/**
 * Transparent decryption of trees: fetching an encrypted root yields the plain root, and following its links
 * yields plain blocks. A block's *access* is its read capability: the ciphertext's hash and its key.
 */
import { CairnError, createLru } from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { ObjectChange } from '../bucket/change.ts'
import { CODECS, cidOfDigest } from '../dag/cid.ts'
import { badDag, decodeNode } from '../dag/dag-pb.ts'
import { encodeFile } from '../dag/unixfs.ts'
import { HASH_BYTES, inlinedIn, inlinesFile, NO_ACCESS } from './access.ts'
import type { BlockReader, Memory } from './block-reader.ts'
import type { BlockAccess, Head } from './head.ts'
import type { DecryptedNode } from './node.ts'
import { ciphertextIn } from './node-ciphertext.ts'
import { type EncryptedRoot, encryptedRoot } from './root.ts'

/** Size of the root cache. One command fetches the same root several times. */
const ROOTS_MAX = 16

const UNPOOLED: Memory = { take: (length) => new Uint8Array(length), give() {}, has: () => false }

let loaded: typeof import('./decryption.ts') | undefined
/** Remembers the module, because an `import` for each block would cost more than decrypting a small one. */
async function decryption() {
  loaded ??= await import('./decryption.ts')
  return loaded
}

/** The accesses of a block's links, keyed by the end offset of each CID in the block's buffer. */
type LinkAccesses = Pick<ReadonlyMap<number, Uint8Array>, 'get'>

/**
 * Accesses by the buffer of the decrypted block. A CID read from a link is a view of that buffer, so its
 * access lives exactly as long as the CID.
 */
const accessesByBuffer = new WeakMap<ArrayBufferLike, LinkAccesses>()

/** The access for this CID, if the CID was read from an encrypted block. */
export function accessTo({ multihash: { digest } }: CID): Uint8Array | undefined {
  const access = accessOf(digest)
  return access === NODE ? undefined : access
}

/** Whether the CID is known to be a file's without a read: a leaf, or a node inlined above one. */
export function isLeafFile(cid: CID): boolean {
  const access = accessTo(cid)
  return cid.code === CODECS.raw || (access !== undefined && inlinesFile(access))
}

/** Marker in place of an access: the CID names an encrypted node, which the secret decrypts. */
const NODE = new Uint8Array(0)

function accessOf(bytes: Uint8Array): Uint8Array | undefined {
  return accessesByBuffer.get(bytes.buffer)?.get(bytes.byteOffset + bytes.length)
}

/** Whether the CID came from an encrypted bucket or tree. */
export function isEncrypted({ multihash: { digest } }: CID): boolean {
  return accessOf(digest) !== undefined
}

/** The access for a binary CID: `NO_ACCESS` for a node, undefined for unencrypted content. */
export function accessAt(cid: Uint8Array): Uint8Array | undefined {
  const access = accessOf(cid)
  return access === NODE ? NO_ACCESS : access
}

/** The CID under which the block is stored: that of its ciphertext or page, if it is encrypted. */
export function keptAs(cid: CID): CID {
  const access = accessTo(cid)
  return access === undefined ? cid : cidOfDigest(access.slice(0, HASH_BYTES), CODECS.raw)
}

/** Copies a CID into its own buffer and registers its access. @param access `NO_ACCESS` for a node */
export function cidWith(bytes: Uint8Array, access: Uint8Array): CID {
  const cid = CID.decode(new Uint8Array(bytes))
  registerAccess({ cid, access })
  accessesByBuffer.set(
    cid.bytes.buffer,
    new Map([[cid.bytes.byteOffset + cid.bytes.length, accessOrNode(access)]])
  )
  return cid
}

/** Attaches the file's access to the change, so that it follows the CID into new blocks. */
export function linked({ key, object }: ObjectChange): ObjectChange {
  const access = object && accessAt(object.cid.multihash.digest)
  if (object === undefined || access === undefined) return { key, object }
  return { key, object: { ...object, cid: cidWith(object.cid.bytes, access) } }
}

const accessOrNode = (access: Uint8Array): Uint8Array => (access.every((byte) => byte === 0) ? NODE : access)

type Fetch<Options> = (cid: CID, options?: Options) => Promise<Uint8Array>

export interface Opener<Options> {
  /** Fetches a block, decrypting it if needed. @throws CairnError WRONG_SECRET, BAD_DAG */
  fetch: Fetch<Options>
  /** The head of an encrypted tree; undefined for others. @throws CairnError WRONG_SECRET */
  head(cid: CID, options?: Options): Promise<Head | undefined>
}

/**
 * @param fetch must return verified blocks: decryption does not check the tag
 * @param secrets the keys to try
 * @param memory a pool of buffers. By default, each block gets a new one.
 */
export function createOpener<Options>(
  fetch: Fetch<Options>,
  secrets: readonly Uint8Array[],
  memory: Memory = UNPOOLED
): Opener<Options> {
  const roots = createLru<string, Uint8Array>({ max: ROOTS_MAX })
  /** Roots that are partly read. Their three blocks may be on nodes that are never online together. */
  const opening = createLru<string, { bytes: Uint8Array; head?: Head }>({ max: ROOTS_MAX })
  let readBlock: BlockReader<Options> | undefined

  const open = async (cid: CID, access: Uint8Array, options?: Options): Promise<Uint8Array> => {
    const inlined = cid.code === CODECS.raw ? undefined : inlinedIn(access)
    if (inlined !== undefined) return registerAccesses(inlined.node, [inlined.child])
    const { createBlockReader } = await decryption()
    readBlock ??= createBlockReader(fetch, memory)
    const { bytes, children } = await readBlock(cid, access, options)
    return children === undefined ? bytes : registerAccesses(bytes, children)
  }
  const headOf = async (cid: CID, { head, version }: EncryptedRoot, options?: Options): Promise<Head> => {
    const ciphertext = await fetch(head, options)
    const { decryptHead } = await decryption()
    for (const secret of secrets) {
      const decrypted = await decryptHead(secret, ciphertext, version)
      if (decrypted === undefined) continue
      if (decrypted.endsMs > 0 && decrypted.endsMs <= Date.now()) throw expired(decrypted.endsMs)
      registerAccess(decrypted.root)
      if (decrypted.digests !== undefined) registerAccess(decrypted.digests)
      return decrypted
    }
    throw new CairnError('WRONG_SECRET', `${cid} is encrypted, and no available key decrypts it`, {
      hint: 'restore the key with cairn key recover, or ask the owner for a link: cairn share NAME'
    })
  }
  return {
    async fetch(cid, options) {
      const access = accessTo(cid)
      if (access !== undefined) return open(cid, access, options)
      if (cid.code !== CODECS['dag-pb']) return fetch(cid, options)
      const id = cid.toString()
      const before = roots.get(id)
      if (before !== undefined) return before
      const read = opening.get(id) ?? { bytes: await fetch(cid, options) }
      const { bytes } = read
      const part = await openPart(secrets, cid, bytes)
      if (part !== undefined) return part.bytes
      const root = encryptedRoot(cid, bytes)
      if (root === undefined) return bytes
      opening.set(id, read)
      read.head ??= await headOf(cid, root, options)
      const { root: target, size } = read.head
      const isLeaf = target.cid.code === CODECS.raw
      const plain = isLeaf ? nodeAbove(target, size) : await open(target.cid, target.access, options)
      roots.set(id, plain)
      opening.delete(id)
      return plain
    },
    async head(cid, options) {
      const root = accessTo(cid) === undefined ? encryptedRoot(cid, await fetch(cid, options)) : undefined
      return root === undefined ? undefined : headOf(cid, root, options)
    }
  }
}

/** Decrypts a bucket node. Undefined for any other block. @throws CairnError WRONG_SECRET */
export async function openPart(
  secrets: readonly Uint8Array[],
  cid: CID,
  bytes: Uint8Array
): Promise<DecryptedNode | undefined> {
  if (ciphertextIn(cid, bytes) === undefined) return undefined
  const { accessesIn, decryptNode } = await decryption()
  const node = await decryptNode(secrets, cid, bytes)
  if (node !== undefined) registerAccesses(node.bytes, accessesIn(node))
  return node
}

function expired(endsMs: number): CairnError {
  const time = new Date(endsMs).toISOString().slice(0, 16).replace('T', ', ')
  return new CairnError('NOT_FOUND', `this link expired on ${time} UTC`, {
    hint: 'ask the sender for a new link'
  })
}

/** Wraps a single-leaf file in a node, because the root CID promises dag-pb. */
function nodeAbove({ cid, access }: BlockAccess, size: number): Uint8Array {
  return registerAccesses(encodeFile([{ name: '', cid: cid.bytes, size }], [size]), [access])
}

/** Registers the access of a CID that has its own buffer. */
function registerAccess({ cid: { multihash }, access }: BlockAccess): void {
  const { buffer, byteOffset, length } = multihash.digest
  accessesByBuffer.set(buffer, new Map([[byteOffset + length, accessOrNode(access)]]))
}

/** Registers the accesses of CIDs that are views of this buffer. */
export function registerBuffer({ buffer }: Uint8Array, accesses: LinkAccesses): void {
  accessesByBuffer.set(buffer, accesses)
}

/** Returns `bytes`. @throws CairnError BAD_DAG */
export function registerAccesses(bytes: Uint8Array, children: readonly Uint8Array[]): Uint8Array {
  const accesses = new Map<number, Uint8Array>()
  for (const [i, { cid }] of decodeNode(bytes).links.entries()) {
    const access = children[i] ?? badDag('an encrypted block has more links than accesses')
    accesses.set(cid.byteOffset + cid.length, accessOrNode(access))
  }
  accessesByBuffer.set(bytes.buffer, accesses)
  return bytes
}
