/**
 * The blocks on a simulated disk, read from its segments as docs/internals/on-disk-format.md describes them.
 * It shares no code with the store and ignores its index, so a node cannot mislead it.
 */
import { hash } from 'node:crypto'
import { zstdDecompressSync } from 'node:zlib'
import { contentOf, type Disk, type Inode } from '../machine/disk.ts'
import { DATA_DIRECTORY } from '../scenario/host.ts'

const PAGE_BYTES = 4096
const MAGIC = 'CAIRNREC'
/** A section begins with a varint length and a CID of 36 bytes, whose last 32 are the digest. */
const SECTION_HEAD_BYTES_MAX = 40
const DIGEST_BYTES = 32
/** The fields after the magic: version and nonce, then segment, offset, length and durable bytes. */
const COUNTS_OFFSET = MAGIC.length + 1 + 16 + 4 * 4
const COMPRESSED = 2
const REPEATS_PRECEDING = 255

/** A position is one number: the segment, then the offset. */
const positionOf = (segment: number, offset: number): number => segment * 2 ** 32 + offset
const offsetOf = (position: number): number => position % 2 ** 32

interface Copy {
  readonly key: string
  /** The position of its record. */
  readonly position: number
  /** The offset in the segment at which its bytes end. */
  readonly end: number
  readonly bytes: Buffer
}

interface Segment {
  /** Only those that match their key. */
  readonly copies: Copy[]
  readonly deletions: { key: string; before: number }[]
}

const parsed = new WeakMap<Inode, Segment & { version: number }>()

/** The multihash of a block, in hexadecimal. */
export function keyOfBytes(bytes: Uint8Array): string {
  return `1220${hash('sha256', bytes)}`
}

/** The intact blocks that no later record deletes, by key. */
export function storedBlocks(disk: Disk, { isSyncedOnly = false } = {}): Map<string, Buffer> {
  const counted = storedCopies(disk).filter(
    ({ inode, position, end }) => !isSyncedOnly || disk.isSynced(inode, offsetOf(position), end)
  )
  return new Map(counted.map(({ key, bytes }) => [key, bytes]))
}

/** The copies of those blocks, each with the file of its segment. */
export function storedCopies(disk: Disk): (Copy & { inode: Inode })[] {
  const segments = filesIn(disk, 'store', '.car').map(([name, inode]) => {
    if (parsed.get(inode)?.version !== inode.version)
      parsed.set(inode, {
        ...readSegment(Number.parseInt(name, 10), contentOf(inode)),
        version: inode.version
      })
    return { ...parsed.get(inode)!, inode }
  })
  const deletedBefore = new Map<string, number>()
  for (const { key, before } of segments.flatMap(({ deletions }) => deletions))
    deletedBefore.set(key, Math.max(before, deletedBefore.get(key) ?? 0))
  const copies = segments.flatMap(({ copies, inode }) => copies.map((copy) => ({ ...copy, inode })))
  return copies.filter(({ key, position }) => position >= (deletedBefore.get(key) ?? 0))
}

/** The content of all segments, which also changes when only a claim is stored. */
export function segmentBytes(disk: Disk): Buffer {
  return Buffer.concat(filesIn(disk, 'store', '.car').map(([, inode]) => contentOf(inode)))
}

/** A small write to a bucket is durable in the write-ahead log before the store has it. */
export function isInJournal(disk: Disk, bytes: Buffer, { isSyncedOnly = false } = {}): boolean {
  return filesIn(disk, 'refs', '.journal').some(([, inode]) => {
    const at = contentOf(inode).indexOf(bytes)
    return at >= 0 && (!isSyncedOnly || disk.isSynced(inode, at, at + bytes.length))
  })
}

function filesIn(disk: Disk, folder: string, ending: string): [string, Inode][] {
  const entries = disk.lookup(`${DATA_DIRECTORY}/${folder}`)?.entries ?? []
  return [...entries].filter(([name]) => name.endsWith(ending))
}

function readSegment(number: number, content: Buffer): Segment {
  const segment: Segment = { copies: [], deletions: [] }
  for (let offset = PAGE_BYTES; offset < content.length; offset += PAGE_BYTES) {
    const group = content.subarray(offset)
    const record = recordAt(group)
    if (record !== undefined) readRecord(record, group, positionOf(number, offset), segment)
  }
  return segment
}

/** Undefined if the page begins with no record, or with a torn one. */
function recordAt(page: Buffer): Buffer | undefined {
  const start = page.subarray(0, SECTION_HEAD_BYTES_MAX + MAGIC.length).indexOf(MAGIC)
  if (start < 0) return undefined
  const varint = page.subarray(0, page.findIndex((byte) => byte < 0x80) + 1)
  const length = varint.reduceRight((sum, byte) => sum * 0x80 + (byte & 0x7f), 0)
  const record = page.subarray(start, varint.length + length)
  return hash('sha256', record) === page.toString('hex', start - DIGEST_BYTES, start) ? record : undefined
}

function readRecord(record: Buffer, group: Buffer, position: number, into: Segment): void {
  let at = COUNTS_OFFSET
  const take = (length: number): Buffer => {
    at += length
    return record.subarray(at - length, at)
  }
  const uint = (length: number): number => take(length).readUIntBE(0, length)
  const list = <T>(length: number | undefined, read: () => T): T[] =>
    Array.from({ length: length ?? 0 }, read)
  const skipClaim = (): void => {
    take(2)
    const claimantBytes = uint(1)
    if (claimantBytes !== REPEATS_PRECEDING) take(claimantBytes === 0 ? 2 : claimantBytes + 8 + 1 + 1 + 2)
  }
  const [keyCount, blockCount, proofCount, claimCount, deletionCount] = list(5, () => uint(4))
  const keys = list(keyCount, () => take(uint(1)).toString('hex'))
  const blocks = list(blockCount, () => ({ key: keys[uint(2)]!, size: uint(4), offset: uint(4) }))
  list(proofCount, () => take(uint(2)))
  list(claimCount, skipClaim)
  into.deletions.push(
    ...list(deletionCount, () => ({ key: keys[uint(2)]!, before: positionOf(uint(4), uint(4)) }))
  )
  for (const { key, size, offset } of blocks) {
    const stored = group.subarray(offset, offset + size)
    const isCompressed = (record[MAGIC.length]! & COMPRESSED) !== 0 && uint(4) > 0
    const bytes = isCompressed && stored.length === size ? zstdDecompressSync(stored) : stored
    if (keyOfBytes(bytes) === key)
      into.copies.push({ key, position, end: offsetOf(position) + offset + size, bytes })
  }
}
