/**
 * Directories that are sharded by ranges of names, as a B-tree. Only encrypted trees have them. Unlike a HAMT
 * they are read in the order in which their files were packed, and the files of one page lie side by side.
 * An inner node is a shard without hash bits, whose links have the first name below them. The lowest nodes
 * are plain directories.
 */
import { badDag, type Link } from './dag-pb.ts'
import { compareNames } from './names.ts'

/** Nodes have about 128 links, so this is far more than any directory needs. */
const LEVELS_MAX = 8

export interface NameRange {
  readonly first: string
  /** The first name of the next range, if there is one. */
  readonly end: string | undefined
}

/**
 * Checks that a node's names ascend within its range, so that each is listed once and can be looked up.
 * @param range undefined for the root
 * @throws CairnError BAD_DAG
 */
export function checkRange(links: readonly Link[], range: NameRange | undefined, depth: number): void {
  if (depth > LEVELS_MAX) badDag(`a sharded directory has more than ${LEVELS_MAX} levels`)
  const isMisplaced = ({ name }: Link, i: number): boolean => {
    const { end } = rangeOf(links, i, range)
    return end !== undefined && compareNames(name, end) >= 0
  }
  if ((range !== undefined && links[0]?.name !== range.first) || links.some(isMisplaced))
    badDag('the names of a sharded directory are out of order')
}

/** The names below the link with this index. */
export function rangeOf(links: readonly Link[], index: number, parent: NameRange | undefined): NameRange {
  return { first: (links[index] as Link).name, end: links[index + 1]?.name ?? parent?.end }
}
