/**
 * Offline reads of a store's blocks, uncompressed and verified. It only reads the segment files, so it works
 * on a read-only disk, and without the index or the store's identity.
 */
import { open, readdir, readFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { type BlockKey, CairnError } from '@cairn/core'
import { realPath, storeOn } from './disks/folders.ts'
import { parseLayout } from './disks/layout.ts'
import { LAYOUT_NAME } from './disks/startup.ts'
import { isErrno, storeError } from './segments/disk-errors.ts'
import { SEGMENT_NAME } from './segments/files.ts'
import { ALIGN_BYTES, nonceOfPage } from './segments/format.ts'
import { scanSegment } from './segments/scan.ts'
import { verifiedBlock } from './segments/verify.ts'

export interface ExportOptions {
  /** Called for each block, range of a segment or disk that had to be skipped. */
  onDamage(message: string): void
}

interface Segment {
  path: string
  number: number
}

interface Location {
  segment: Segment
  offset: number
  size: number
  uncompressedSize: number | undefined
}

/** Just below the limit of a Map, and 4 GB of memory. */
const OFFLINE_BLOCKS_MAX = 16_000_000

/**
 * Every intact block in the segments, including deleted ones that await compaction.
 * @param path a data directory, a disk, or a folder of segments
 * @throws CairnError NOT_FOUND if there are no segments
 */
export async function* exportBlocks(
  path: string,
  options: ExportOptions
): AsyncGenerator<{ key: BlockKey; bytes: Uint8Array }> {
  for await (const { key, segment, read } of scanBlocks(path, options)) {
    const bytes = await read()
    if (bytes === undefined) options.onDamage(`${segment.path}: block ${key} is corrupt`)
    else yield { key, bytes }
  }
}

export interface OfflineStore {
  /** The keys of the blocks that take at most this many bytes on the disk. */
  keysUpTo(bytes: number): BlockKey[]
  has(key: BlockKey): boolean
  /** Undefined if the block is absent or corrupt. */
  get(key: BlockKey): Promise<Uint8Array | undefined>
}

/** Lists the same blocks in memory, at about 250 bytes each, and reads them on demand. */
export async function openOffline(
  path: string,
  options: ExportOptions & { onProgress(blocks: number): void }
): Promise<OfflineStore> {
  // Compaction may have left an earlier copy, which helps if the later one is corrupt.
  const index = new Map<BlockKey, Location & { earlier: Location | undefined }>()
  for await (const { key, segment, offset, size, uncompressedSize } of scanBlocks(path, options)) {
    if (index.size === OFFLINE_BLOCKS_MAX)
      throw new CairnError('TOO_LARGE', `${path} has more than ${OFFLINE_BLOCKS_MAX} blocks`)
    index.set(key, { segment, offset, size, uncompressedSize, earlier: index.get(key) })
    options.onProgress(index.size)
  }
  const readAt = async (key: BlockKey, location: Location): Promise<Uint8Array | undefined> => {
    const file = await openSegment(location.segment.path)
    return await readBlock(file, key, location).finally(file.close)
  }
  return {
    keysUpTo: (bytes) => [...index].flatMap(([key, { size }]) => (size <= bytes ? key : [])),
    has: (key) => index.has(key),
    async get(key) {
      const location = index.get(key)
      if (location === undefined) return undefined
      return (await readAt(key, location)) ?? (location.earlier && (await readAt(key, location.earlier)))
    }
  }
}

async function* scanBlocks(path: string, options: ExportOptions) {
  const stores = new Map<string, Segment[]>()
  for (const directory of await storeDirectories(path)) stores.set(directory, await segmentsIn(directory))
  if ([...stores.values()].every(({ length }) => length === 0)) {
    throw new CairnError('NOT_FOUND', `there is no store in ${path}`, {
      hint: "give a node's data directory, one of its disks, or the folder with 00000001.car"
    })
  }
  for (const [directory, segments] of stores) {
    if (segments.length === 0) options.onDamage(`${directory} has no segment files`)
    const nonce = await nonceOf(segments)
    for (const segment of segments) {
      if (nonce === undefined) options.onDamage(`${segment.path} is not a Cairn segment`)
      else yield* blocksOf(segment, nonce, options)
    }
  }
}

async function storeDirectories(path: string): Promise<string[]> {
  const file = join(path, LAYOUT_NAME)
  const names = await namesIn(path)
  const own = names.includes(basename(storeOn(path))) ? [storeOn(path)] : []
  if (!names.includes(LAYOUT_NAME)) return own.length > 0 ? own : [path]
  const { disks } = parseLayout(await readFile(file, 'utf8'), file)
  const used = disks.filter(({ role }) => role !== 'drained').map((disk) => storeOn(disk.path))
  // The data directory may be mounted elsewhere by now.
  return [...new Set(await Promise.all([...own, ...used].map(realPath)))]
}

function namesIn(directory: string): Promise<string[]> {
  return readdir(directory).catch((cause: unknown) => {
    if (isErrno(cause, 'ENOENT') || isErrno(cause, 'ENOTDIR')) return []
    throw storeError(cause, `cannot read ${directory}`)
  })
}

async function segmentsIn(directory: string): Promise<Segment[]> {
  return (await namesIn(directory))
    .filter((name) => SEGMENT_NAME.test(name))
    .sort()
    .map((name) => ({ path: join(directory, name), number: Number.parseInt(name, 10) }))
}

/** The store's nonce, from the first intact header page. */
async function nonceOf(segments: readonly Segment[]): Promise<Buffer | undefined> {
  for (const { path, number } of segments) {
    const file = await openSegment(path)
    const nonce = nonceOfPage(await file.read(number, 0, ALIGN_BYTES).finally(file.close), number)
    if (nonce !== undefined) return nonce
  }
  return undefined
}

/** Unreadable sectors read as zeros, which no checksum accepts. */
async function openSegment(path: string) {
  const file = await open(path, 'r').catch((cause: unknown) => {
    throw storeError(cause, `cannot read ${path}`)
  })
  const { size } = await file.stat().catch(async (cause: unknown) => {
    await file.close()
    throw storeError(cause, `cannot read ${path}`)
  })
  return {
    size,
    close: () => file.close(),
    async read(_segment: number, offset: number, length: number): Promise<Buffer> {
      const bytes = Buffer.alloc(length)
      await file.read(bytes, 0, length, offset).catch((cause: unknown) => {
        if (!isErrno(cause, 'EIO')) throw storeError(cause, `cannot read ${path}`)
      })
      return bytes
    }
  }
}

async function* blocksOf(found: Segment, nonce: Buffer, { onDamage }: ExportOptions) {
  const { path, number: segment } = found
  const files = await openSegment(path)
  const { size } = files
  let covered = ALIGN_BYTES
  const skipTo = (offset: number): void => {
    if (offset > covered) onDamage(`${path}: bytes ${covered} to ${offset} have no intact record`)
  }
  try {
    for await (const { record } of scanSegment({ files, nonce, segment, from: covered, size })) {
      skipTo(record.offset)
      covered = record.offset + record.length
      for (const block of record.blocks) {
        const key = record.keys[block.key] as BlockKey
        const { size, uncompressedSize } = block
        const location = { segment: found, offset: record.offset + block.offset, size, uncompressedSize }
        yield { key, ...location, read: () => readBlock(files, key, location) }
      }
    }
    skipTo(size)
  } finally {
    await files.close()
  }
}

async function readBlock(
  file: Awaited<ReturnType<typeof openSegment>>,
  key: BlockKey,
  { segment, offset, size, uncompressedSize }: Location
): Promise<Uint8Array | undefined> {
  return await verifiedBlock(key, { bytes: await file.read(segment.number, offset, size), uncompressedSize })
}
