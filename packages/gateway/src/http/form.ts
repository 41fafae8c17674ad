/**
 * Reader of multipart/form-data. The parser is fed only while the consumer waits, and none of its streams
 * leaves this file. So every failure reaches the consumer as an exception.
 */
import type { Readable } from 'node:stream'
import { isError } from '@cairn/core'
import { Busboy, type BusboyConfig, type BusboyInstance } from '@fastify/busboy'

/** The parser's own backpressure can deadlock on a part that it skips. The consumer sets the pace instead. */
const NO_BACKPRESSURE = { highWaterMark: Number.MAX_SAFE_INTEGER, fileHwm: Number.MAX_SAFE_INTEGER }

export type FormPart =
  | { type: 'field'; name: string; value: string; isTruncated: boolean }
  | { type: 'file'; filename: string | undefined; bytes: AsyncIterable<Uint8Array> }
  | { type: 'too-many-fields' | 'too-many-files' }

export interface FormOptions extends Pick<BusboyConfig, 'limits' | 'isPartAFile' | 'preservePath'> {
  contentType: string
  /** Makes the error for a form that cannot be parsed. */
  malformed(reason: string): Error
}

/**
 * The parts of a form. Each file must be read before the next part is requested. The parts end only once the
 * form is complete and the body has ended, so nothing may be committed before.
 * @param body its pieces must stay valid. If the consumer stops early, the server discards the rest
 * @throws what the body throws, or the error of `malformed`
 */
export async function* readForm(
  body: AsyncIterable<Uint8Array>,
  { contentType, malformed, ...config }: FormOptions
): AsyncGenerator<FormPart, void> {
  const malformedBy = (cause: unknown): Error => malformed(isError(cause) ? cause.message : String(cause))
  const parser = openParser({ ...config, headers: { 'content-type': contentType } }, malformedBy)
  const source = body[Symbol.asyncIterator]()
  const parts: FormPart[] = []
  let [isBodyRead, isParsed] = [false, false]
  let failure: Error | undefined
  const fail = (cause: unknown): void => {
    failure ??= malformedBy(cause)
  }
  /** Parses one more piece, or the end of the body. */
  const feed = async (): Promise<void> => {
    if (isBodyRead) throw malformed('it ends too soon')
    const next = await source.next()
    isBodyRead = next.done === true
    try {
      if (isBodyRead) parser.end()
      else parser.write(next.value)
    } catch (cause) {
      fail(cause)
    }
    // The parser does no I/O, so it has emitted its last event by the next turn of the event loop.
    if (isBodyRead) await new Promise((resolve) => setImmediate(resolve))
  }
  /** Yields the items that the parser adds to the queue. */
  async function* itemsOf<T>(queue: T[], isComplete: () => boolean): AsyncGenerator<T, void> {
    for (;;) {
      if (failure !== undefined) throw failure
      if (queue.length > 0) yield queue.shift() as T
      else if (isComplete()) return
      else await feed()
    }
  }
  parser.on('file', (_, file: Readable, filename) => {
    const pieces: Uint8Array[] = []
    file.on('error', fail).on('data', (piece) => pieces.push(piece))
    parts.push({ type: 'file', filename, bytes: itemsOf(pieces, () => file.readableEnded) })
  })
  parser.on('field', (name = '', value, _, isTruncated) =>
    parts.push({ type: 'field', name, value, isTruncated })
  )
  parser.on('fieldsLimit', () => parts.push({ type: 'too-many-fields' }))
  parser.on('filesLimit', () => parts.push({ type: 'too-many-files' }))
  parser.on('error', fail).on('finish', () => {
    isParsed = true
  })
  yield* itemsOf(parts, () => isParsed && isBodyRead)
}

function openParser(config: BusboyConfig, malformedBy: (cause: unknown) => Error): BusboyInstance {
  try {
    return new Busboy({ ...config, ...NO_BACKPRESSURE })
  } catch (cause) {
    throw malformedBy(cause)
  }
}
