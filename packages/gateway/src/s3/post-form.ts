/** Streaming reader of a POST upload's form: the fields, which are small and come first, then one file. */
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { CairnError, isError } from '@cairn/core'
import { Busboy, type BusboyInstance } from '@fastify/busboy'
import { S3Error } from './errors.ts'

/** Limit on the names and values of all fields, bytes. S3's own limit. */
export const FIELDS_BYTES_MAX = 20 * 1024
const FIELDS_MAX = 200
/** Limit on the bytes before and after the file. Far above the fields, because the parser reads ahead. */
const FRAMING_BYTES_MAX = 1024 * 1024

export interface Form {
  /** By name in lower case. As in S3, fields after the file are ignored. */
  fields: ReadonlyMap<string, string>
  /** Without its directory. */
  filename: string
  /** Ends only once the whole form has proved to be well-formed. */
  file: AsyncIterable<Uint8Array>
}

/**
 * Calls `use` when the file begins, and stops reading when it returns.
 * @param body its pieces are valid only until the next is requested
 * @throws S3Error MalformedPOSTRequest, MaxPostPreDataLengthExceededError
 */
export async function withForm<T>(
  type: string,
  body: AsyncIterable<Uint8Array>,
  use: (form: Form) => Promise<T>
): Promise<T> {
  const parser = openParser(type)
  const fields = new Map<string, string>()
  const begun = Promise.withResolvers<Form>()
  let [fieldsBytes, framingBytes] = [0, 0]
  let file: Readable | undefined
  let failure: Error | undefined
  const fail = (cause: unknown): void => {
    failure ??= cause instanceof S3Error || CairnError.is(cause) ? cause : malformedBy(cause)
    begun.reject(failure)
    file?.destroy(failure)
    parser.destroy()
  }
  async function* pieces(): AsyncGenerator<Buffer> {
    for await (const piece of body) {
      if (file === undefined || file.readableEnded) framingBytes += piece.length
      if (framingBytes > FRAMING_BYTES_MAX) throw tooLarge()
      yield Buffer.from(piece)
    }
  }
  async function* content(part: Readable): AsyncGenerator<Uint8Array> {
    try {
      yield* part as AsyncIterable<Uint8Array>
    } catch (cause) {
      fail(cause)
    }
    await parsed
    if (failure !== undefined) throw failure
  }
  parser.on('field', (fieldName = '', value, _, isTruncated) => {
    if (file !== undefined) return
    const name = fieldName.toLowerCase()
    fieldsBytes += Buffer.byteLength(name + value)
    if (isTruncated || fieldsBytes > FIELDS_BYTES_MAX) fail(tooLarge())
    else if (fields.has(name)) fail(malformed(`it has two fields named ${name.slice(0, 100)}`))
    else fields.set(name, value)
  })
  parser.on('file', (_, part, filename = '') => {
    file = part.on('error', fail)
    begun.resolve({ fields, filename, file: content(part) })
  })
  parser.on('fieldsLimit', () => fail(tooLarge()))
  parser.on('filesLimit', () => fail(malformed('it has more than one file')))
  const parsed = pipeline(pieces(), parser).then(
    () => begun.reject(malformed('it has no field named file')),
    fail
  )
  try {
    return await use(await begun.promise)
  } finally {
    parser.destroy()
  }
}

function openParser(type: string): BusboyInstance {
  if (!/^multipart\/form-data/i.test(type)) throw malformed('its Content-Type is not multipart/form-data')
  try {
    return new Busboy({
      headers: { 'content-type': type },
      // Some clients give every field a file name.
      isPartAFile: (name) => name?.toLowerCase() === 'file',
      limits: { files: 1, fields: FIELDS_MAX, fieldSize: FIELDS_BYTES_MAX + 1 }
    })
  } catch (cause) {
    throw malformedBy(cause)
  }
}

const malformed = (why: string): S3Error =>
  new S3Error('MalformedPOSTRequest', `The form cannot be read: ${why}.`)
const malformedBy = (cause: unknown): S3Error => malformed(isError(cause) ? cause.message : String(cause))

function tooLarge(): S3Error {
  return new S3Error(
    'MaxPostPreDataLengthExceededError',
    `Besides the field named file, a form can have ${FIELDS_MAX} fields and ${FIELDS_BYTES_MAX} bytes.`
  )
}
