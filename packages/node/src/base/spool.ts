/**
 * Disk-backed list of block keys, written once and read once, in reverse or sorted by slot. Only the last
 * piece stays in memory. Closing the spool removes its file.
 */
import { type FileHandle, open, rm } from 'node:fs/promises'
import { keyOf } from '@cairn/blocks'
import { type BlockKey, fromHex, toHex } from '@cairn/core'
import type { CID } from 'multiformats/cid'

/** Bytes per read or write: about 1,800 keys. */
const PIECE_BYTES = 64 * 1024
/** Pieces per sorted run: about 250,000 keys in 10 MB. */
const SORTED_PIECES_MAX = 128

const NOTHING = new Uint8Array()

export interface Spool {
  add(cid: CID): Promise<void>
  /** Yields the keys piece by piece, newest first. */
  backwards(): AsyncGenerator<BlockKey[], void>
  /** Yields all keys in batches of at most `limit`, ordered by slot for locality in the holders' indexes. */
  sorted(limit: number): AsyncGenerator<BlockKey[], void>
  close(): Promise<void>
}

export function openSpool(path: string): Spool {
  let file: FileHandle | undefined
  const pieces: { at: number; length: number }[] = []
  let last = NOTHING
  let used = 0
  const piecesBackwards = async function* (): AsyncGenerator<Uint8Array, void> {
    yield last.subarray(0, used)
    for (const { at, length } of pieces.toReversed()) {
      const piece = new Uint8Array(length)
      await file?.read(piece, 0, length, at)
      yield piece
    }
  }
  return {
    async *backwards() {
      for await (const piece of piecesBackwards())
        yield startsIn(piece)
          .map((at) => keyAt(piece, at))
          .reverse()
    },
    async add(cid) {
      const { bytes, digest } = cid.multihash
      const key = bytes.length === digest.length + 2 ? bytes : fromHex(keyOf(cid))
      if (last.length === 0) last = new Uint8Array(PIECE_BYTES)
      if (used + 1 + key.length > PIECE_BYTES) {
        file ??= await open(path, 'w+', 0o600)
        const at = pieces.length * PIECE_BYTES
        await file.write(last, 0, used, at)
        pieces.push({ at, length: used })
        used = 0
      }
      last[used] = key.length
      last.set(key, used + 1)
      used += 1 + key.length
    },
    async *sorted(limit) {
      const run: Uint8Array[] = []
      for await (const piece of piecesBackwards()) {
        if (run.push(piece) === SORTED_PIECES_MAX) yield* bySlots(run.splice(0), limit)
      }
      yield* bySlots(run, limit)
    },
    async close() {
      if (file === undefined) return
      await file.close()
      await rm(path, { force: true })
    }
  }
}

/** Sorts the keys of these pieces by slot. Each key is encoded as one number: slot, piece, offset. */
function* bySlots(run: readonly Uint8Array[], limit: number): Generator<BlockKey[], void> {
  const numbers = run.flatMap((piece, i) =>
    startsIn(piece).map((at) => (slotAt(piece, at) * SORTED_PIECES_MAX + i) * PIECE_BYTES + at)
  )
  const sorted = new Float64Array(numbers.splice(0)).sort() // emptied, or the generator would keep both
  for (let from = 0; from < sorted.length; from += limit) {
    yield Array.from(sorted.subarray(from, from + limit), (number) => {
      const piece = run[Math.floor(number / PIECE_BYTES) % SORTED_PIECES_MAX] as Uint8Array
      return keyAt(piece, number % PIECE_BYTES)
    })
  }
}

/** The offsets of the length-prefixed keys in a piece. */
function startsIn(piece: Uint8Array): number[] {
  const starts: number[] = []
  for (let at = 0; at < piece.length; at += 1 + (piece[at] as number)) starts.push(at)
  return starts
}

function keyAt(piece: Uint8Array, at: number): BlockKey {
  return toHex(piece.subarray(at + 1, at + 1 + (piece[at] as number))) as BlockKey
}

/** The slot follows the length byte and the two-byte multihash prefix. */
function slotAt(piece: Uint8Array, at: number): number {
  return 256 * (piece[at + 3] as number) + (piece[at + 4] as number)
}
