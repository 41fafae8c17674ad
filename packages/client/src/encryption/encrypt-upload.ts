/** Client-side encryption of uploads. Nodes receive only ciphertext. */
import {
  accessTo,
  type Block,
  CHUNK_BYTES,
  CODECS,
  createPacker,
  createSealer,
  createSealQueue,
  type DirectoryLayout,
  isPacked,
  isVersion1,
  type PackerOptions,
  type Sealer,
  type SealerOptions,
  sealLabel,
  textOfCid
} from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import type { UploadBlock, UploadBlocks } from '../nodes/upload-blocks.ts'
import type { EncryptedFiles } from './file-map.ts'
import { type EncryptContext, reuseSubtree } from './subtree.ts'

/** Files that were skipped because they are already stored encrypted. */
export interface StoredFiles extends Pick<EncryptContext, 'reader' | 'signal'> {
  files: EncryptedFiles
  /** Default: through `reader`. */
  readLeaf?: (leaf: CID) => Promise<Uint8Array>
}

/** Starts the import of the plain tree. */
export type PlainBlocks = (layout?: DirectoryLayout) => UploadBlocks

interface EncryptOptions extends Pick<SealerOptions, 'compresses'> {
  stored: StoredFiles | undefined
  /** Selects the small files that share pages. By default, none. */
  packs?: PackerOptions['packs'] | undefined
}

export async function* encrypted(
  plain: PlainBlocks,
  secret: Uint8Array,
  { stored, compresses, packs }: EncryptOptions
): UploadBlocks {
  const sealer = createSealer(secret, { compresses })
  const queue = createSealQueue()
  const packer =
    packs && createPacker(secret, sealer, { queue, packs, stored: stored && storedPages(stored) })
  const blocks = plain(packer)
  const unreported = { bytes: 0 }
  let hasTreeBlocks = false
  /** The bytes of the files that were read since progress was last queued. */
  let readBytes = 0

  const queueProgress = (): void => {
    const bytes = readBytes
    readBytes = 0
    queue.add(() => {
      unreported.bytes += bytes
    })
  }
  /** Returns whether the step needs the block's own bytes, which the next read may overwrite. */
  const queueBlock = async (block: UploadBlock): Promise<boolean> => {
    const { cid, bytes, beside } = block
    if (cid.code !== CODECS.raw) {
      queue.add(() => sealNode(block, sealer, stored), bytes.length)
      return false
    }
    const access = beside === true ? await storedRecordLeaf(cid, { stored, compresses }) : undefined
    if (access !== undefined) {
      queue.add(() => sealer.keep({ cid, access, start: 0, bytes: bytes.length, beside: true }))
      return false
    }
    const copy = (await compresses?.(cid)) === true ? new Uint8Array(bytes) : undefined
    const frame = copy && queue.compress(copy)
    queue.add(() => sealer.seal({ ...block, bytes: copy ?? bytes }, frame), bytes.length)
    return copy === undefined
  }

  try {
    let next = await blocks.next()
    for (; next.done !== true; next = await blocks.next()) {
      const { cid, bytes, beside } = next.value
      hasTreeBlocks ||= beside !== true
      if (beside !== true && cid.code === CODECS.raw) readBytes += bytes.length
      if (packer !== undefined && beside !== true) {
        const isTaken = await packer.take(next.value)
        for (let page = packer.queuePage(); page !== undefined; page = packer.queuePage()) {
          queueProgress()
          await page
          if (queue.isFull()) yield* withProgress(queue.runExcess(), unreported)
        }
        if (isTaken) continue
      }
      queueProgress()
      if (await queueBlock(next.value)) yield* withProgress(queue.runAll(), unreported)
      else if (queue.isFull()) yield* withProgress(queue.runExcess(), unreported)
    }
    yield* withProgress(queue.runAll(), unreported)
    const { cid, size, digests } = next.value
    // The tree is a single known file, so no directory has asked for it.
    if (stored !== undefined && !hasTreeBlocks)
      yield* reuseStoredFile({ cid: cid.bytes, size }, sealer, stored)
    const last = sealer.end(next.value, digests, packer?.hasUnpackedFiles())
    // Besides the set and the head, these are only full blocks of padding.
    const root = yield* withProgress(last, unreported, ({ bytes }) => bytes.length < CHUNK_BYTES)
    return { ...root, encrypted: { size, label: (name) => sealLabel(secret, root.cid, name) } }
  } finally {
    await blocks.return(undefined as never) // the source is closed even if the reader stops early
  }
}

async function* sealNode(
  node: Block,
  sealer: Sealer,
  stored: StoredFiles | undefined
): AsyncGenerator<UploadBlock, void> {
  if (stored !== undefined) yield* reuseStoredChildren(node.bytes, sealer, stored)
  for await (const block of sealer.seal(node)) yield { ...block, isInterior: true }
}

/**
 * Most leaves of the digest record are unchanged, and need not be compressed and encrypted again. Returns the
 * access of such a leaf, if it has the version that this upload would write.
 */
async function storedRecordLeaf(
  cid: CID,
  { stored, compresses }: EncryptOptions
): Promise<Uint8Array | undefined> {
  const previous = stored?.files.get(textOfCid(cid.bytes))
  const access = previous && accessTo(previous)
  if (access === undefined || isPacked(access)) return undefined
  const isCompressed = (await compresses?.(cid)) === true
  return isVersion1(access) === isCompressed ? undefined : access
}

function storedPages({ files, reader, readLeaf, signal }: StoredFiles): PackerOptions['stored'] {
  return {
    find: (file) => files.get(textOfCid(file.bytes)),
    directories: files.directories,
    read: readLeaf ?? ((leaf) => reader.fetchBlock(leaf, { signal }))
  }
}

/** Handles the children of a node that are not part of this upload. */
export async function* reuseStoredChildren(
  node: Uint8Array,
  sealer: Sealer,
  stored: StoredFiles
): AsyncGenerator<UploadBlock, void> {
  for (const link of sealer.missing(node)) yield* reuseStoredFile(link, sealer, stored)
}

async function* reuseStoredFile(
  { cid, size }: { cid: Uint8Array; size: number },
  sealer: Sealer,
  { files, ...options }: StoredFiles
): AsyncGenerator<UploadBlock, void> {
  const file = files.get(textOfCid(cid))
  if (file === undefined) throw new RangeError(`the linked block ${textOfCid(cid)} was not uploaded`)
  for await (const block of reuseSubtree({ sealer, ...options }, { cid: file, start: 0, bytes: size }))
    yield { ...block, fileBytes: 0 }
}

/** Attributes the file bytes that were read to the next block, for progress reporting. */
async function* withProgress<T>(
  blocks: AsyncGenerator<Block, T>,
  unreported: { bytes: number },
  isInterior = (block: UploadBlock): boolean => block.isInterior === true
): AsyncGenerator<UploadBlock, T> {
  let next = await blocks.next()
  for (; next.done !== true; next = await blocks.next()) {
    const fileBytes = unreported.bytes
    unreported.bytes = 0
    yield { ...next.value, fileBytes, isInterior: isInterior(next.value) }
  }
  return next.value
}
