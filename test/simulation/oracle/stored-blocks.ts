/**
 * The blocks and claims on a simulated disk, read from its segments as docs/internals/on-disk-format.md
 * describes them. It shares no code with the store and ignores its index, so a node cannot mislead it.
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
const SIGNED_PROOF = 1
/** In a signed proof, the version and the network's id come before the length of the owner's id. */
const SIGNER_OFFSET = 1 + 16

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

export interface Claim {
  readonly claimant: string
  readonly sequence: bigint
  readonly isLive: boolean
  /** The id of the node that has signed it. Undefined in a private network, whose claims belong to all. */
  readonly signer: string | undefined
}

interface Segment {
  /** Only those that match their key. */
  readonly copies: Copy[]
  readonly claims: { key: string; position: number; end: number; claim: Claim }[]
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
  const segments = segmentsOf(disk)
  const copies = segments.flatMap(({ copies, inode }) => copies.map((copy) => ({ ...copy, inode })))
  return withoutDeleted(copies, segments)
}

/**
 * The live claims of each block, by key. The highest sequence of a claimant wins, and a tombstone wins a
 * tie.
 */
export function liveClaims(disk: Disk, { isSyncedOnly = false } = {}): Map<string, Claim[]> {
  const segments = segmentsOf(disk)
  const written = segments.flatMap(({ claims, inode }) =>
    claims.filter(({ position, end }) => !isSyncedOnly || disk.isSynced(inode, offsetOf(position), end))
  )
  const winners = new Map<string, Map<string, Claim>>()
  for (const { key, claim } of withoutDeleted(written, segments)) {
    const byClaimant = winners.get(key) ?? new Map<string, Claim>()
    const { sequence = -1n } = byClaimant.get(claim.claimant) ?? {}
    if (claim.sequence > sequence || (claim.sequence === sequence && !claim.isLive))
      winners.set(key, byClaimant.set(claim.claimant, claim))
  }
  return new Map(
    [...winners].map(([key, claims]) => [key, [...claims.values()].filter(({ isLive }) => isLive)])
  )
}

function segmentsOf(disk: Disk): (Segment & { inode: Inode })[] {
  return filesIn(disk, 'store', '.car').map(([name, inode]) => {
    if (parsed.get(inode)?.version !== inode.version)
      parsed.set(inode, {
        ...readSegment(Number.parseInt(name, 10), contentOf(inode)),
        version: inode.version
      })
    return { ...parsed.get(inode)!, inode }
  })
}

function withoutDeleted<T extends { key: string; position: number }>(items: T[], segments: Segment[]): T[] {
  const deletedBefore = new Map<string, number>()
  for (const { key, before } of segments.flatMap(({ deletions }) => deletions))
    deletedBefore.set(key, Math.max(before, deletedBefore.get(key) ?? 0))
  return items.filter(({ key, position }) => position >= (deletedBefore.get(key) ?? 0))
}

/** A pooled claim is an upload's, whose own claims have the sequence 1. */
export function hasPooledClaims(disk: Disk): boolean {
  const claims = [...liveClaims(disk).values()].flat()
  return claims.some(({ claimant, sequence }) => claimant.startsWith('01') && sequence > 1n)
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
  const segment: Segment = { copies: [], claims: [], deletions: [] }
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

function signerOf(proof: Buffer): string | undefined {
  if (proof[0] !== SIGNED_PROOF) return undefined
  return proof.toString('utf8', SIGNER_OFFSET + 1, SIGNER_OFFSET + 1 + proof[SIGNER_OFFSET]!)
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
  const [keyCount, blockCount, proofCount, claimCount, deletionCount] = list(5, () => uint(4))
  const keys = list(keyCount, () => take(uint(1)).toString('hex'))
  const blocks = list(blockCount, () => ({ key: keys[uint(2)]!, size: uint(4), offset: uint(4) }))
  const signers = list(proofCount, () => signerOf(take(uint(2))))
  const lastByProof = new Map<number, Claim>()
  const readClaim = (): Claim => {
    const claimantBytes = uint(1)
    if (claimantBytes === REPEATS_PRECEDING) return into.claims.at(-1)!.claim
    if (claimantBytes === 0) return lastByProof.get(uint(2))!
    const claimant = take(claimantBytes).toString('hex')
    const sequence = take(8).readBigUInt64BE()
    const isLive = uint(1) === 1
    take(1) // the replication factor
    const proof = uint(2)
    const claim = { claimant, sequence, isLive, signer: signers[proof] }
    lastByProof.set(proof, claim)
    return claim
  }
  const end = offsetOf(position) + record.length
  list(claimCount, () => into.claims.push({ key: keys[uint(2)]!, position, end, claim: readClaim() }))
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
