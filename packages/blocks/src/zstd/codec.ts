/**
 * Synchronous Zstandard (RFC 8878) into the caller's memory. Node's own functions allocate a context and an
 * output buffer in every call, which takes half the time for a small block and megabytes for a large one. So
 * this keeps one stream per level and calls its native handle, with those functions as the fallback.
 */
import type Zlib from 'node:zlib'

export interface ZstdCodec {
  /** Writes one frame and returns its length. Undefined unless it is shorter than `output`. */
  compress(bytes: Uint8Array, output: Uint8Array): number | undefined
  /** Whether the frame is intact and has filled `output` exactly. No more is ever decompressed. */
  decompress(frame: Uint8Array, output: Uint8Array): boolean
}

type Span = [bytes: Uint8Array, offset: number, length: number]

/** The undocumented members of a zlib stream. */
type Stream = Zlib.ZstdCompress & {
  _handle?: { writeSync?(flush: number, ...inputAndOutput: [...Span, ...Span]): void }
  /** The unused bytes of the last output and input. */
  _writeState?: Uint32Array
}

/**
 * Threads run this function's source text, so all its dependencies are parameters.
 * @param usesHandles only for a version of Node that was tested, since a wrong call would end the process
 */
export function zstdCodec(
  zlib: typeof Zlib,
  isSingle: typeof isSingleFrame,
  usesHandles: boolean
): ZstdCodec {
  /** Level 6 saves 6% more than 3 of source code. On large blocks it takes three times as long. */
  const levelFor = ({ length }: Uint8Array): number => (length < 64 * 1024 ? 6 : 3)
  const streams = new Map<number | 'decoder', Stream>()

  /** The output's length, if all input was processed. A stream is kept only between two frames. */
  const runStream = (kind: number | 'decoder', open: () => Stream, input: Uint8Array, output: Uint8Array) => {
    if (!usesHandles) return undefined
    const stream = streams.get(kind) ?? open().on('error', () => {}) // the fallback reports the error
    stream._handle?.writeSync?.(zlib.constants.ZSTD_e_end, input, 0, input.length, output, 0, output.length)
    const [unused, unread] = stream._writeState ?? []
    // A decoder leaves a byte of its input unread until it has delivered all output.
    const isDone = !stream.destroyed && unread === 0 && (kind === 'decoder' ? unused === 0 : unused !== 0)
    if (isDone && stream._handle?.writeSync !== undefined) {
      streams.set(kind, stream)
      return output.length - (unused as number)
    }
    streams.delete(kind)
    stream.close()
    return undefined
  }

  return {
    compress(bytes, output) {
      const params = { [zlib.constants.ZSTD_c_compressionLevel]: levelFor(bytes) }
      const length = runStream(levelFor(bytes), () => zlib.createZstdCompress({ params }), bytes, output)
      if (length !== undefined) return length
      const chunkSize = bytes.length + zlib.constants.Z_MIN_CHUNK
      const frame = zlib.zstdCompressSync(bytes, { params, pledgedSrcSize: bytes.length, chunkSize })
      return frame.length < output.length ? frame.copy(output) : undefined
    },
    decompress(frame, output) {
      const params = { [zlib.constants.ZSTD_d_windowLogMax]: 21 } // the largest block has 2 MiB
      const open = () => zlib.createZstdDecompress({ params })
      if (isSingle(frame) && runStream('decoder', open, frame, output) !== undefined) return true
      const { length } = output
      const chunkSize = length + zlib.constants.Z_MIN_CHUNK
      try {
        const bytes = zlib.zstdDecompressSync(frame, { params, maxOutputLength: length, chunkSize })
        return bytes.copy(output) === length
      } catch (cause) {
        // A lack of memory must not count as damage, because a damaged copy is deleted.
        const damage = /^(ERR_BUFFER_TOO_LARGE|Z_BUF_ERROR|ZSTD_error_(?!memory_allocation))/
        if (damage.test((cause as NodeJS.ErrnoException).code ?? '')) return false
        throw cause
      }
    }
  }
}

/**
 * Whether the headers describe exactly one frame. Node does not report where a frame ends, and a decoder that
 * has stopped within one would misread the next.
 */
export function isSingleFrame(bytes: Uint8Array): boolean {
  const uint24 = (at: number) => (bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8) | ((bytes[at + 2] ?? 0) << 16)
  const descriptor = bytes[4] ?? 0
  const hasDictionaryOrChecksum = (descriptor & 7) !== 0
  if (uint24(0) !== 0x2fb528 || bytes[3] !== 0xfd || hasDictionaryOrChecksum) return false
  const [sizeFlag, isSingleSegment] = [descriptor >> 6, (descriptor >> 5) & 1]
  let at = 5 + (1 - isSingleSegment) + (sizeFlag === 0 ? isSingleSegment : 1 << sizeFlag)
  while (at < bytes.length) {
    const header = uint24(at)
    const [isLast, isRun] = [(header & 1) === 1, (header & 6) === 2]
    at += 3 + (isRun ? 1 : header >> 3)
    if (isLast) return at === bytes.length
  }
  return false
}
