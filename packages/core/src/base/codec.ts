/**
 * Binary codec combinators for messages, claims and receipts. One value defines both encoding and decoding,
 * so the two cannot diverge, and every length is checked against a limit before allocation.
 * Integers are big-endian or LEB128 varints; lengths and counts are varints. The encoding is canonical:
 * `decode` rejects trailing bytes and overlong numbers.
 */
import { fromUtf8, putHex, toUtf8 } from './bytes.ts'
import { codeAt } from './char-code.ts'
import { CairnError } from './errors.ts'

export interface Codec<T> {
  write(out: Writer, value: T): void
  read(from: Reader): T
}

/** An output buffer that grows when full. */
export interface Writer {
  bytes: Uint8Array
  length: number
}

export type Decoded<C> = C extends Codec<infer T> ? T : never

/** A cursor over a peer's bytes. Every read past the end is a BAD_MESSAGE. */
export interface Reader {
  readonly bytes: Uint8Array
  offset: number
}

function malformed(what: string): never {
  throw new CairnError('BAD_MESSAGE', `malformed message: ${what}`)
}

function take(from: Reader, length: number): Uint8Array {
  const end = from.offset + length
  if (end > from.bytes.length) malformed('truncated')
  const slice = from.bytes.slice(from.offset, end)
  from.offset = end
  return slice
}

/** Reads one byte without allocating. Most fields are one byte long. */
function octet(from: Reader): number {
  const byte = from.bytes[from.offset]
  if (byte === undefined) return malformed('truncated')
  from.offset++
  return byte
}

function unsigned(width: 1 | 2 | 4): Codec<number> {
  return {
    write(out, value) {
      for (let shift = 8 * (width - 1); shift >= 0; shift -= 8) put(out, (value >>> shift) & 255)
    },
    read(from) {
      let value = 0
      for (let i = 0; i < width; i++) value = value * 256 + octet(from)
      return value
    }
  }
}

export const u8 = unsigned(1)
export const u16 = unsigned(2)
export const u32 = unsigned(4)

/** An unsigned integer up to 2^53 - 1 as a LEB128 varint. */
export const varint: Codec<number> = {
  write(out, value) {
    if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`not an unsigned integer: ${value}`)
    let rest = value
    while (rest >= 128) {
      put(out, (rest % 128) | 128)
      rest = Math.floor(rest / 128)
    }
    put(out, rest)
  },
  read(from) {
    let value = 0
    let scale = 1
    for (let i = 0; i < 8; i++) {
      const byte = octet(from)
      value += (byte & 127) * scale
      if (byte < 128) {
        if (byte === 0 && i > 0) malformed('overlong varint')
        return Number.isSafeInteger(value) ? value : malformed('a number above 2^53')
      }
      scale *= 128
    }
    return malformed('a number above 2^53')
  }
}

export const bool: Codec<boolean> = {
  write: (out, value) => void put(out, value ? 1 : 0),
  read(from) {
    const byte = octet(from)
    return byte > 1 ? malformed('invalid boolean') : byte === 1
  }
}

/** Exactly `length` bytes. */
export function fixed(length: number): Codec<Uint8Array> {
  return {
    write(out, value) {
      if (value.length !== length) throw new RangeError(`expected ${length} bytes, got ${value.length}`)
      append(out, value)
    },
    read: (from) => take(from, length)
  }
}

/** Exactly `length` bytes, kept in memory as lower-case hexadecimal. */
export function hex(length: number): Codec<string> {
  return {
    write(out, value) {
      if (value.length !== 2 * length)
        throw new RangeError(`expected ${2 * length} digits, got ${value.length}`)
      appendHex(out, value)
    },
    read: (from) => takeHex(from, length)
  }
}

/** Reads `length` bytes as hexadecimal. */
export function takeHex(from: Reader, length: number): string {
  const end = from.offset + length
  if (end > from.bytes.length) malformed('truncated')
  const value = from.bytes.subarray(from.offset, end).toHex()
  from.offset = end
  return value
}

/** Up to `max` bytes, length first. */
export function bytes(max: number): Codec<Uint8Array> {
  return {
    write(out, value) {
      if (value.length > max) throw new RangeError(`${value.length} bytes exceed the limit of ${max}`)
      varint.write(out, value.length)
      append(out, value)
    },
    read(from) {
      const length = varint.read(from)
      return length > max ? malformed(`${length} bytes exceed the limit of ${max}`) : take(from, length)
    }
  }
}

/** Up to `max` bytes of UTF-8, length first. */
export function text(max: number): Codec<string> {
  const raw = bytes(max)
  return {
    write(out, value) {
      if (value.length > max || !appendAscii(out, value)) raw.write(out, toUtf8(value))
    },
    read: (from) => fromUtf8(raw.read(from)) ?? malformed('text that is not UTF-8')
  }
}

/**
 * Writes a length-prefixed ASCII string; for any other, writes nothing and returns false. Messages contain
 * many such strings, and allocating an array for each would dominate encoding time.
 */
function appendAscii(out: Writer, value: string): boolean {
  const before = out.length
  varint.write(out, value.length)
  reserve(out, value.length)
  const { bytes, length } = out
  for (let i = 0, end = value.length; i < end; i++) {
    const code = codeAt(value, i)
    if (code >= 0x80) {
      out.length = before
      return false
    }
    bytes[length + i] = code
  }
  out.length += value.length
  return true
}

/** Up to `max` items, count first. */
export function list<T>(item: Codec<T>, max: number): Codec<T[]> {
  return {
    write(out, values) {
      if (values.length > max) throw new RangeError(`${values.length} items exceed the limit of ${max}`)
      varint.write(out, values.length)
      for (const value of values) item.write(out, value)
    },
    read(from) {
      const count = varint.read(from)
      if (count > max || count > from.bytes.length - from.offset) malformed(`${count} items`)
      const values = new Array<T>(count) // `push` would allocate 17 elements
      for (let i = 0; i < count; i++) values[i] = item.read(from)
      return values
    }
  }
}

/**
 * Reads a list of up to `max` items of `width` bytes as one array. The result is a view, so retaining it
 * retains the whole message.
 */
export function takePacked(from: Reader, width: number, max: number): Uint8Array {
  const count = varint.read(from)
  const end = from.offset + count * width
  if (count > max || end > from.bytes.length) malformed(`${count} items`)
  const packed = from.bytes.subarray(from.offset, end)
  from.offset = end
  return packed
}

export function optional<T>(item: Codec<T>): Codec<T | undefined> {
  return {
    write(out, value) {
      bool.write(out, value !== undefined)
      if (value !== undefined) item.write(out, value)
    },
    read: (from) => (bool.read(from) ? item.read(from) : undefined)
  }
}

/** A string enum, encoded as its index. Only ever append to the list. */
export function oneOf<const W extends readonly string[]>(values: W): Codec<W[number]> {
  return {
    write: (out, value) => void put(out, values.indexOf(value)),
    read: (from) => values[octet(from)] ?? malformed('unknown enum value')
  }
}

type Shape<F> = { [K in keyof F]: Decoded<F[K]> }

/** A codec for an object. `readInto` fills in an existing object. */
export interface StructCodec<T> extends Codec<T> {
  readInto(partial: object, from: Reader): T
}

/** The fields in the order given. */
export function struct<F extends { [K in keyof F]: Codec<unknown> }>(fields: F): StructCodec<Shape<F>> {
  const entries = (Object.keys(fields) as (keyof F)[]).map((name) => ({ name, codec: fields[name] }))
  const readInto = (partial: object, from: Reader): Shape<F> => {
    const value = partial as Record<keyof F, unknown>
    for (const { name, codec } of entries) value[name] = codec.read(from)
    return value as Shape<F>
  }
  return {
    write(out, value) {
      for (const { name, codec } of entries) codec.write(out, value[name])
    },
    read: (from) => readInto({}, from),
    readInto
  }
}

/** A struct with the tag that identifies it in a union. */
export interface TaggedCodec<T> extends StructCodec<T> {
  readonly tag: number
}

/** The tag is written on the wire: never reuse one. */
export function tagged<F extends { [K in keyof F]: Codec<unknown> }>(
  tag: number,
  fields: F
): TaggedCodec<Shape<F>> {
  return { ...struct(fields), tag }
}

export function tagsOf<C extends { [K in keyof C]: TaggedCodec<unknown> }>(
  cases: C
): { [K in keyof C]: number } {
  const tags = Object.entries<TaggedCodec<unknown>>(cases).map(([type, { tag }]) => [type, tag])
  return Object.fromEntries(tags) as { [K in keyof C]: number }
}

/** The union type of these cases, with each case's name as `type`. */
export type Tagged<C> = { [K in keyof C]: { type: K } & Decoded<C[K]> }[keyof C]

/** A union discriminated by `type`, encoded with the tag first. */
export function union<C extends { [K in keyof C]: StructCodec<unknown> }>(
  cases: C,
  tags: { [K in keyof C]: number }
): Codec<Tagged<C>> {
  const byTag = new Map(Object.keys(cases).map((type) => [tags[type as keyof C], type as keyof C]))
  if (byTag.size !== Object.keys(cases).length) throw new RangeError('two cases share a tag')
  return {
    write(out, value) {
      put(out, tags[value.type])
      cases[value.type].write(out, value)
    },
    read(from) {
      const type = byTag.get(octet(from)) ?? malformed('an unknown type')
      return cases[type].readInto({ type }, from) as Tagged<C>
    }
  }
}

/** Enough for most messages. A page of keys makes the buffer grow a few times. */
const WRITER_BYTES = 4_096
const WRITER_GROWTH = 4
/** Enough for a batch of inlined payloads. Growing again for each would cause full garbage collections. */
const WRITER_RETAINED_BYTES_MAX = 4 * 1024 * 1024

function reserve(out: Writer, more: number): void {
  const needed = out.length + more
  if (needed <= out.bytes.length) return
  const larger = new Uint8Array(Math.max(needed, WRITER_GROWTH * out.bytes.length))
  larger.set(out.bytes.subarray(0, out.length))
  out.bytes = larger
}

function put(out: Writer, byte: number): void {
  if (out.length === out.bytes.length) reserve(out, 1)
  out.bytes[out.length++] = byte
}

/** Writes raw bytes. */
export function append(out: Writer, value: Uint8Array): void {
  reserve(out, value.length)
  out.bytes.set(value, out.length)
  out.length += value.length
}

/** Writes hex digits as bytes. */
export function appendHex(out: Writer, digits: string): void {
  const length = digits.length / 2
  reserve(out, length)
  putHex(out.bytes, out.length, digits)
  out.length += length
}

/** Scratch buffer of all `encode` calls; each copies its result out. It keeps its size, up to a limit. */
const scratch: Writer = { bytes: new Uint8Array(WRITER_BYTES), length: 0 }
const NOTHING: Uint8Array = new Uint8Array()

/** Encodes a value, prefixed with `start`. */
export function encode<T>(codec: Codec<T>, value: T, start = NOTHING): Uint8Array {
  const from = scratch.length // a codec may call `encode` itself
  try {
    append(scratch, start)
    codec.write(scratch, value)
    return scratch.bytes.slice(from, scratch.length)
  } finally {
    scratch.length = from
    if (from === 0 && scratch.bytes.length > WRITER_RETAINED_BYTES_MAX)
      scratch.bytes = new Uint8Array(WRITER_BYTES)
  }
}

/** @throws CairnError BAD_MESSAGE when `bytes` is not exactly one encoded value. */
export function decode<T>(codec: Codec<T>, bytes: Uint8Array): T {
  const from = { bytes, offset: 0 }
  const value = codec.read(from)
  return from.offset === bytes.length ? value : malformed('trailing bytes')
}
