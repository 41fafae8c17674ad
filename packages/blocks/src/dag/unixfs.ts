/**
 * UnixFS codec for files, directories, shards and symlinks. It validates untrusted blocks (sizes, fanout)
 * once, so that traversals need not.
 * Spec: https://specs.ipfs.tech/unixfs/
 */
import { BLOCK_BYTES_MAX } from '@cairn/core'
import { CID } from 'multiformats/cid'
import {
  type Attributes,
  addAttributes,
  addDirectoryAttributes,
  attributeIn,
  DESCRIPTION_FIELD,
  type DirectoryAttributes,
  PERMISSIONS
} from './attributes.ts'
import { CODECS, checkBlockSize, isInlined, keyOf } from './cid.ts'
import {
  badDag,
  decodeNode,
  eachField,
  encodeNode,
  Fields,
  type Link,
  type PbNode,
  readVarint,
  wrongType
} from './dag-pb.ts'
import { DEFAULT_CID_BYTES, defaultCid } from './default-cid.ts'

const TYPES = { raw: 0, directory: 1, file: 2, symlink: 4, shard: 5 } as const

/** Cairn's UnixFS extension field, which other readers ignore. */
const BUCKET_FIELD = 15
/** murmur3-x64-64, the only hash that a HAMT may use. */
const HAMT_HASH = 0x22
/** The identity, which marks Cairn's shards by ranges of names (`ranges.ts`). */
const RANGES_HASH = 0
/** IPIP-0499 fixes 256, but other fanouts exist. The limit is ten bits, as in Kubo. */
const FANOUT_MAX = 1024

interface WithAttributes {
  readonly attributes?: Attributes
}

export interface FileNode extends WithAttributes {
  readonly type: 'file'
  /** The bytes of the file in the block itself. They come before those of the links. */
  readonly data: Uint8Array
  readonly links: readonly Link[]
  /** How many bytes of the file are below each link. */
  readonly sizes: readonly number[]
  /** The number of the file's bytes in and below the block. */
  readonly size: number
  /** Its leaves are encrypted with an object's own key. The sizes are those of the plaintext. */
  readonly hasEncryptedLeaves?: true
}

export interface DirectoryNode extends WithAttributes {
  readonly type: 'directory'
  readonly links: readonly Link[]
}

export interface ShardNode extends WithAttributes {
  readonly type: 'shard'
  readonly links: readonly Link[]
  /** The number of hash bits that select a slot in this shard. 0 if its links are ranges of names. */
  readonly bits: number
}

export interface SymlinkNode extends WithAttributes {
  readonly type: 'symlink'
  readonly target: Uint8Array
}

/**
 * A part of a bucket. Other software sees a directory whose names are keys, spelled as in `bucket/keys.ts`.
 */
export interface BucketPart extends WithAttributes {
  readonly type: 'bucket'
  readonly links: readonly Link[]
  /** The part that `bucket/node.ts` reads. */
  readonly about: Uint8Array
}

export type UnixfsNode = FileNode | DirectoryNode | ShardNode | SymlinkNode | BucketPart

/** User-facing names of the node types. */
export const TYPE_NAMES = {
  file: 'file',
  directory: 'directory',
  shard: 'directory',
  bucket: 'directory',
  symlink: 'symlink'
} as const

const NO_BYTES = new Uint8Array(0)

/**
 * Decodes a block as a UnixFS node. Entry names are not validated here; `listing` does that.
 * @throws CairnError BAD_DAG, BLOCK_TOO_LARGE
 */
export function readNode(cid: CID, bytes: Uint8Array): UnixfsNode {
  checkBlockSize(bytes)
  if (cid.code === CODECS.raw) return { type: 'file', data: bytes, links: [], sizes: [], size: bytes.length }
  checkCodec(cid)
  const node = decodeNode(bytes)
  const message = decodeMessage(node)
  const { attributes } = message
  const found = nodeOf(node, message)
  return attributes === undefined ? found : { ...found, attributes }
}

/** The description in a directory's block, if it has one. @throws CairnError BAD_DAG */
export function descriptionIn(bytes: Uint8Array): Uint8Array | undefined {
  let description: Uint8Array | undefined
  eachField(decodeNode(bytes).data, (field, value) => {
    if (field === DESCRIPTION_FIELD && typeof value !== 'number') description = value
  })
  return description
}

function nodeOf(node: PbNode, message: Message): UnixfsNode {
  switch (message.type) {
    case TYPES.raw:
    case TYPES.file:
      return fileNode(node, message)
    case TYPES.directory: {
      const { links } = node
      const { extension } = message
      return extension === undefined
        ? { type: 'directory', links }
        : { type: 'bucket', links, about: extension }
    }
    case TYPES.shard:
      return shardNode(node, message)
    case TYPES.symlink:
      return { type: 'symlink', target: message.data }
    default:
      return wrongType(`a dag-pb block of UnixFS type ${message.type} is not a file or directory`)
  }
}

/** A link's CID, validated before its block is requested. @throws CairnError BAD_DAG, BAD_CID */
export function cidOfLink(link: Link): CID {
  const common = link.cid.length === DEFAULT_CID_BYTES ? defaultCid(link.cid) : undefined
  if (common !== undefined) return common
  let cid: CID
  try {
    cid = CID.decode(link.cid)
  } catch (cause) {
    return badDag('a link is not a valid CID', cause)
  }
  return checkReadable(cid)
}

/** Returns the CID if its hash and codec are supported. @throws CairnError BAD_CID, BAD_DAG */
export function checkReadable(cid: CID): CID {
  if (!isInlined(cid)) keyOf(cid)
  checkCodec(cid)
  return cid
}

function checkCodec(cid: CID): void {
  if (cid.code === CODECS.raw || cid.code === CODECS['dag-pb']) return
  wrongType(`${cid} is not a file or directory: it has the codec 0x${cid.code.toString(16)}`)
}

interface Message {
  type: number
  data: Uint8Array
  fileSize: number | undefined
  blockSizes: number[]
  hashType: number | undefined
  fanout: number | undefined
  extension: Uint8Array | undefined
  attributes: Attributes | undefined
}

function decodeMessage({ data, links }: PbNode): Message {
  const message: Message = {
    type: -1,
    data: NO_BYTES,
    fileSize: undefined,
    blockSizes: [],
    hashType: undefined,
    fanout: undefined,
    extension: undefined,
    attributes: undefined
  }
  eachField(data, (field, value) => {
    if (field === 7 || field === 8)
      message.attributes = { ...message.attributes, ...attributeIn(field, value) }
    else if (field === 4) addSizes(message.blockSizes, value, links.length)
    else if (field === 2) message.data = typeof value === 'number' ? badDag('not UnixFS') : value
    else if (typeof value === 'number') {
      if (field === 1) message.type = value
      else if (field === 3) message.fileSize = value
      else if (field === 5) message.hashType = value
      else if (field === 6) message.fanout = value
    } else if (field === BUCKET_FIELD) message.extension = value
    else if (field === 1 || field === 3 || field === 5 || field === 6) badDag('not UnixFS')
  })
  const { type, attributes } = message
  if (attributes?.mode !== undefined && type !== TYPES.directory && type !== TYPES.shard)
    message.attributes = { ...attributes, mode: attributes.mode & PERMISSIONS }
  return message
}

/** Adds block sizes, which other writers may pack. There must be no more sizes than links. */
function addSizes(sizes: number[], value: number | Uint8Array, max: number): void {
  if (typeof value === 'number') sizes.push(value)
  else
    for (const at = { offset: 0 }; at.offset < value.length && sizes.length <= max;)
      sizes.push(readVarint(value, at))
  if (sizes.length > max) badDag('a file with more sizes than links')
}

function fileNode({ links }: PbNode, { data, blockSizes, fileSize, extension }: Message): FileNode {
  if (blockSizes.length !== links.length)
    badDag(`a file with ${links.length} links and ${blockSizes.length} sizes`)
  let size = data.length
  for (const part of blockSizes) size += part
  if (!Number.isSafeInteger(size)) badDag('a file of more than 2^53 bytes')
  if (fileSize !== undefined && fileSize !== size) badDag(`a file declares ${fileSize} bytes but has ${size}`)
  const file = { type: 'file', data, links, sizes: blockSizes, size } as const
  return extension === undefined ? file : { ...file, hasEncryptedLeaves: true }
}

function shardNode({ links }: PbNode, { data, hashType, fanout }: Message): ShardNode {
  if (hashType === RANGES_HASH && fanout === undefined) return { type: 'shard', links, bits: 0 }
  if (hashType !== HAMT_HASH) badDag(`a sharded directory uses the unsupported hash ${hashType}`)
  if (fanout === undefined || fanout < 2 || fanout > FANOUT_MAX || (fanout & (fanout - 1)) !== 0) {
    badDag(`a sharded directory has the unsupported fanout ${fanout}`)
  }
  if (links.length > fanout || data.length > fanout / 8 + 1)
    badDag('a shard with more entries than its fanout')
  const width = (fanout - 1).toString(16).length
  const seen = new Set<number>()
  for (const { name } of links) {
    const slot = /^[0-9A-F]+$/.test(name.slice(0, width)) ? Number.parseInt(name.slice(0, width), 16) : fanout
    if (name.length < width || slot >= fanout) badDag('a shard has a misplaced entry')
    if (seen.has(slot) || !bitSet(data, slot)) badDag("a shard's entries do not match its bitmap")
    seen.add(slot)
  }
  return { type: 'shard', links, bits: Math.log2(fanout) }
}

/** The bitmap is a big-endian number without leading zeros. */
function bitSet(bitmap: Uint8Array, slot: number): boolean {
  const byte = bitmap[bitmap.length - 1 - (slot >> 3)] ?? 0
  return ((byte >> (slot & 7)) & 1) === 1
}

export function encodeFile(
  links: readonly Link[],
  sizes: readonly number[],
  attributes?: Attributes
): Uint8Array {
  return encodeNode(links, addAttributes(fileMessage(sizes), attributes).end())
}

/** The extension of a file: the format of its encrypted leaves. */
const ENCRYPTED_LEAVES = new Fields().varint(1, 1).end()

/** @param sizes of the plaintext */
export function encodeFileOfCiphertext(links: readonly Link[], sizes: readonly number[]): Uint8Array {
  return encodeNode(links, fileMessage(sizes).bytes(BUCKET_FIELD, ENCRYPTED_LEAVES).end())
}

function fileMessage(sizes: readonly number[]): Fields {
  let size = 0
  for (const part of sizes) size += part
  const message = new Fields().varint(1, TYPES.file).varint(3, size)
  for (const part of sizes) message.varint(4, part)
  return message
}

const DIRECTORY = new Fields().varint(1, TYPES.directory).end()

export function encodeDirectory(links: readonly Link[], attributes?: DirectoryAttributes): Uint8Array {
  if (attributes === undefined) return encodeNode(links, DIRECTORY)
  const message = new Fields().varint(1, TYPES.directory)
  return encodeNode(links, addDirectoryAttributes(message, attributes).end())
}

/** @param about Cairn's extension data */
export function encodeBucketPart(links: readonly Link[], extension: Uint8Array): Uint8Array {
  const message = new Fields().varint(1, TYPES.directory).bytes(BUCKET_FIELD, extension)
  return encodeNode(links, message.end())
}

/** @param slotPath the slot index of each link */
export function encodeShard(
  links: readonly Link[],
  slotPath: readonly number[],
  fanout: number,
  attributes?: DirectoryAttributes
): Uint8Array {
  const bitmap = new Uint8Array(fanout / 8)
  for (const slot of slotPath) {
    const at = bitmap.length - 1 - (slot >> 3)
    bitmap[at] = (bitmap[at] as number) | (1 << (slot & 7))
  }
  const first = bitmap.findIndex((byte) => byte !== 0)
  const message = new Fields()
    .varint(1, TYPES.shard)
    .bytes(2, bitmap.subarray(first))
    .varint(5, HAMT_HASH)
    .varint(6, fanout)
  return encodeNode(links, addDirectoryAttributes(message, attributes).end())
}

/** @param links each with the first name below it */
export function encodeRanges(links: readonly Link[], attributes?: DirectoryAttributes): Uint8Array {
  const message = new Fields().varint(1, TYPES.shard).varint(5, RANGES_HASH)
  return encodeNode(links, addDirectoryAttributes(message, attributes).end())
}

export function encodeSymlink(target: Uint8Array, attributes?: Attributes): Uint8Array {
  const message = new Fields().varint(1, TYPES.symlink).bytes(2, target)
  return encodeNode([], addAttributes(message, attributes).end())
}

/** The length of an empty directory's block. */
export const DIRECTORY_BYTES = encodeDirectory([]).length
export const SYMLINK_BYTES_MAX = BLOCK_BYTES_MAX / 2
