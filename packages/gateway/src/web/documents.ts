/** IPLD documents (JSON and CBOR blocks), and path traversal through their links. */
import type { Link } from '@cairn/blocks'
import * as dagCbor from '@ipld/dag-cbor'
import * as dagJson from '@ipld/dag-json'
import { CID } from 'multiformats/cid'
import type { Format } from './formats.ts'
import { HttpError } from './http-error.ts'

type DocumentFormat = Exclude<Format, 'raw' | 'car' | 'tar' | 'zip' | 'html'>

/** The formats, by the codec in the CID. */
const DOCUMENTS = new Map<number, DocumentFormat>([
  [0x71, 'dag-cbor'],
  [0x0129, 'dag-json'],
  [0x0200, 'json'],
  [0x51, 'cbor']
])

/** Undefined for blocks of files and directories. */
export function documentOf({ code }: CID): DocumentFormat | undefined {
  return DOCUMENTS.get(code)
}

/** A document is served in its own format, or as plain JSON or CBOR if it is a subset of that. */
export function canServeAs(format: DocumentFormat, wanted: Format): boolean {
  return wanted === format || `dag-${wanted}` === format
}

/** The target of a directory link. @throws HttpError */
export function cidIn({ cid }: Pick<Link, 'cid'>): CID {
  try {
    return CID.decode(cid)
  } catch {
    throw new HttpError(422, 'the directory has a link that is not a CID')
  }
}

/** @throws HttpError if the bytes do not match the CID's codec */
export function decodeDocument(cid: CID, bytes: Uint8Array): unknown {
  const format = documentOf(cid)
  const decoder = format === 'dag-cbor' || format === 'cbor' ? dagCbor : dagJson
  try {
    return decoder.decode(bytes)
  } catch {
    throw new HttpError(422, `${cid} is not valid ${format}`)
  }
}

/**
 * The first link on the path, and the number of segments consumed.
 * @throws HttpError if the path is missing or does not end at a link
 */
export function followNames(
  cid: CID,
  bytes: Uint8Array,
  names: readonly string[]
): { to: CID; used: number } {
  let value = decodeDocument(cid, bytes)
  for (const [i, name] of names.entries()) {
    value = memberOf(value, name)
    if (value === undefined)
      throw new HttpError(404, `${cid} has no entry ${names.slice(0, i + 1).join('/')}`)
    const to = CID.asCID(value)
    if (to !== null) return { to, used: i + 1 }
  }
  throw new HttpError(
    501,
    `${names.join('/')} is inside the document ${cid}: only whole documents are served`
  )
}

function memberOf(value: unknown, name: string): unknown {
  if (Array.isArray(value)) return /^\d{1,9}$/.test(name) ? value[Number(name)] : undefined
  if (typeof value !== 'object' || value === null || !Object.hasOwn(value, name)) return undefined
  return (value as Record<string, unknown>)[name]
}
