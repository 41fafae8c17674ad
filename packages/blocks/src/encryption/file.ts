/**
 * Streaming encryption of a file for an encrypted bucket. Its nodes link to its ciphertext blocks in the
 * clear.
 */
import type { CID } from 'multiformats/cid'
import { type Block, CODECS } from '../dag/cid.ts'
import { decodeNode, encodeNode } from '../dag/dag-pb.ts'
import { idOfCid } from '../dag/default-cid.ts'
import { joinFiles, type Root } from '../tree/file.ts'
import { NO_ACCESS } from './access.ts'
import { encryptBlock, newScratch, paddedLength } from './block.ts'
import { accessAt, cidWith } from './decrypt-tree.ts'
import { leafLength } from './encrypt-tree.ts'
import { keyFor } from './keys.ts'
import { encryptNode } from './node.ts'

const NO_BYTES = new Uint8Array(0)

/** An encrypted block that is waiting for its parent. */
interface UnlinkedBlock {
  /** The plaintext CID for a leaf, the ciphertext CID for a node. */
  readonly cid: Uint8Array
  readonly access: Uint8Array
  /** The number of links still expected. */
  linksLeft: number
}

interface FileEncryptor {
  encrypt(block: Block): Promise<Block>
  /** Registers a file that is already stored encrypted. */
  reuse(cid: CID): void
  /** The root with a CID that carries its access, so that this process can read it. */
  root(root: Root): Root
}

function fileEncryptor(secret: Uint8Array): FileEncryptor {
  const key = keyFor(secret, 'blocks')
  const scratch = { ...newScratch(), ciphertext: (length: number) => new Uint8Array(length) }
  const unlinked = new Map<string, UnlinkedBlock>()
  const record = (plain: CID, cid: Uint8Array, access: Uint8Array): void => {
    const id = idOfCid(plain.bytes)
    unlinked.set(id, { cid, access, linksLeft: (unlinked.get(id)?.linksLeft ?? 0) + 1 })
  }
  const claimChild = (cid: Uint8Array): UnlinkedBlock => {
    const id = idOfCid(cid)
    const found = unlinked.get(id)
    if (found === undefined) throw new RangeError('a block links to a block that was not supplied before it')
    if (--found.linksLeft === 0) unlinked.delete(id)
    return found
  }
  return {
    async encrypt({ cid, bytes, start = 0 }) {
      if (cid.code === CODECS.raw) {
        const length = start === 0 ? paddedLength(bytes.length) : leafLength(start, bytes.length).length
        const { block, access } = await encryptBlock(
          key,
          { keyInfo: [cid.bytes], bytes, accesses: NO_BYTES, length },
          scratch
        )
        record(cid, cid.bytes, access)
        return block
      }
      const { links, data } = decodeNode(bytes)
      const children = links.map((link) => claimChild(link.cid))
      const remapped = links.map((link, i) => ({ ...link, cid: (children[i] as UnlinkedBlock).cid }))
      const accesses = children.map(({ access }) => access)
      const block = await encryptNode(secret, encodeNode(remapped, data), accesses)
      record(cid, block.cid.bytes, NO_ACCESS)
      return block
    },
    reuse(cid) {
      const access = accessAt(cid.multihash.digest)
      if (access === undefined) throw new RangeError(`${cid} is not encrypted`)
      record(cid, cid.bytes, access)
    },
    root(root) {
      const { cid, access } = claimChild(root.cid.bytes)
      return { ...root, cid: cidWith(cid, access) }
    }
  }
}

/** Encrypts the output of `fileBlocks`. Each block has its own buffer. */
export async function* sealFile(
  secret: Uint8Array,
  blocks: AsyncGenerator<Block, Root>
): AsyncGenerator<Block, Root> {
  const encryptor = fileEncryptor(secret)
  try {
    let next = await blocks.next()
    for (; next.done !== true; next = await blocks.next()) yield await encryptor.encrypt(next.value)
    return encryptor.root(next.value)
  } finally {
    await blocks.return(undefined as never) // the source is closed even if the reader stops early
  }
}

/** `joinFiles` for files that are already encrypted. */
export async function joinEncrypted(
  secret: Uint8Array,
  files: readonly Pick<Root, 'cid' | 'size'>[]
): Promise<{ blocks: Block[]; root: Root }> {
  const encryptor = fileEncryptor(secret)
  const { blocks, root } = joinFiles(files)
  for (const { cid, size } of files) if (size > 0) encryptor.reuse(cid)
  const encrypted: Block[] = []
  for (const block of blocks) encrypted.push(await encryptor.encrypt(block))
  return { blocks: encrypted, root: encryptor.root(root) }
}
