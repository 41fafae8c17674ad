/**
 * Streaming encryption of a file for an encrypted bucket. Its nodes link to its ciphertext blocks in the
 * clear.
 */
import type { CID } from 'multiformats/cid'
import { type Block, CODECS } from '../dag/cid.ts'
import { decodeNode, encodeNode } from '../dag/dag-pb.ts'
import { joinFiles, type Root } from '../tree/file.ts'
import { ciphertextLength, newScratch, paddedLength, sealBlock } from './block.ts'
import { accessAt, cidWith } from './decrypt-tree.ts'
import { leafLength } from './encrypt-tree.ts'
import { keyFor } from './keys.ts'
import { NO_ACCESS, sealNode } from './node.ts'

const NOTHING = new Uint8Array(0)

/** An encrypted block that is waiting for its parent. */
interface Open {
  /** The plaintext CID for a leaf, the ciphertext CID for a node. */
  readonly cid: Uint8Array
  readonly access: Uint8Array
  /** The number of links still expected. */
  times: number
}

interface FileSealer {
  seal(block: Block): Promise<Block>
  /** Registers a file that is already stored encrypted. */
  reuse(cid: CID): void
  /** The root with a CID that carries its access, so that this process can read it. */
  root(root: Root): Root
}

function fileSealer(secret: Uint8Array): FileSealer {
  const key = keyFor(secret, 'blocks')
  const { text } = newScratch()
  const open = new Map<string, Open>()
  const record = (plain: CID, cid: Uint8Array, access: Uint8Array): void => {
    const id = idOf(plain.bytes)
    open.set(id, { cid, access, times: (open.get(id)?.times ?? 0) + 1 })
  }
  const take = (cid: Uint8Array): Open => {
    const id = idOf(cid)
    const found = open.get(id)
    if (found === undefined) throw new RangeError('a block links to a block that was not supplied before it')
    if (--found.times === 0) open.delete(id)
    return found
  }
  return {
    async seal({ cid, bytes, start = 0 }) {
      if (cid.code === CODECS.raw) {
        const length = start === 0 ? paddedLength(bytes.length) : leafLength(start, bytes.length).length
        const scratch = { text, ciphertext: new Uint8Array(ciphertextLength(length)) }
        const { block, access } = await sealBlock(
          key,
          { keyInfo: [cid.bytes], bytes, below: NOTHING, length },
          scratch
        )
        record(cid, cid.bytes, access)
        return block
      }
      const { links, data } = decodeNode(bytes)
      const below = links.map((link) => take(link.cid))
      const moved = links.map((link, i) => ({ ...link, cid: (below[i] as Open).cid }))
      const accesses = below.map(({ access }) => access)
      const block = await sealNode(secret, encodeNode(moved, data), accesses)
      record(cid, block.cid.bytes, NO_ACCESS)
      return block
    },
    reuse(cid) {
      const access = accessAt(cid.multihash.digest)
      if (access === undefined) throw new RangeError(`${cid} is not encrypted`)
      record(cid, cid.bytes, access)
    },
    root(root) {
      const { cid, access } = take(root.cid.bytes)
      return { ...root, cid: cidWith(cid, access) }
    }
  }
}

const idOf = (cid: Uint8Array): string => String.fromCharCode(...cid)

/** Encrypts the output of `fileBlocks`. Each block has its own buffer. */
export async function* sealFile(
  secret: Uint8Array,
  blocks: AsyncGenerator<Block, Root>
): AsyncGenerator<Block, Root> {
  const sealer = fileSealer(secret)
  try {
    let next = await blocks.next()
    for (; next.done !== true; next = await blocks.next()) yield await sealer.seal(next.value)
    return sealer.root(next.value)
  } finally {
    await blocks.return(undefined as never) // the source is closed even if the reader stops early
  }
}

/** `joinFiles` for files that are already encrypted. */
export async function joinEncrypted(
  secret: Uint8Array,
  files: readonly Pick<Root, 'cid' | 'size'>[]
): Promise<{ blocks: Block[]; root: Root }> {
  const sealer = fileSealer(secret)
  const { blocks, root } = joinFiles(files)
  for (const { cid, size } of files) if (size > 0) sealer.reuse(cid)
  const encrypted: Block[] = []
  for (const block of blocks) encrypted.push(await sealer.seal(block))
  return { blocks: encrypted, root: sealer.root(root) }
}
