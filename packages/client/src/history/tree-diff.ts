/** Difference of two stored trees. Equal subtrees are not read, so the cost follows the change. */
import { CODECS, type GetBlock, readDirectory, stat, walk } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'

/** A file or symlink. Directories differ only through their contents. */
export interface Change {
  /** Empty if the tree is a single file. */
  path: string
  what: 'added' | 'changed' | 'removed'
}

/** The entries of a directory whose types are read at once. An estimate: one client batch. */
const READS_AT_ONCE = 32

interface Pair {
  path: readonly string[]
  before?: CID | undefined
  after?: CID
}

interface Side {
  cid: CID
  isDirectory: boolean
}

/** Without `before`, all files are added. */
export function diffTrees(before: CID | undefined, after: CID, getBlock: GetBlock): AsyncGenerator<Change> {
  return diffPairs([{ path: [], before, after }], getBlock)
}

async function* diffPairs(pairs: readonly Pair[], getBlock: GetBlock): AsyncGenerator<Change> {
  const different = pairs.filter(({ before, after }) => before?.equals(after) !== true)
  const sideOf = async (cid: CID | undefined): Promise<Side | undefined> =>
    cid && { cid, isDirectory: cid.code !== CODECS.raw && (await stat(cid, getBlock)).type === 'directory' }
  const read = ({ path, before, after }: Pair) => Promise.all([path, sideOf(before), sideOf(after)])
  for (let at = 0; at < different.length; at += READS_AT_ONCE) {
    for (const [path, before, after] of await Promise.all(
      different.slice(at, at + READS_AT_ONCE).map(read)
    )) {
      if (before === undefined || before.isDirectory !== after?.isDirectory) {
        for await (const file of filesOf(path, before, getBlock)) yield { path: file, what: 'removed' }
        for await (const file of filesOf(path, after, getBlock)) yield { path: file, what: 'added' }
      } else if (before.isDirectory) {
        yield* diffPairs(await childPairs(path, { before: before.cid, after: after.cid }, getBlock), getBlock)
      } else yield { path: path.join('/'), what: 'changed' }
    }
  }
}

async function* filesOf(
  path: readonly string[],
  side: Side | undefined,
  getBlock: GetBlock
): AsyncGenerator<string, void> {
  if (side === undefined) return
  if (!side.isDirectory) return yield path.join('/')
  for await (const entry of walk(side.cid, getBlock, { readAhead: READS_AT_ONCE }))
    if (entry.type !== 'directory') yield [...path, ...entry.path].join('/')
}

/** The entries of two directories, paired by name and sorted. */
async function childPairs(
  path: readonly string[],
  directories: Record<'before' | 'after', CID>,
  getBlock: GetBlock
): Promise<Pair[]> {
  const pairs = new Map<string, Pair>()
  for (const side of ['before', 'after'] as const) {
    for await (const { name, cid } of readDirectory(directories[side], getBlock))
      pairs.set(name, { ...(pairs.get(name) ?? { path: [...path, name] }), [side]: cid })
  }
  return [...pairs].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, pair]) => pair)
}
