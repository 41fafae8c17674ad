/**
 * Blocks that a ref already retains, which an update need not send or claim again. Tracks directories,
 * symlinks, file roots, the content below a file's attributes, and the digest record. The other blocks of a
 * file are retained with its root.
 */
import { CODECS, idOfCid, isInlined, readNode, recordCids } from '@cairn/blocks'
import { CairnError, DAMAGED_MARK, keptRoots } from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { FetchBlock } from '../download/fetch-blocks.ts'
import { createDecryptingReader } from '../encryption/decrypting-reader.ts'
import { decodeLazy, type LazyCid } from '../encryption/file-map.ts'
import type { UploadBlock, UploadBlocks } from '../nodes/upload-blocks.ts'
import { currentRef } from './read-before-update.ts'
import type { Ref, Refs } from './ref-types.ts'

/** Maximum tree entries tracked, at up to 200 bytes of heap each, or 500 if encrypted. */
const ENTRIES_MAX = 2_500_000
/** Concurrent reads of nodes, most of which are tiny. */
const READS_MAX = 256

export interface Kept {
  /** The ref's sequence when it was read. */
  readonly sequence: number
  has(cid: CID): boolean
  /** For an encrypted root: its files, keyed by their unencrypted CIDs. */
  readonly encrypted?: ReadonlyMap<string, CID> | undefined
}

export interface KeptLimit {
  /** The most files and directories to track, or blocks of an encrypted tree. Default: 2,500,000. */
  entriesMax?: number | undefined
  /** Called if the tree has more. An update then reuses nothing, and claims every block again. */
  onTooLarge?: (() => void) | undefined
}

/** A ref's current root and its retained earlier roots, newest first. */
export function rootsKept({ root, history, keep }: Pick<Ref, 'root' | 'history' | 'keep'>): CID[] {
  const past = history.map((one) => ({ sequence: one.sequence, root: one.root?.bytes }))
  return keptRoots({ root: root?.bytes, history: past, keep }).map((bytes) => CID.decode(bytes))
}

/** The digest records of a ref's retained roots, newest first. */
export function retainedRecords({ root, keep, metadata }: Pick<Ref, 'root' | 'keep' | 'metadata'>): CID[] {
  if (root === undefined) return []
  return recordCids(metadata.digests).slice(0, keep + 1)
}

/** Undefined if the ref does not exist or has lost blocks, or if its content may expire before the update. */
export async function retainedContentOf(
  refs: Pick<Refs, 'get' | 'owners'>,
  fetchBlock: FetchBlock,
  name: string,
  options: KeptLimit & { signal?: AbortSignal | undefined; secrets: readonly Uint8Array[] }
): Promise<Kept | undefined> {
  const { signal, secrets, entriesMax = ENTRIES_MAX, onTooLarge } = options
  try {
    const current = await currentRef(refs, name, signal)
    if (current?.root === undefined || current.lifetimeMs > 0 || DAMAGED_MARK in current.metadata)
      return undefined
    const { root, sequence } = current
    const retained = await entriesBelow(root, entriesMax, (cid) => fetchBlock(cid, { signal }))
    if (retained === undefined) return void onTooLarge?.()
    for (const record of retainedRecords(current).slice(0, 1)) {
      const { dagBlocks } = await import('../download/walks.ts')
      const blocks = dagBlocks(record, (cid) => fetchBlock(cid, { signal }), { unread: true })
      for await (const { cid } of blocks) retained.add(idOfCid(cid.bytes))
    }
    const encrypted = await createDecryptingReader(fetchBlock, secrets).files(root, signal)
    return { sequence, has: (cid) => retained.has(idOfCid(cid.bytes)), encrypted }
  } catch (error) {
    if (CairnError.is(error) && EXPECTED.includes(error.code)) return undefined
    throw error
  }
}

/** The ids of the tracked blocks of a tree. Undefined if it is too large. */
async function entriesBelow(
  root: CID,
  entriesMax: number,
  get: (cid: CID) => Promise<Uint8Array>
): Promise<Set<string> | undefined> {
  const ids = new Set([idOfCid(root.bytes)])
  let entries = 0
  for (const pending: LazyCid[] = [root]; pending.length > 0; ) {
    const cids = pending
      .splice(-READS_MAX)
      .map(decodeLazy)
      .filter(({ code }) => code === CODECS['dag-pb'])
    const blocks = await Promise.all(cids.map((cid) => (isInlined(cid) ? cid.multihash.digest : get(cid))))
    for (const [i, cid] of cids.entries()) {
      const node = readNode(cid, blocks[i] as Uint8Array)
      if (node.type === 'symlink' || (node.type === 'file' && node.links.length > 1)) continue
      for (const link of node.links) {
        const { size } = ids
        if (ids.add(idOfCid(link.cid)).size === size || node.type === 'file') continue
        if (++entries > entriesMax) return undefined
        if (link.cid[1] !== CODECS.raw) pending.push(link.cid) // the second byte is the codec
      }
    }
  }
  return ids
}

/** Errors that mean the ref is missing or not fully readable. The update then reuses nothing. */
const EXPECTED: readonly CairnError['code'][] = [
  'NOT_FOUND',
  'NO_PROVIDER',
  'BAD_DAG',
  'UNSAFE_PATH',
  'WRONG_SECRET'
]

/**
 * Filters out the blocks that the ref already retains. If none is left, yields the last one, to learn its
 * replica count.
 */
export async function* withoutRetained(blocks: UploadBlocks, kept: Kept): UploadBlocks {
  try {
    let isNew = false
    let last: UploadBlock | undefined
    let next = await blocks.next()
    for (; next.done !== true; next = await blocks.next()) {
      last = next.value
      if (kept.has(last.cid)) continue
      isNew = true
      yield last
    }
    if (!isNew && last !== undefined) yield { ...last, beside: true }
    return next.value
  } finally {
    await blocks.return(undefined as never) // the source is closed even if the reader stops early
  }
}
