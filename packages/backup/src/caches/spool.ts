/**
 * A sequence of bytes of any length in constant memory. All but its last piece go to a file, whose name is
 * removed at once, so that no crash leaves it behind.
 */
import { closeSync, mkdirSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs'
import { dirname } from 'node:path'

export const PIECE_BYTES = 1024 * 1024

export interface Spool {
  /** Copies the bytes. A failure of the disk is thrown by `end`. */
  append(bytes: Uint8Array): void
  /** A copy of earlier bytes. Undefined after a failure, or `close`. */
  read(offset: number, length: number): Buffer | undefined
  /** All bytes in pieces, until `close`. Undefined if there are none. */
  end(): Iterable<Uint8Array> | undefined
  close(): void
}

/** @param onPiece receives all bytes in order, the last ones in `end` */
export function createSpool(path: string, onPiece: (piece: Uint8Array) => void): Spool {
  const buffer = Buffer.allocUnsafeSlow(PIECE_BYTES)
  let [usedBytes, writtenBytes] = [0, 0]
  let file: number | undefined
  let failure: unknown
  let isClosed = false

  const spill = (): void => {
    onPiece(buffer)
    if (file === undefined) {
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
      file = openSync(path, 'w+', 0o600)
      unlinkSync(path)
    }
    for (let at = 0; at < PIECE_BYTES;) at += writeSync(file, buffer, at, PIECE_BYTES - at)
    writtenBytes += PIECE_BYTES
    usedBytes = 0
  }
  function* pieces(): Generator<Uint8Array, void> {
    for (let at = 0; at < writtenBytes; at += PIECE_BYTES) {
      const piece = Buffer.allocUnsafeSlow(PIECE_BYTES)
      yield piece.subarray(0, readSync(file as number, piece, 0, PIECE_BYTES, at))
    }
    yield buffer.subarray(0, usedBytes)
  }
  return {
    append(bytes) {
      if (usedBytes + bytes.length < PIECE_BYTES && failure === undefined) {
        buffer.set(bytes, usedBytes)
        usedBytes += bytes.length
        return
      }
      try {
        for (let at = 0; at < bytes.length && failure === undefined && !isClosed;) {
          const part = bytes.subarray(at, at + PIECE_BYTES - usedBytes)
          buffer.set(part, usedBytes)
          at += part.length
          usedBytes += part.length
          if (usedBytes === PIECE_BYTES) spill()
        }
      } catch (error) {
        failure = error
      }
    },
    read(offset, length) {
      if (failure !== undefined || isClosed) return undefined
      const bytes = Buffer.allocUnsafe(length)
      const onDisk = Math.min(length, Math.max(0, writtenBytes - offset))
      if (onDisk > 0 && readSync(file as number, bytes, 0, onDisk, offset) !== onDisk) return undefined
      if (onDisk < length) buffer.copy(bytes, onDisk, offset + onDisk - writtenBytes)
      return bytes
    },
    end() {
      if (failure !== undefined) throw failure
      onPiece(buffer.subarray(0, usedBytes))
      return writtenBytes + usedBytes === 0 ? undefined : pieces()
    },
    close() {
      if (file !== undefined && !isClosed) closeSync(file)
      isClosed = true
    }
  }
}
