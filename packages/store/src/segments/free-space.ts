/**
 * Capacity accounting and write admission. Some space is reserved so that a full store can still delete and
 * compact. Ballast files guarantee that space even if the file system fills up before the store does.
 * A store whose capacity was lowered gets the same reserve on top of what it holds.
 */
import { randomFillSync } from 'node:crypto'
import { mkdir, open, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { diskSpace, syncDirectory } from '@cairn/blocks/node'
import { CairnError, sized } from '@cairn/core'
import { isErrno } from './disk-errors.ts'

const MiB = 1024 * 1024
/** Minimum capacity in bytes. Below it, the reserve would leave no space for blocks. */
export const CAPACITY_MIN = 32 * MiB
const SEGMENT_BYTES_MAX = 256 * MiB
const SEGMENT_BYTES_MIN = 4 * MiB
/** A segment is also full with this many keys, so that compacting it takes seconds even if they are tiny. */
export const SEGMENT_KEYS_MAX = 65_536
/**
 * Four times LevelDB's default. Lookups of stored blocks trigger its seek compaction, so during a mass
 * deletion each flush of this buffer rewrites most of the index.
 */
const WRITE_BUFFER_BYTES_MAX = 16 * MiB
const BALLAST_BYTES_MAX = 8 * MiB
/** Temporary space of one LevelDB compaction, with default file limits. */
const INDEX_COMPACTION_BYTES_MAX = 64 * MiB
/** Directories, the identity and LevelDB's small files. */
const FIXED_BYTES = 64 * 1024
/**
 * The index is measured again after this many bytes are written to it, or this fraction of its size if that
 * is more. A measurement visits all its files, so a fixed interval would make writes cost more as it grows.
 */
const MEASURE_EVERY_BYTES = MiB
const MEASURE_EVERY_FRACTION = 1 / 32
const BALLAST_RETRY_MS = 1000
const BALLAST_NAME = 'ballast'
/** The ballast also reserves inodes: LevelDB creates about four files when it opens. */
const BALLAST_FILES = 8
/** Bytes checked at the start of a ballast file. Random data never begins with this many zeros. */
const BALLAST_HEAD_BYTES = 64

/**
 * Fraction of the capacity reserved for tombstones, each with a proof of about 650 bytes. It suffices to end
 * the claims on all blocks of 256 KiB or more before the first is collected.
 */
const TOMBSTONE_RESERVE = 1 / 256

/**
 * Fraction of the segment reserved for compaction that deletes may borrow. What they write is mostly garbage
 * at once, so compaction returns it. Borrowing also serves a store that an earlier version filled.
 */
const BORROWED = 1 / 4

/**
 * Purpose of a write: new data, claims on stored blocks, the tree nodes of a delete, tombstones, or freeing
 * space at once.
 */
export type Purpose = 'store' | 'claim' | 'delete' | 'end' | 'free'

export class FreeSpace {
  readonly capacity: number
  readonly segmentBytesMax: number
  readonly writeBufferBytes: number
  readonly #ballastBytes: number
  readonly #ballastPath: string
  /** Bytes of all segments. Updated by the code that writes and removes them. */
  segments = 0
  #index = 0
  #unmeasured = 0
  #ballast = 0
  /** Size of the last rejected put. Reset to 0 when a put of that size fits. */
  #refused = 0
  #retryAtMs = 0
  /** The deletion of the ballast, while it is in progress. */
  #releasing: Promise<void> | undefined
  /** Bytes of the released ballast that tombstones may use. The rest is for operations that free space. */
  #tombstoneBudget = 0
  /** Deletes are borrowing from the compaction reserve, so their tombstones may too. */
  #isUsingReserve = false
  /** The bytes beyond the capacity that deletes may use, until the store has shrunk to fit. */
  #excess = 0
  /** The further bytes that compaction may use. Unlimited for the few writes while the store opens. */
  #compactionExcess = Number.POSITIVE_INFINITY

  constructor(directory: string, capacity: number) {
    if (!Number.isSafeInteger(capacity) || capacity < CAPACITY_MIN) {
      throw new CairnError(
        'BAD_CONFIG',
        `a capacity of ${Number.isFinite(capacity) ? sized(capacity) : capacity} is too small`,
        {
          hint: `repeat the command with a --capacity of at least ${CAPACITY_MIN / MiB}MiB`
        }
      )
    }
    this.capacity = capacity
    this.segmentBytesMax = clamp(capacity / 16, SEGMENT_BYTES_MIN, SEGMENT_BYTES_MAX)
    this.writeBufferBytes = clamp(capacity / 128, MiB / 4, WRITE_BUFFER_BYTES_MAX)
    this.#ballastBytes = BALLAST_FILES * clamp(capacity / 512, MiB / 16, BALLAST_BYTES_MAX / BALLAST_FILES)
    this.#ballastPath = join(directory, BALLAST_NAME)
  }

  /** Total bytes on disk. */
  get used(): number {
    return this.segments + this.#index + this.#unmeasured + this.#ballast + FIXED_BYTES
  }

  /** Reserved space: one segment to compact into, and the index's temporary growth. */
  get #reserve(): number {
    const index = 4 * this.writeBufferBytes + Math.min(this.#index, INDEX_COMPACTION_BYTES_MAX)
    return this.segmentBytesMax + index + this.#ballastBytes - this.#ballast
  }

  /** Bytes available for blocks, after the reserve for tombstones. */
  get free(): number {
    return Math.max(0, this.#unreserved - this.capacity * TOMBSTONE_RESERVE)
  }

  /**
   * A copy is lost if its old claim ends and the new one is refused, so claims may use a part of the reserve
   * for tombstones. They leave at least half of it, and half of what deletes may borrow.
   */
  get #freeForClaims(): number {
    const reserve = this.capacity * TOMBSTONE_RESERVE
    return this.#unreserved - reserve + Math.min(reserve, this.segmentBytesMax * BORROWED) / 2
  }

  get #unreserved(): number {
    return this.#ballast === 0 ? 0 : this.capacity - this.#reserve - this.used
  }

  /** The file system has no space for the ballast. */
  get diskFull(): boolean {
    return this.#ballast === 0
  }

  get full(): boolean {
    return this.#ballast === 0 || (this.#refused > 0 && this.free < this.#refused)
  }

  /**
   * Ends the opening. If the content leaves less than the reserve, the writes that free space are measured
   * against the capacity that it would just fill. Segments of a larger capacity need more space to compact.
   */
  opened(largestSegmentBytes: number): void {
    const neededCapacity = (this.used + this.#reserve) / (1 - TOMBSTONE_RESERVE)
    this.#excess = Math.max(0, neededCapacity - this.capacity)
    this.#compactionExcess = Math.max(0, largestSegmentBytes - this.segmentBytesMax)
  }

  /** Whether `bytes` more may be written. */
  admits(bytes: number, purpose: Purpose): boolean {
    if (this.free > 0) this.#excess = 0
    if (purpose === 'free') return this.used + bytes <= this.capacity + this.#excess + this.#compactionExcess
    if (purpose === 'delete') this.#isUsingReserve = true
    else if (this.free > 0) this.#isUsingReserve = false
    if (purpose === 'end') return this.#admitsTombstones(bytes, 0)
    if (purpose === 'delete') return this.#admitsTombstones(bytes, this.capacity * TOMBSTONE_RESERVE)
    if (purpose === 'claim' && bytes > this.free && bytes <= this.#freeForClaims) return true
    const admitted = bytes <= this.free
    if (!admitted) this.#refused = bytes
    else if (bytes >= this.#refused) this.#refused = 0
    return admitted
  }

  /** @param reserved bytes that must remain for tombstones */
  #admitsTombstones(bytes: number, reserved: number): boolean {
    const borrowed = this.#isUsingReserve || this.#unreserved < 0 ? this.segmentBytesMax * BORROWED : 0
    if (this.#ballast > 0) return bytes + reserved <= this.#unreserved + this.#excess + borrowed
    if (bytes + Math.min(reserved, this.#ballastBytes / 4) > this.#tombstoneBudget) return false
    this.#tombstoneBudget -= bytes
    return true
  }

  /**
   * Whether an append fits on a full file system. A large one must leave space to open the store, because a
   * crash may interrupt it, and no ballast is left to release then.
   */
  async fitsWithoutBallast(bytes: number): Promise<boolean> {
    const headroom = this.#ballastBytes / BALLAST_FILES
    return !(await lacksSpace(dirname(this.#ballastPath), bytes > headroom ? bytes + headroom : bytes))
  }

  /** The index has grown by this many bytes. Returns whether it should be measured again. */
  indexGrew(bytes: number): boolean {
    this.#unmeasured += bytes
    return this.#unmeasured >= Math.max(MEASURE_EVERY_BYTES, this.#index * MEASURE_EVERY_FRACTION)
  }

  indexMeasured(bytes: number): void {
    this.#index = bytes
    this.#unmeasured = 0
  }

  /** Creates the ballast if it is missing, at most once a second. Returns false if there is no space. */
  async ballast(nowMs: number): Promise<boolean> {
    if (this.#ballast > 0) return true
    // Files that are being deleted would pass for an intact ballast, and new data would take their space.
    if (nowMs < this.#retryAtMs || this.#releasing !== undefined) return false
    this.#retryAtMs = nowMs + BALLAST_RETRY_MS
    if (!(await this.#hasBallast()) && !(await this.#writeBallast())) return false
    this.#ballast = this.#ballastBytes
    return true
  }

  async #hasBallast(): Promise<boolean> {
    const size = this.#ballastBytes / BALLAST_FILES
    const intact = await Promise.all(this.#ballastPaths().map((path) => isBallastIntact(path, size)))
    return intact.every((isIntact) => isIntact)
  }

  #ballastPaths(): string[] {
    return Array.from({ length: BALLAST_FILES }, (_, i) => join(this.#ballastPath, String(i)))
  }

  async #writeBallast(): Promise<boolean> {
    const part = Buffer.alloc(this.#ballastBytes / BALLAST_FILES)
    try {
      await rm(this.#ballastPath, { recursive: true, force: true })
      // A futile attempt would fill the file system for a moment, and make the index's writes fail.
      if (await lacksSpace(dirname(this.#ballastPath), this.#ballastBytes)) return false
      // Not recursive: that would recreate the store's directory in an empty mount point.
      await mkdir(this.#ballastPath)
      // Fresh random bytes per file, because some file systems compress or deduplicate.
      for (const path of this.#ballastPaths()) await writeFile(path, randomFillSync(part), { flush: true })
      return true
    } catch (cause) {
      await rm(this.#ballastPath, { recursive: true, force: true }) // a partial ballast is useless
      if (['ENOSPC', 'EDQUOT', 'EFBIG', 'EROFS', 'EMFILE'].some((code) => isErrno(cause, code))) return false
      throw cause
    }
  }

  /** Deletes the ballast to free its space, or waits for that deletion. Returns false if there is none. */
  async release(directory: string): Promise<boolean> {
    if (this.#ballast === 0 && this.#releasing === undefined) return false
    this.#releasing ??= this.#deleteBallast(directory).finally(() => {
      this.#releasing = undefined
    })
    await this.#releasing
    return true
  }

  async #deleteBallast(directory: string): Promise<void> {
    this.#ballast = 0
    this.#tombstoneBudget = this.#ballastBytes / 2
    await rm(this.#ballastPath, { recursive: true })
    await syncDirectory(directory)
  }
}

/** False for a file system that reports no size, as some FUSE ones do. Root may use the reserved blocks. */
async function lacksSpace(directory: string, bytes: number): Promise<boolean> {
  const { total, free, available } = await diskSpace(directory)
  return total > 0 && (process.getuid?.() === 0 ? free : available) < bytes
}

/** Whether a ballast file has its full size and bytes that do not compress. */
async function isBallastIntact(path: string, size: number): Promise<boolean> {
  try {
    const file = await open(path, 'r')
    try {
      const { buffer } = await file.read(Buffer.alloc(BALLAST_HEAD_BYTES), 0, BALLAST_HEAD_BYTES, 0)
      return (await file.stat()).size === size && buffer.some((byte) => byte !== 0)
    } finally {
      await file.close()
    }
  } catch {
    return false // a file that can't be read is written again
  }
}

/** Deletes the ballast of a closed store, so that it can be opened on a full disk. */
export async function dropBallast(directory: string): Promise<boolean> {
  return rm(join(directory, BALLAST_NAME), { recursive: true }).then(
    () => true,
    () => false
  )
}

function clamp(value: number, min: number, max: number): number {
  return Math.floor(Math.min(max, Math.max(min, value)))
}
