/**
 * Write-ahead log of ref states and of the payloads of bucket logs, with group commit: concurrent writers
 * share one sync. No record becomes durable before the blocks that were added earlier. A log file is deleted
 * once the ref files have been checkpointed.
 */
import { hash } from 'node:crypto'
import { type FileHandle, open, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import {
  blockKeyCodec,
  bytes as bytesCodec,
  CairnError,
  decode,
  encode,
  type LoggedBlock,
  list,
  struct,
  text,
  u8,
  varint
} from '@cairn/core'
import { unlessHung, withDiskReserve } from '../base/disk-reserve.ts'
import { readIfExists, syncDirectory } from '../base/files.ts'

const FILE = /^\d{8}\.journal$/
const DIGEST_BYTES = 8
const LENGTH_BYTES = 4
const ID_BYTES = 32
const HEAD_BYTES = DIGEST_BYTES + LENGTH_BYTES + ID_BYTES
/** Size at which a log file is rotated: about 700 updates. */
const FILE_BYTES = 1024 * 1024
/** Limit of all log files while checkpoints fail. Above twice the backlog, which a rotation copies. */
const ALL_BYTES_MAX = 256 * FILE_BYTES
/**
 * More zeros than a record ends in. A file system leaves them where it has extended a file before a crash.
 */
const ZEROS_MIN = 16
/** Bytes searched for a valid record after an invalid one. Above the record of a ref. */
const SCAN_BYTES_MAX = 64 * 1024
/** Tombstone for a ref that was handed over, so that replay does not restore it. */
export const DROPPED = new Uint8Array(0)
/** The id of a record of blocks. No ref has it. */
const BLOCKS_ID = 'f'.repeat(2 * ID_BYTES)
/** The id of a record of a bucket's log. */
export const LOG_ID = 'e'.repeat(2 * ID_BYTES)
const BLOCKS_VERSION = 1

const anyBytes = bytesCodec(ALL_BYTES_MAX)
const claimCodec = struct({ claimant: text(128), sequence: varint, replicas: u8, proof: anyBytes })
const blocksCodec = struct({
  version: u8,
  blocks: list(struct({ key: blockKeyCodec, bytes: anyBytes, claim: claimCodec }), ALL_BYTES_MAX)
})

/** A log file, and the bytes of it that are durable. */
export interface JournalPosition {
  number: number
  size: number
}

export interface RefJournal {
  /** Resolves once this is durable. @throws CairnError FULL while too much awaits a checkpoint */
  add(id: string, bytes: Uint8Array): Promise<void>
  /** Resolves once the blocks are durable. After a failure they are written again with the next record. */
  addBlocks(blocks: readonly LoggedBlock[]): Promise<void>
  /** Resolves once all blocks added so far are durable. */
  blocksSynced(): Promise<void>
  /** Bytes of blocks that are not durable yet. */
  unsyncedBytes(): number
  /** Undefined if nothing was written since the last rotation. */
  position(): JournalPosition | undefined
  /**
   * Whether the log file is due for rotation by `rotate`. @param rewrittenBytes bytes that would be copied
   */
  isLong(rewrittenBytes?: number, fileBytes?: number): boolean
  /**
   * Rotates the log. Call the returned function to delete the earlier files once their contents are durable
   * elsewhere.
   */
  rotate(): () => Promise<void>
  /** Call after the last `add`. */
  close(): Promise<void>
}

interface Waiting {
  record: Buffer
  isBlocks: boolean
  resolve(): void
  reject(error: unknown): void
}

/**
 * A node that stops while its disk hangs cannot close its log. The handle must then stay reachable: since
 * Node 25, collecting an open one ends the process, which may be a program that embeds the node.
 */
const openHandles = new Set<FileHandle>()

/** Starts a log. @param first above the numbers of existing files, which the first rotation deletes */
export function createRefJournal(
  directory: string,
  bytesMax = ALL_BYTES_MAX,
  first = 1,
  counters = { bytesAppended: 0, syncs: 0 }
): RefJournal {
  const pathOf = (number: number) => join(directory, `${String(number).padStart(8, '0')}.journal`)
  let number = first
  let file: { number: number; handle: FileHandle } | undefined
  /** The size of each remaining log file. */
  const sizes = new Map<number, number>()
  let waiting: Waiting[] = []
  /** Records of blocks whose write has failed. */
  let failed: Buffer[] = []
  let unsynced = 0
  let synced: JournalPosition | undefined
  let writing: Promise<void> | undefined
  const sizeOf = (one: number): number => sizes.get(one) ?? 0
  const isFull = (): boolean => [...sizes.values()].reduce((sum, size) => sum + size, 0) >= bytesMax

  const closeFile = async (): Promise<void> => {
    await unlessHung(directory, async () => file?.handle.close()) // it waits for a write that hangs
    if (file !== undefined) openHandles.delete(file.handle)
    file = undefined
  }
  /** Sets `file` even if the caller has given up on a hung disk, so that the next write closes it. */
  const openFile = (next: number): Promise<void> =>
    withDiskReserve(pathOf(next), async () => {
      file = { number: next, handle: await open(pathOf(next), 'w', 0o600) }
      openHandles.add(file.handle)
    })
  const write = async (bytes: Buffer): Promise<void> => {
    const isNew = file?.number !== number
    if (isNew) {
      await closeFile()
      await openFile(number)
    }
    const { handle, number: present } = file as { number: number; handle: FileHandle }
    const size = sizeOf(present)
    counters.bytesAppended += bytes.length
    counters.syncs++
    await withDiskReserve(directory, async () => {
      for (let done = 0; done < bytes.length;) {
        done += (await handle.write(bytes, done, bytes.length - done, size + done)).bytesWritten
        sizes.set(present, size + done)
      }
      await handle.datasync()
    })
    if (isNew) await syncDirectory(directory)
    synced = { number: present, size: size + bytes.length }
  }
  const writeAll = async (): Promise<void> => {
    await undefined // a vote follows its blocks in the same tick, and shares their sync
    while (waiting.length > 0) {
      const all = waiting
      waiting = []
      const blocks = [...failed, ...all.flatMap(({ record, isBlocks }) => (isBlocks ? [record] : []))]
      try {
        await write(Buffer.concat([...failed, ...all.map(({ record }) => record)]))
        failed = []
        for (const { length } of blocks) unsynced -= length
        for (const { resolve } of all) resolve()
      } catch (error) {
        failed = blocks
        number++ // replay stops at a partial record, and a file is not trusted after a failed sync
        for (const { reject } of all) reject(error)
      }
    }
    writing = undefined
  }
  const append = (record: Buffer, isBlocks: boolean): Promise<void> => {
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    if (isBlocks) unsynced += record.length
    waiting.push({ record, isBlocks, resolve, reject })
    writing ??= writeAll()
    return promise
  }
  return {
    async add(id, bytes) {
      if (isFull()) {
        const what = `the files in ${directory} can't be written, and their journal is full`
        throw new CairnError('FULL', what, { hint: 'make them writable: the node then resumes by itself' })
      }
      await append(recordOf(id, bytes), false)
    },
    addBlocks(blocks) {
      const bytes = encode(blocksCodec, { version: BLOCKS_VERSION, blocks: [...blocks] })
      return append(recordOf(BLOCKS_ID, bytes), true)
    },
    async blocksSynced() {
      if (unsynced > 0) await append(Buffer.alloc(0), false)
    },
    unsyncedBytes: () => unsynced,
    position: () => (synced?.number === number ? synced : undefined),
    isLong: (rewrittenBytes = 0, fileBytes = FILE_BYTES) =>
      sizeOf(number) > fileBytes + 2 * rewrittenBytes || isFull(),
    rotate() {
      const before = number++
      return async () => {
        await removeJournals(directory, before)
        for (const one of sizes.keys()) if (one <= before) sizes.delete(one)
      }
    },
    async close() {
      await writing
      await closeFile()
    }
  }
}

function recordOf(id: string, bytes: Uint8Array): Buffer {
  const record = Buffer.allocUnsafe(HEAD_BYTES + bytes.length)
  record.writeUInt32BE(bytes.length, DIGEST_BYTES)
  record.write(id, DIGEST_BYTES + LENGTH_BYTES, 'hex')
  record.set(bytes, HEAD_BYTES)
  record.set(digestOf(record), 0)
  return record
}

function digestOf(record: Uint8Array): Uint8Array {
  return hash('sha256', record.subarray(DIGEST_BYTES), 'buffer').subarray(0, DIGEST_BYTES)
}

export interface Replayed {
  /** The last logged state of each ref. */
  states: Map<string, Uint8Array>
  /** The refs whose last record is `DROPPED`, with their state before it, if the log has one. */
  dropped: Map<string, Uint8Array>
  /** Some may be stored already, or belong to other holders. */
  blocks: LoggedBlock[]
  /** The records of bucket logs, in order. */
  logs: Uint8Array[]
  /** The number after that of the last file. */
  next: number
  /** The bytes of valid records in each file, by its number. */
  sizes: Map<number, number>
  /** Whether a file has an invalid record that no crash explains. */
  isDamaged: boolean
}

export async function readJournals(directory: string): Promise<Replayed['states']> {
  return (await replayJournals(directory)).states
}

/** Reads all log files. A partial record ends a file. @throws CairnError NEWER_VERSION */
export async function replayJournals(directory: string): Promise<Replayed> {
  const found = new Map<string, Uint8Array>()
  const droppedIds = new Set<string>()
  const blocks: LoggedBlock[][] = []
  const logs: Uint8Array[] = []
  const sizes = new Map<number, number>()
  let next = 1
  let isDamaged = false
  for (const name of (await readdir(directory)).sort()) {
    if (!FILE.test(name)) continue
    next = Number.parseInt(name, 10) + 1
    const all = (await readIfExists(join(directory, name))) ?? Buffer.alloc(0) // a running node removes them
    let at = 0
    for (let record = recordAt(all, at); record !== undefined; record = recordAt(all, at)) {
      const id = record.toString('hex', DIGEST_BYTES + LENGTH_BYTES, HEAD_BYTES)
      if (id === BLOCKS_ID) blocks.push(readBlocks(record.subarray(HEAD_BYTES), name))
      else if (id === LOG_ID) logs.push(record.subarray(HEAD_BYTES))
      else if (record.length === HEAD_BYTES) droppedIds.add(id)
      else {
        found.set(id, record.subarray(HEAD_BYTES))
        droppedIds.delete(id)
      }
      at += record.length
    }
    sizes.set(next - 1, at)
    isDamaged ||= !isTornWrite(all.subarray(at))
  }
  const dropped = new Map(found.entries().filter(([id]) => droppedIds.has(id)))
  for (const id of droppedIds) found.delete(id)
  return { states: found, dropped, blocks: blocks.flat(), logs, next, sizes, isDamaged }
}

const endOf = (all: Buffer, at: number): number =>
  at + HEAD_BYTES + (at + HEAD_BYTES > all.length ? 0 : all.readUInt32BE(at + DIGEST_BYTES))

function recordAt(all: Buffer, at: number): Buffer | undefined {
  if (endOf(all, at) > all.length) return undefined
  const record = all.subarray(at, endOf(all, at))
  return record.subarray(0, DIGEST_BYTES).equals(digestOf(record)) ? record : undefined
}

/**
 * Whether the rest of a file is what a crash leaves: a record that is cut short or ends in zeros, and no
 * valid one after it. A record with a damaged length looks cut short, but is valid with the length that
 * remains.
 */
function isTornWrite(rest: Buffer): boolean {
  if (rest.length < HEAD_BYTES) return true
  const written = rest.findLastIndex((byte) => byte !== 0) + 1
  if (endOf(rest, 0) <= rest.length && rest.length - written < ZEROS_MIN) return false
  const resized = Buffer.from(rest)
  resized.writeUInt32BE(rest.length - HEAD_BYTES, DIGEST_BYTES)
  if (recordAt(resized, 0) !== undefined) return false
  for (let at = HEAD_BYTES; at + HEAD_BYTES <= Math.min(written, SCAN_BYTES_MAX); at++) {
    if (rest.readUInt32BE(at + DIGEST_BYTES) > 0 && recordAt(rest, at) !== undefined) return false
  }
  return true
}

function readBlocks(bytes: Uint8Array, file: string): LoggedBlock[] {
  if (bytes[0] !== BLOCKS_VERSION) {
    throw new CairnError('NEWER_VERSION', `refs/${file} was written by a newer version of Cairn`, {
      hint: 'start and stop that version once'
    })
  }
  const { blocks } = decode(blocksCodec, new Uint8Array(bytes))
  return blocks.map((block) => ({ ...block, claim: { ...block.claim, live: true }, isHolder: true }))
}

/** Deletes the log files up to a number, or all of them. */
export async function removeJournals(directory: string, last = Number.POSITIVE_INFINITY): Promise<void> {
  for (const name of await readdir(directory)) {
    if (FILE.test(name) && Number.parseInt(name, 10) <= last) await rm(join(directory, name), { force: true })
  }
}
