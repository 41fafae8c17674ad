/** Streaming reader of a POST upload's form: the fields, which are small and come first, then one file. */
import { type FormOptions, readForm } from '../http/form.ts'
import { S3Error } from './errors.ts'

/** Limit on the names and values of all fields, bytes. S3's own limit. */
const FIELDS_BYTES_MAX = 20 * 1024
const FIELDS_MAX = 200
/** Limit on the bytes before and after the file. Far above the fields, because the parser reads ahead. */
const FRAMING_BYTES_MAX = 1024 * 1024

const PARSER_OPTIONS: Pick<FormOptions, 'isPartAFile' | 'limits'> = {
  // Some clients give every field a file name.
  isPartAFile: (name) => name?.toLowerCase() === 'file',
  limits: { files: 1, fields: FIELDS_MAX, fieldSize: FIELDS_BYTES_MAX + 1 }
}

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
  if (!/^multipart\/form-data/i.test(type)) throw malformed('its Content-Type is not multipart/form-data')
  const fields = new Map<string, string>()
  let [fieldsBytes, framingBytes, isInFile] = [0, 0, false]
  async function* pieces(): AsyncGenerator<Buffer> {
    for await (const piece of body) {
      if (!isInFile) framingBytes += piece.length
      if (framingBytes > FRAMING_BYTES_MAX) throw tooLarge()
      yield Buffer.from(piece)
    }
  }
  const parts = readForm(pieces(), { ...PARSER_OPTIONS, contentType: type, malformed })
  async function* content(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    isInFile = true
    yield* bytes
    isInFile = false
    for await (const part of parts) {
      if (part.type === 'too-many-fields') throw tooLarge()
      if (part.type !== 'field') throw malformed('it has more than one file')
    }
  }
  // No `for await`: leaving it would close `parts`, and the file could then end before the form does.
  for (let next = await parts.next(); next.done !== true; next = await parts.next()) {
    const part = next.value
    if (part.type === 'file')
      return await use({ fields, filename: part.filename ?? '', file: content(part.bytes) })
    if (part.type !== 'field') throw tooLarge()
    const name = part.name.toLowerCase()
    fieldsBytes += Buffer.byteLength(name + part.value)
    if (part.isTruncated || fieldsBytes > FIELDS_BYTES_MAX) throw tooLarge()
    if (fields.has(name)) throw malformed(`it has two fields named ${name.slice(0, 100)}`)
    fields.set(name, part.value)
  }
  throw malformed('it has no field named file')
}

const malformed = (why: string): S3Error =>
  new S3Error('MalformedPOSTRequest', `The form cannot be read: ${why}.`)

function tooLarge(): S3Error {
  return new S3Error(
    'MaxPostPreDataLengthExceededError',
    `Besides the field named file, a form can have ${FIELDS_MAX} fields and ${FIELDS_BYTES_MAX} bytes.`
  )
}
