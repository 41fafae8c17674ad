/**
 * Restore from the blocks on one disk, without a node. Names and titles are not stored with blocks, so the
 * backups are found by their form: an encrypted root that the key opens, or a tree that a claim group lists.
 */
import {
  CLAIM_GROUP_ENTRIES,
  CODECS,
  cidOfKey,
  cidOfLink,
  createOpener,
  ENCRYPTED_ROOT_BYTES_MAX,
  encryptedRoot,
  type GetBlock,
  keyOf,
  linksOf,
  parseCid,
  parseDagPath,
  readDirectory,
  readNode,
  resolvePath,
  stat
} from '@cairn/blocks'
import { writeTree } from '@cairn/blocks/fs'
import { type BlockKey, CairnError, isUnreadable } from '@cairn/core'
import type { Context } from '../api/context.ts'
import type { RestoreOptions } from '../api/options.ts'
import type { RestoreResult } from '../api/results.ts'
import { metadataRestore } from '../files/apply-metadata.ts'
import { progressOf, targetOf } from './download.ts'
import { obstacles } from './obstacles.ts'
import { describePart } from './unreadable-parts.ts'

type Cid = RestoreResult['cid']

/** The blocks of a disk. */
export interface Disk {
  keysUpTo(bytes: number): BlockKey[]
  has(key: BlockKey): boolean
  get(key: BlockKey): Promise<Uint8Array | undefined>
}

interface Summary {
  files: number
  bytes: number
  /** The latest modification time in the tree, which stands for its date. */
  modifiedMs: number
}

export interface FoundTree extends Summary {
  root: Cid
  /** Its first few entries. */
  names: string[]
  /** Whether all its blocks are on the disk. If not, its files and bytes may be too few. */
  isComplete: boolean
}

const NAMES_SHOWN = 3

async function readerOf({ secret, signal }: Context, disk: Disk) {
  const stored: GetBlock = async (cid) => {
    signal.throwIfAborted()
    const bytes = await disk.get(keyOf(cid))
    if (bytes === undefined) throw new CairnError('NO_PROVIDER', `the block ${cid} is not on this disk`)
    return bytes
  }
  const key = await secret()
  return { stored, getBlock: createOpener(stored, key ? [key] : []).fetch as GetBlock }
}

/** The trees that this machine's key can read, newest first. `locked` counts those of other keys. */
export async function findOnDisk(
  context: Context,
  disk: Disk
): Promise<{ trees: FoundTree[]; locked: number }> {
  const { stored, getBlock } = await readerOf(context, disk)
  const roots = new Map<string, Cid>()
  // The root of a claim group is a folder of two entries too.
  for (const key of disk.keysUpTo(ENCRYPTED_ROOT_BYTES_MAX))
    for (const root of await rootsAt(cidOfKey(key, 'dag-pb'), stored)) roots.set(`${root}`, root)
  const summaries = new Map<string, Summary>()
  const complete = new Map<BlockKey, boolean>()
  const isComplete = async (cid: Cid): Promise<boolean> => {
    const key = keyOf(cid)
    if (cid.code === CODECS.raw) return disk.has(key)
    const known = complete.get(key)
    if (known !== undefined) return known
    const bytes = await disk.get(key)
    let hasAll = bytes !== undefined
    for (const link of bytes === undefined ? [] : linksOf(cid, bytes)) hasAll &&= await isComplete(link.cid)
    complete.set(key, hasAll)
    return hasAll
  }
  const trees: FoundTree[] = []
  let locked = 0
  for (const root of roots.values()) {
    try {
      const names: string[] = []
      if ((await stat(root, getBlock)).type === 'directory')
        for await (const { name } of readDirectory(root, getBlock))
          if (names.push(name) === NAMES_SHOWN) break
      trees.push({
        root,
        names,
        isComplete: await isComplete(root),
        ...(await summarize(root, getBlock, summaries))
      })
    } catch (error) {
      if (CairnError.is(error, 'WRONG_SECRET')) locked++
      else if (!isUnreadable(error)) throw error // without its top, nothing of a tree can be restored
    }
  }
  return { trees: trees.sort((a, b) => b.modifiedMs - a.modifiedMs), locked }
}

/** A disk has no codecs, so most of these blocks are small files, and fail to decode. */
async function rootsAt(cid: Cid, stored: GetBlock): Promise<Cid[]> {
  try {
    const bytes = await stored(cid)
    if (encryptedRoot(cid, bytes) !== undefined) return [cid]
    const node = readNode(cid, bytes)
    const list =
      node.type === 'directory' ? node.links.find(({ name }) => name === CLAIM_GROUP_ENTRIES) : undefined
    if (list === undefined) return []
    const entries = readNode(cidOfLink(list), await stored(cidOfLink(list)))
    return entries.type === 'directory' ? entries.links.map(cidOfLink) : []
  } catch (error) {
    if (!CairnError.is(error) || error.code === 'NEWER_VERSION') throw error
    return []
  }
}

/** @param known the folders so far, most of which the states of a backup share */
async function summarize(cid: Cid, getBlock: GetBlock, known: Map<string, Summary>): Promise<Summary> {
  const summary = known.get(`${cid}`) ?? { files: 0, bytes: 0, modifiedMs: 0 }
  if (known.has(`${cid}`)) return summary
  try {
    const bytes = await getBlock(cid)
    const node = readNode(cid, bytes)
    summary.modifiedMs = 1_000 * (node.attributes?.mtime?.seconds ?? 0)
    if (cid.code === CODECS.raw) return { ...summary, files: 1, bytes: bytes.length }
    if (node.type === 'file' || node.type === 'symlink')
      return { ...summary, files: 1, bytes: node.type === 'file' ? node.size : 0 }
    for await (const entry of readDirectory(cid, getBlock)) {
      const below = await summarize(entry.cid, getBlock, known)
      summary.files += below.files
      summary.bytes += below.bytes
      summary.modifiedMs = Math.max(summary.modifiedMs, below.modifiedMs)
    }
  } catch (error) {
    if (!isUnreadable(error)) throw error // `isComplete` reports it
  }
  known.set(`${cid}`, summary)
  return summary
}

export type DiskRestoreOptions = Pick<RestoreOptions, 'target' | 'force' | 'hardLinks' | 'owners' | 'xattrs'>

/** Writes all that the disk has of `ROOT` or `ROOT/PATH`, and then fails if something was missing. */
export async function restoreFromDisk(
  context: Context,
  disk: Disk,
  what: string,
  options: DiskRestoreOptions
): Promise<RestoreResult> {
  const startedMs = performance.now()
  const { getBlock } = await readerOf(context, disk)
  const { cid: root, path } = parseDagPath(what)
  const cid = await resolvePath(parseCid(root), path, getBlock)
  const { type, dagSize } = await stat(cid, getBlock)
  const target = await targetOf(options.target, path.at(-1) ?? root, type)
  const failed = obstacles(context.reporter)
  const metadata = metadataRestore(target, options)
  const showProgress = progressOf(context, dagSize)
  const written = await writeTree(cid, getBlock, target, {
    ...metadata.options,
    overwrite: options.force === true,
    atOnce: true,
    onProgress(progress) {
      metadata.record(progress)
      showProgress(progress)
    },
    onUnreadable(part, cause) {
      const hint = 'run the command again with another disk of the network, and the same target'
      failed.add(new CairnError(cause.code, `${describePart(part)}: ${cause.message}`, { cause, hint }))
    },
    onUnwritable: (_, error) => failed.add(error)
  })
  await metadata.finish(context.reporter).finally(() => failed.check(target, written.files))
  return { cid, path: target, ...written, tookMs: Math.round(performance.now() - startedMs) }
}
