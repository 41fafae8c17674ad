/**
 * Blocks that a ref already retains, which an update need not send or claim again. Tracks directories,
 * symlinks and file roots, not leaves: a file whose root is retained is retained whole.
 */
import { recordCids } from '@cairn/blocks'
import { CairnError, keptRoots } from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { FetchBlock } from '../download/fetch-blocks.ts'
import { walkFrom } from '../download/get.ts'
import type { Reading } from '../encryption/decrypting-reader.ts'
import type { UploadBlock, UploadBlocks } from '../nodes/upload-blocks.ts'
import { nameNow } from './read-before-update.ts'
import type { Ref, Refs } from './ref-types.ts'

/**
 * The most entries of a tree that are remembered, at some 130 bytes each. A larger tree is sent as a whole.
 */
const ENTRIES_MAX = 500_000

export interface Kept {
  /** The sequence of the ref when it was looked at. */
  readonly sequence: number
  has(cid: CID): boolean
  /** For an encrypted root: its files, by the CIDs that they have in a plain tree. */
  readonly encrypted?: ReadonlyMap<string, CID> | undefined
}

/** What a ref points to, and the earlier roots that it keeps, the latest first. */
export function rootsKept({ root, history, keep }: Pick<Ref, 'root' | 'history' | 'keep'>): CID[] {
  const past = history.map((one) => ({ sequence: one.sequence, root: one.root?.bytes }))
  return keptRoots({ root: root?.bytes, history: past, keep }).map((bytes) => CID.decode(bytes))
}

/** Records of the digests of what it keeps, that of the latest put first. */
export function recordsKept({ root, keep, metadata }: Pick<Ref, 'root' | 'keep' | 'metadata'>): CID[] {
  if (root === undefined) return []
  return recordCids(metadata.digests).slice(0, keep + 1)
}

/** Undefined where there is no ref, and where what it keeps may lapse before it is updated. */
export async function keptBelow(
  refs: Pick<Refs, 'get' | 'owners'>,
  fetchBlock: FetchBlock,
  name: string,
  { signal, files }: { signal: AbortSignal | undefined; files: Reading['files'] }
): Promise<Kept | undefined> {
  try {
    const now = await nameNow(refs, name, signal)
    if (now?.root === undefined || now.lifetimeMs > 0) return undefined
    const { root, sequence } = now
    const kept = new Set<string>()
    for await (const { cid } of walkFrom(fetchBlock, root, signal)) {
      kept.add(`${cid}`)
      if (kept.size > ENTRIES_MAX) return undefined
    }
    return { sequence, has: (cid) => kept.has(`${cid}`), encrypted: await files(root, signal) }
  } catch (error) {
    if (CairnError.is(error) && EXPECTED.includes(error.code)) return undefined
    throw error
  }
}

/** With these errors there is no ref, or not all of it can be read. Then everything is looked at. */
const EXPECTED: readonly CairnError['code'][] = [
  'NOT_FOUND',
  'NO_PROVIDER',
  'BAD_DAG',
  'UNSAFE_PATH',
  'WRONG_SECRET'
]

/** The blocks that the ref does not keep yet. Of none the root goes, to learn how many copies it has. */
export async function* withoutKept(blocks: UploadBlocks, kept: Kept): UploadBlocks {
  try {
    let isNew = false
    let last: UploadBlock | undefined
    let next = await blocks.next()
    for (; next.done !== true; next = await blocks.next()) {
      last = next.value
      if (last.beside !== true && kept.has(last.cid)) continue
      isNew = true
      yield last
    }
    if (!isNew && last !== undefined) yield { ...last, beside: true }
    return next.value
  } finally {
    await blocks.return(undefined as never) // the source is closed even if the reader stops early
  }
}
