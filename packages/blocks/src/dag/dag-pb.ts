/**
 * dag-pb codec. Hand-written so that an untrusted block costs little memory: links stay views of the block.
 * Links are written first and read in either order.
 * Spec: https://ipld.io/specs/codecs/dag-pb/spec/
 */
import { CairnError, concat, fromUtf8 } from '@cairn/core'
import { varint } from 'multiformats'

/** A named link. `cid` is the binary CID; `size` is the declared cumulative size of the target. */
export interface Link {
  readonly name: string
  readonly cid: Uint8Array
  readonly size: number
}

export interface PbNode {
  readonly links: readonly Link[]
  readonly data: Uint8Array
}

/** Minimum encoded length of a link: an identity CID of an empty leaf, with its tag and length. */
const LINK_BYTES_MIN = 6

export const utf8: InstanceType<typeof TextEncoder> = new TextEncoder()

export function badDag(what: string, cause?: unknown): never {
  throw new CairnError('BAD_DAG', what, {
    ...(cause === undefined ? {} : { cause }),
    hint: 'the data itself is malformed; every replica is the same'
  })
}

/** For sound data of another type than the caller needs. */
export function wrongType(what: string): never {
  throw new CairnError('BAD_DAG', what, {
    hint: 'cairn stat CID describes it, and cairn car export CID saves its blocks'
  })
}

/** Writes protobuf fields one after the other. */
export class Fields {
  readonly #parts: Uint8Array[] = []

  varint(field: number, value: number): this {
    this.#parts.push(Uint8Array.of(field << 3), varintBytes(value))
    return this
  }

  bytes(field: number, value: Uint8Array): this {
    this.#parts.push(fieldOf(field, value.length), value)
    return this
  }

  /** Writes a signed integer. A negative one takes ten bytes. */
  int64(field: number, value: number): this {
    if (value >= 0) return this.varint(field, value)
    const bytes: number[] = []
    for (let rest = BigInt.asUintN(64, BigInt(value)); rest > 0n; rest >>= 7n) {
      bytes.push(Number(rest & 127n) | (rest > 127n ? 128 : 0))
    }
    this.#parts.push(Uint8Array.of(field << 3, ...bytes))
    return this
  }

  fixed32(field: number, value: number): this {
    this.#parts.push(Uint8Array.of((field << 3) | 5, value, value >> 8, value >> 16, value >> 24))
    return this
  }

  end(): Uint8Array {
    return concat(this.#parts)
  }
}

/** The tag and the length that stand before a field of `length` bytes. */
export function fieldOf(field: number, length: number): Uint8Array {
  if (length < 128) return Uint8Array.of((field << 3) | 2, length)
  return concat([Uint8Array.of((field << 3) | 2), varintBytes(length)])
}

export function varintBytes(value: number): Uint8Array {
  return varint.encodeTo(value, new Uint8Array(varint.encodingLength(value)))
}

/** @param links sorted by the bytes of their names */
export function encodeNode(links: readonly Link[], data: Uint8Array): Uint8Array {
  const lengths = links.map(({ name }) => textLength(name))
  let length = framed(data.length)
  for (let i = 0; i < links.length; i++) length += framed(innerLength(links[i] as Link, lengths[i] as number))
  const out = new Uint8Array(length)
  let at = 0
  for (let i = 0; i < links.length; i++) {
    const link = links[i] as Link
    const nameLength = lengths[i] as number
    at = putVarint(out, at, 0x12, innerLength(link, nameLength))
    at = putBytes(out, at, 0x0a, link.cid)
    at = putText(out, at, 0x12, link.name, nameLength)
    at = putVarint(out, at, 0x18, link.size)
  }
  putBytes(out, at, 0x0a, data)
  return out
}

/** UTF-8 length of a string, without allocating for ASCII. */
export function textLength(text: string): number {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 127) return utf8.encode(text).length
  return text.length
}

function putText(out: Uint8Array, at: number, tag: number, text: string, length: number): number {
  if (length !== text.length) return putBytes(out, at, tag, utf8.encode(text))
  const to = putVarint(out, at, tag, length)
  for (let i = 0; i < length; i++) out[to + i] = text.charCodeAt(i)
  return to + length
}

function putVarint(out: Uint8Array, at: number, tag: number, value: number): number {
  out[at] = tag
  varint.encodeTo(value, out, at + 1)
  return at + 1 + varint.encodingLength(value)
}

function putBytes(out: Uint8Array, at: number, tag: number, bytes: Uint8Array): number {
  const to = putVarint(out, at, tag, bytes.length)
  out.set(bytes, to)
  return to + bytes.length
}

/** The encoded length of a field, including its tag and length prefix. */
function framed(length: number): number {
  return 1 + varint.encodingLength(length) + length
}

function innerLength({ cid, size }: Link, nameLength: number): number {
  return framed(cid.length) + framed(nameLength) + 1 + varint.encodingLength(size)
}

/** How many bytes a link takes in its block. */
export function linkLength(link: Link): number {
  return framed(innerLength(link, textLength(link.name)))
}

/** @throws CairnError BAD_DAG */
export function decodeNode(bytes: Uint8Array): PbNode {
  const { links, data } = decodePb(bytes)
  return { links, data: data ?? badDag('not UnixFS: the dag-pb block has no data field') }
}

/** The links alone, for blocks that may not be UnixFS. @throws CairnError BAD_DAG */
export function decodeLinks(bytes: Uint8Array): readonly Link[] {
  return decodePb(bytes).links
}

function decodePb(bytes: Uint8Array): { links: Link[]; data: Uint8Array | undefined } {
  const links: Link[] = []
  let data: Uint8Array | undefined
  eachField(bytes, (field, value) => {
    if (typeof value === 'number') badDag('not dag-pb: expected links or data, found a number')
    if (field === 1 && data === undefined) data = value
    else if (field === 2) links.push(decodeLink(value))
    else badDag(field === 1 ? 'not dag-pb: duplicate data field' : `not dag-pb: unknown field ${field}`)
  })
  return { links, data }
}

function decodeLink(bytes: Uint8Array): Link {
  if (bytes.length < LINK_BYTES_MIN) badDag('not dag-pb: a link without a CID')
  let cid: Uint8Array | undefined
  let name: string | undefined
  let size: number | undefined
  eachField(bytes, (field, value) => {
    if (field === 1 && cid === undefined && typeof value !== 'number') cid = value
    else if (field === 2 && name === undefined && typeof value !== 'number') name = textOf(value)
    else if (field === 3 && size === undefined && typeof value === 'number') size = value
    else badDag(`not dag-pb: unknown field ${field} in a link`)
  })
  if (cid === undefined || cid.length === 0) return badDag('not dag-pb: a link without a CID')
  return { name: name ?? '', cid, size: size ?? 0 }
}

function textOf(bytes: Uint8Array): string {
  if (bytes.length === 0) return ''
  return fromUtf8(bytes) ?? badDag('a link name is not valid UTF-8')
}

/**
 * The fields of a protobuf message: varints as numbers, byte strings as views. No other wire type. (Not a
 * generator: a block may hold 50,000 links, and each field would cost an object more.)
 */
export function eachField(
  bytes: Uint8Array,
  onField: (field: number, value: number | Uint8Array) => void
): void {
  const at = { offset: 0 }
  while (at.offset < bytes.length) {
    const key = readVarint(bytes, at)
    const value = readVarint(bytes, at)
    if ((key & 7) === 0) {
      onField(key >>> 3, value)
    } else if ((key & 7) === 2) {
      const end = at.offset + value
      if (end > bytes.length) badDag('not protobuf: truncated')
      onField(key >>> 3, bytes.subarray(at.offset, end))
      at.offset = end
    } else badDag(`not dag-pb or UnixFS: protobuf wire type ${key & 7}`)
  }
}

/** An unsigned varint up to 2^53 - 1, moving `at` past it. @throws CairnError BAD_DAG */
export function readVarint(bytes: Uint8Array, at: { offset: number }): number {
  let value = 0
  let scale = 1
  for (let i = 0; i < 8; i++) {
    const byte = bytes[at.offset++]
    if (byte === undefined) badDag('not protobuf: truncated')
    value += (byte & 127) * scale
    if (byte < 128) return Number.isSafeInteger(value) ? value : badDag('a number above 2^53')
    scale *= 128
  }
  return badDag('a number above 2^53')
}
