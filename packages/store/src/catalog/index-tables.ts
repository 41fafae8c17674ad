/**
 * Checksum verification of LevelDB's tables, which LevelDB skips when it reads. Corruption there hides rows
 * or aborts the process on an assertion.
 * Format: https://github.com/google/leveldb/blob/main/doc/table_format.md
 */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { isErrno } from '../segments/disk-errors.ts'
import { loadMaskedCrc32c, type MaskedCrc32c } from './crc32c.ts'

/** Size of a table's footer, which holds the index block's location and the magic number. */
const FOOTER_BYTES = 48
const MAGIC = Buffer.from('57fb808b247547db', 'hex')
/** Trailer of each block: compression type (always none here) and checksum. */
const TRAILER_BYTES = 5

interface Span {
  from: number
  size: number
}

/** @throws CairnError STORE_DAMAGED */
export async function verifyTables(directory: string): Promise<void> {
  if (await areTablesIntact(directory)) return
  throw new CairnError('STORE_DAMAGED', 'the index is damaged', {
    hint: 'restart the node to rebuild the index from the segments'
  })
}

export async function areTablesIntact(directory: string): Promise<boolean> {
  for (const name of await namesIn(directory)) {
    try {
      if (!(await isIntact(await readFile(join(directory, name))))) return false
    } catch (cause) {
      if (isErrno(cause, 'EIO')) return false
      if (!isErrno(cause, 'ENOENT')) throw cause // LevelDB may have compacted the table meanwhile
    }
  }
  return true
}

async function namesIn(directory: string): Promise<string[]> {
  try {
    return (await readdir(directory)).filter((name) => name.endsWith('.ldb'))
  } catch (cause) {
    if (isErrno(cause, 'ENOENT')) return []
    throw cause
  }
}

/** Whether all blocks match their checksums. True without a footer, which LevelDB checks itself. */
export async function isIntact(table: Buffer): Promise<boolean> {
  const footer = table.length - FOOTER_BYTES
  if (footer < 0 || !table.subarray(-MAGIC.length).equals(MAGIC)) return true
  const crc = await loadMaskedCrc32c()
  // The metaindex block points to filters, the index block to data blocks.
  const meta = readSpan(table, footer)
  const lists = [meta, readSpan(table, meta.end)]
  return lists.every((list) => {
    const blocks = isBlockIntact(table, list, crc)
      ? blocksIn(table.subarray(list.from, list.from + list.size))
      : undefined
    return blocks?.every((block) => isBlockIntact(table, block, crc)) ?? false
  })
}

function isBlockIntact(table: Buffer, { from, size }: Span, crc: MaskedCrc32c): boolean {
  const end = from + size + TRAILER_BYTES
  if (end > table.length) return false
  return table.readUInt32LE(end - 4) === crc(table.subarray(from, end - 4))
}

/** The blocks that an index block points to. Each entry is a prefix-compressed key and a block handle. */
function blocksIn(list: Buffer): Span[] {
  const blocks: Span[] = []
  const restarts = list.readUInt32LE(list.length - 4)
  const end = list.length - 4 - 4 * restarts
  for (let at = 0; at < end;) {
    const shared = readVarint(list, at)
    const rest = readVarint(list, shared.end)
    const value = readVarint(list, rest.end)
    const position = value.end + rest.value
    blocks.push(readSpan(list, position))
    at = position + value.value
  }
  return blocks
}

function readSpan(bytes: Buffer, at: number): Span & { end: number } {
  const from = readVarint(bytes, at)
  const size = readVarint(bytes, from.end)
  return { from: from.value, size: size.value, end: size.end }
}

function readVarint(bytes: Buffer, start: number): { value: number; end: number } {
  let value = 0
  for (let at = start, unit = 1; ; at++, unit *= 0x80) {
    const byte = bytes[at] ?? 0
    value += (byte & 0x7f) * unit
    if (byte < 0x80) return { value, end: at + 1 }
  }
}
