/**
 * Decoder of aws-chunked bodies, with chunk signatures and trailers. Bytes are passed on as they arrive; a
 * wrong signature makes the stream throw, so nothing of that body is committed.
 */
import { createHash } from 'node:crypto'
import { S3Error } from './errors.ts'
import { type Chain, constantTimeEqual } from './signature-v4.ts'

/** Limit on a chunk header or trailer line, bytes. */
const LINE_BYTES_MAX = 1_024
/** Limit on trailer lines. S3 defines only a checksum and a signature. */
const TRAILER_LINES_MAX = 8

export interface ChunkedOptions {
  /** Absent if the chunks are unsigned. */
  chain?: Chain
  /** Whether a trailer follows the last chunk. */
  trailer: boolean
}

/**
 * Yields the decoded bytes, then fills `trailers`.
 * @throws S3Error IncompleteBody, SignatureDoesNotMatch, MalformedTrailerError
 */
export async function* readChunked(
  body: AsyncIterable<Uint8Array>,
  { chain, trailer }: ChunkedOptions,
  trailers: Map<string, string>
): AsyncGenerator<Uint8Array> {
  const source = createSource(body)
  try {
    yield* readPieces(source, chain)
    if (trailer) await readTrailers(source, chain, trailers)
    else if ((await source.line()) !== '') throw incomplete('data follows the last chunk')
    if (!(await source.isAtEnd())) throw incomplete('data follows the end of the body')
  } finally {
    await source.close()
  }
}

async function* readPieces(source: Source, chain: Chain | undefined): AsyncGenerator<Uint8Array> {
  for (;;) {
    const { size, signature } = parseHead(await source.line())
    const hash = chain && createHash('sha256')
    for (let left = size; left > 0;) {
      const bytes = await source.some(left)
      left -= bytes.length
      hash?.update(bytes)
      yield bytes
    }
    if (hash !== undefined) checkSignature(chain?.next('PAYLOAD', hash.digest('hex')), signature)
    if (size === 0) return
    if ((await source.line()) !== '') throw incomplete('a chunk is longer than its declared size')
  }
}

async function readTrailers(
  source: Source,
  chain: Chain | undefined,
  trailers: Map<string, string>
): Promise<void> {
  let signed = ''
  for (let lines = 1; !(await source.isAtEnd()); lines++) {
    const line = await source.line()
    // MinIO's Go client sends an empty line before the signature, and two at the end.
    if (line === '' && lines <= TRAILER_LINES_MAX) continue
    const at = line.indexOf(':')
    const [name, value] = [line.slice(0, at).trim().toLowerCase(), line.slice(at + 1).trim()]
    if (at < 1 || lines > TRAILER_LINES_MAX)
      throw new S3Error('MalformedTrailerError', 'The trailer of the body is malformed.')
    if (name !== 'x-amz-trailer-signature') signed += `${name}:${value}\n`
    trailers.set(name, value)
  }
  if (chain === undefined) return
  const expected = chain.next('TRAILER', createHash('sha256').update(signed).digest('hex'))
  checkSignature(expected, trailers.get('x-amz-trailer-signature'))
}

function parseHead(line: string): { size: number; signature: string | undefined } {
  const [, size, signature] = /^([0-9a-f]{1,12})(?:;chunk-signature=([0-9a-f]{64}))?$/i.exec(line) ?? []
  if (size === undefined) throw incomplete('a chunk header has no size')
  return { size: Number.parseInt(size, 16), signature }
}

function checkSignature(expected: string | undefined, actual: string | undefined): void {
  if (expected !== undefined && actual !== undefined && constantTimeEqual(expected, actual)) return
  throw new S3Error('SignatureDoesNotMatch', 'A chunk signature does not match.')
}

function incomplete(why: string): S3Error {
  return new S3Error('IncompleteBody', `The aws-chunked body is malformed: ${why}.`)
}

interface Source {
  /** The next line, without its line ending. */
  line(): Promise<string>
  /** The next available bytes: from 1 to `bytesMax`. */
  some(bytesMax: number): Promise<Uint8Array>
  isAtEnd(): Promise<boolean>
  close(): Promise<unknown>
}

function createSource(body: AsyncIterable<Uint8Array>): Source {
  const pieces = body[Symbol.asyncIterator]()
  let rest: Uint8Array = new Uint8Array(0)
  const more = async (): Promise<boolean> => {
    while (rest.length === 0) {
      const next = await pieces.next()
      if (next.done === true) return false
      rest = next.value
    }
    return true
  }
  return {
    isAtEnd: async () => !(await more()),
    close: async () => pieces.return?.(),
    async some(bytesMax) {
      if (!(await more())) throw incomplete('it is truncated')
      const taken = rest.subarray(0, bytesMax)
      rest = rest.subarray(taken.length)
      return taken
    },
    async line() {
      let text = ''
      for (;;) {
        // The last line ending is optional.
        if (!(await more())) return text
        const end = rest.indexOf(0x0a)
        const part = end < 0 ? rest : rest.subarray(0, end)
        if (text.length + part.length > LINE_BYTES_MAX)
          throw incomplete('a chunk header or trailer line is too long')
        text += Buffer.from(part).toString('latin1')
        rest = rest.subarray(end < 0 ? rest.length : end + 1)
        if (end >= 0) return text.replace(/\r$/, '')
      }
    }
  }
}
