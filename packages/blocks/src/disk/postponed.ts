/**
 * Entries of an extraction that wait for a later round, because no node provides their blocks now. Each
 * retains the links and nodes that lead to its blocks, so no two holders need to be online together.
 */
import { readdir } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import type { CairnError } from '@cairn/core'
import type { UnreadablePart } from '../bucket/range.ts'
import { CODECS, type GetBlock } from '../dag/cid.ts'
import type { Step, WalkEntry } from '../tree/walk.ts'
import { onDisk } from './error.ts'
import { diskPath } from './path.ts'
import { statOf } from './resume.ts'

/** Limit on the postponed entries, at about 1 kB each in memory. Further ones are reported as unreadable. */
export const POSTPONED_MAX = 500_000

/** A file, with what its earlier rounds have left. */
export interface FileWrite {
  readonly path: string
  readonly entry: WalkEntry & { type: 'file' }
  readonly getBlock: GetBlock
  /** The bytes that were reported as progress. */
  reportedBytes: number
}

export type Postponed = { readonly part: UnreadablePart; readonly error: CairnError } & (
  | { readonly type: 'file'; readonly file: FileWrite }
  | { readonly type: 'step'; readonly step: Step }
)

/** Reads each node of one file only once. Nodes take about 50 bytes for each MiB of the file. */
export function retainingNodes(getBlock: GetBlock): GetBlock {
  let nodes: Map<string, Uint8Array> | undefined
  return async (cid) => {
    if (cid.code === CODECS.raw) return await getBlock(cid)
    const bytes = nodes?.get(`${cid}`) ?? (await getBlock(cid))
    nodes ??= new Map()
    nodes.set(`${cid}`, bytes)
    return bytes
  }
}

/** Sorts by folder, so that the entries of each are adjacent. */
export function byFolder(all: readonly Postponed[]): Postponed[] {
  return [...Map.groupBy(all, ({ part }) => dirname(part.path)).values()].flat()
}

/**
 * Returns a test for a path that leads to an entry with another spelling, as on a file system that ignores
 * case. A later round needs it, because it does not see the names that the earlier ones have written.
 */
export function aliasTest(): (path: string) => Promise<boolean> {
  let listed: { folder: string; names: ReadonlySet<string> } | undefined
  return async (path) => {
    if ((await statOf(path)) === undefined) return false
    const [folder, name] = [dirname(path), basename(path)]
    if (listed?.folder !== folder || !listed.names.has(name))
      listed = { folder, names: new Set(await onDisk(path, () => readdir(diskPath(folder)))) }
    return !listed.names.has(name)
  }
}
