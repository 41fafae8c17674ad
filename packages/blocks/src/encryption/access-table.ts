/**
 * Many CIDs with their accesses, by the text of the CID. They are packed into buffers, at about 250 bytes
 * each. As objects, with the directories that they were read from, they would take three times as much.
 */
import type { CID } from 'multiformats/cid'
import { textOfCid } from '../dag/default-cid.ts'
import { cidOfLink } from '../dag/unixfs.ts'
import { createHashIndex } from '../memory/hash-index.ts'
import { accessTo, registerBuffer } from './decrypt-tree.ts'

/** A record is a CID and its access, each after a byte with its length. None spans two buffers. */
const BUFFER_BYTES = 256 * 1024
/** They have 60 bits, twice as many as the index uses. */
const HASHED_CHARS = 12

export interface AccessTable {
  /** Does nothing if the table has that CID. */
  add(cid: CID): void
  readonly map: ReadonlyMap<string, CID>
}

export function createAccessTable(): AccessTable {
  const index = createHashIndex()
  const buffers: Uint8Array[] = []
  let usedBytes = BUFFER_BYTES

  const bytesAt = (position: number): Uint8Array =>
    afterLength(buffers[Math.floor(position / BUFFER_BYTES)] as Uint8Array, position % BUFFER_BYTES)
  const find = (text: string): Uint8Array | undefined =>
    index.find(hashOfText(text), (position) => {
      const bytes = bytesAt(position)
      return textOfCid(bytes) === text ? bytes : undefined
    })
  const decode = (cid: Uint8Array): CID => cidOfLink({ name: '', cid, size: 0 })
  const addBuffer = (): void => {
    const buffer = new Uint8Array(BUFFER_BYTES)
    registerBuffer(buffer, { get: (end) => (buffer[end] === 0 ? undefined : afterLength(buffer, end)) })
    buffers.push(buffer)
    usedBytes = 0
  }
  const append = (bytes: Uint8Array): void => {
    const buffer = buffers.at(-1) as Uint8Array
    buffer[usedBytes] = bytes.length
    buffer.set(bytes, usedBytes + 1)
    usedBytes += 1 + bytes.length
  }
  const map: ReadonlyMap<string, CID> = {
    get size() {
      return index.size()
    },
    has: (text) => find(text) !== undefined,
    get(text) {
      const bytes = find(text)
      return bytes && decode(bytes)
    },
    *keys(): Generator<string, undefined> {
      for (const position of index.positions()) yield textOfCid(bytesAt(position))
    },
    *values(): Generator<CID, undefined> {
      for (const position of index.positions()) yield decode(bytesAt(position))
    },
    *entries(): Generator<[string, CID], undefined> {
      for (const cid of map.values()) yield [textOfCid(cid.bytes), cid]
    },
    [Symbol.iterator]: () => map.entries(),
    forEach(visit, self) {
      for (const [text, cid] of map) visit.call(self, cid, text, map)
    }
  }
  return {
    map,
    add(cid) {
      const text = textOfCid(cid.bytes)
      if (find(text) !== undefined) return
      const access = accessTo(cid) ?? new Uint8Array(0)
      if (usedBytes + 2 + cid.bytes.length + access.length > BUFFER_BYTES) addBuffer()
      index.add(hashOfText(text), (buffers.length - 1) * BUFFER_BYTES + usedBytes)
      append(cid.bytes)
      append(access)
    }
  }
}

const afterLength = (buffer: Uint8Array, at: number): Uint8Array =>
  buffer.subarray(at + 1, at + 1 + (buffer[at] as number))

/** FNV-1a of the end of a CID, which is random. */
function hashOfText(text: string): number {
  let hash = 0x811c9dc5
  for (let i = Math.max(0, text.length - HASHED_CHARS); i < text.length; i++)
    hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193)
  return hash
}
