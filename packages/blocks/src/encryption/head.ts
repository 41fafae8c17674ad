/** The head of an encrypted tree: an encrypted block with the accesses to the plain root and its digests. */
import { concat } from '@cairn/core'
import { CID } from 'multiformats/cid'
import { type Block, cidOf } from '../dag/cid.ts'
import { badDag } from '../dag/dag-pb.ts'
import { ACCESS_BYTES, accessAfterLength, isVersion1, withLength } from './access.ts'
import { decryptSmall, encryptSmall } from './keys.ts'
import type { Version } from './root.ts'

/** Plaintext size of a head: two numbers, two CIDs with their accesses, and zero padding. */
const HEAD_BYTES = 512
const NUMBERS_BYTES = 16
/** The bits of the last byte. */
const FLAGS = { version1Leaves: 1, unpackedFiles: 2 }
const NO_BYTES = new Uint8Array(0)

/** The CID of a plain block, and its access. */
export interface BlockAccess {
  readonly cid: CID
  readonly access: Uint8Array
}

export interface Head {
  readonly root: BlockAccess
  /** Bytes of the files. */
  readonly size: number
  /** Expiry of a share link, ms since 1970; 0 for none. */
  readonly endsMs: number
  /** The record of the files' digests. */
  readonly digests: BlockAccess | undefined
  /** Whether a leaf may be of version 1, which a later upload should reproduce instead of storing anew. */
  readonly hasVersion1Leaves?: boolean
  /** Whether a small file may have a block of its own, which a later upload should reproduce too. */
  readonly hasUnpackedFiles?: boolean
  /** Whether small files share blocks, which takes version 3. */
  readonly hasPages?: boolean
}

/** A tree has the lowest version that it can. A block of version 2 makes its ancestors' accesses so. */
export function versionOf({ root, digests = root, hasPages }: Head): Version {
  if (hasPages === true) return 3
  return isVersion1(root.access) && isVersion1(digests.access) ? 1 : 2
}

const contextOf = (version: Version) => ({
  use: 'head',
  aad: version === 1 ? NO_BYTES : Uint8Array.of(version)
})

export async function headBlock(secret: Uint8Array, head: Head, version: Version): Promise<Block> {
  const { root, size, endsMs, digests } = head
  const bytes = new Uint8Array(HEAD_BYTES)
  const view = new DataView(bytes.buffer)
  view.setBigUint64(0, BigInt(size))
  view.setBigUint64(8, BigInt(endsMs))
  bytes.set(concat([accessBytes(root, version), accessBytes(digests, version)]), NUMBERS_BYTES)
  bytes[HEAD_BYTES - 1] =
    (version > 1 && head.hasVersion1Leaves === true ? FLAGS.version1Leaves : 0) |
    (version > 2 && head.hasUnpackedFiles === true ? FLAGS.unpackedFiles : 0)
  const ciphertext = await encryptSmall(secret, bytes, contextOf(version))
  return { cid: cidOf(ciphertext), bytes: ciphertext }
}

function accessBytes(block: BlockAccess | undefined, version: Version): Uint8Array {
  if (block === undefined) return Uint8Array.of(0)
  const access = version === 1 ? block.access : withLength(block.access)
  return concat([Uint8Array.of(block.cid.bytes.length), block.cid.bytes, access])
}

/** Returns undefined for a wrong secret. @throws CairnError BAD_DAG */
export async function decryptHead(
  secret: Uint8Array,
  ciphertext: Uint8Array,
  version: Version
): Promise<Head | undefined> {
  const bytes = await decryptSmall(secret, ciphertext, contextOf(version))
  if (bytes === undefined) return undefined
  if (bytes.length !== HEAD_BYTES) return badDag(`the head of an encrypted tree has ${bytes.length} bytes`)
  const view = new DataView(bytes.buffer, bytes.byteOffset)
  const [size, endsMs] = [Number(view.getBigUint64(0)), Number(view.getBigUint64(8))]
  const at = { offset: NUMBERS_BYTES }
  const root = accessIn(bytes, at, version) ?? badDag('an encrypted tree without a root')
  const flags = bytes[HEAD_BYTES - 1] as number
  const hasVersion1Leaves = version === 1 || (flags & FLAGS.version1Leaves) !== 0
  const hasUnpackedFiles = version < 3 || (flags & FLAGS.unpackedFiles) !== 0
  const digests = accessIn(bytes, at, version)
  return { root, size, endsMs, digests, hasVersion1Leaves, hasUnpackedFiles, hasPages: version === 3 }
}

function accessIn(bytes: Uint8Array, at: { offset: number }, version: Version): BlockAccess | undefined {
  const length = bytes[at.offset++] as number
  if (length === 0) return undefined
  const end = at.offset + length
  const cid = CID.decode(bytes.slice(at.offset, end))
  const access = version === 1 ? bytes.slice(end, end + ACCESS_BYTES) : accessAfterLength(bytes, end).slice()
  at.offset = end + access.length + (version === 1 ? 0 : 1)
  return { cid, access }
}
