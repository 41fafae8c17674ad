/** UnixFS 1.5 file attributes: mode and mtime. Written only on request, since they change the CID. */
import { Fields } from './dag-pb.ts'

export interface Attributes {
  /** The nine permission bits. A directory also has its setuid, setgid and sticky bits. */
  readonly mode?: number
  readonly mtime?: { readonly seconds: number; readonly nanoseconds: number }
}

/** Only a writer sees the description among the attributes. A reader asks for it with `descriptionIn`. */
export interface DirectoryAttributes extends Attributes {
  readonly description?: Uint8Array
}

/** The UnixFS field in which the top folder of a backup state describes it. Other readers ignore it. */
export const DESCRIPTION_FIELD = 14

/** A file never has the other bits, so that a tree from a stranger cannot install a setuid program. */
export const PERMISSIONS = 0o777
export const DIRECTORY_MODE_BITS = 0o7777
const [MODE, MTIME, SECONDS, NANOSECONDS] = [7, 8, 1, 2] as const

/** Adds the fields at the end of a UnixFS message. */
export function addAttributes(
  message: Fields,
  { mode, mtime }: Attributes = {},
  modeBits = PERMISSIONS
): Fields {
  if (mode !== undefined) message.varint(MODE, mode & modeBits)
  if (mtime === undefined) return message
  const { seconds, nanoseconds } = mtime
  const time = new Fields().int64(SECONDS, seconds)
  if (nanoseconds !== 0) time.fixed32(NANOSECONDS, nanoseconds)
  return message.bytes(MTIME, time.end())
}

export function addDirectoryAttributes(message: Fields, attributes: DirectoryAttributes = {}): Fields {
  addAttributes(message, attributes, DIRECTORY_MODE_BITS)
  const { description } = attributes
  return description === undefined ? message : message.bytes(DESCRIPTION_FIELD, description)
}

/** Decodes the attribute in one field. An invalid field yields none. */
export function attributeIn(field: number, value: number | Uint8Array): Attributes {
  if (field === MODE && typeof value === 'number') return { mode: value & DIRECTORY_MODE_BITS }
  const mtime = field === MTIME && typeof value !== 'number' ? timeIn(value) : undefined
  return mtime === undefined ? {} : { mtime }
}

/** Reads the seconds and the nanoseconds, either of which may be absent. */
function timeIn(bytes: Uint8Array): Attributes['mtime'] {
  if (bytes[0] !== SECONDS << 3) return undefined
  let value = 0n
  let at = 1
  for (let shift = 0n; at < bytes.length && shift < 70n; shift += 7n) {
    const byte = bytes[at++] as number
    value |= BigInt(byte & 127) << shift
    if (byte < 128) break
  }
  const seconds = Number(BigInt.asIntN(64, value))
  const hasMore = bytes.length === at + 5 && bytes[at] === ((NANOSECONDS << 3) | 5)
  const nanoseconds = hasMore
    ? new DataView(bytes.buffer, bytes.byteOffset + at + 1, 4).getUint32(0, true)
    : 0
  return Number.isSafeInteger(seconds) && nanoseconds < 1e9 ? { seconds, nanoseconds } : undefined
}
