/**
 * Node-level DAG traversal that reports leaves by CID only. Yielding each leaf separately would cost several
 * promises.
 */
import type { CID } from 'multiformats/cid'
import { CODECS, canName, type GetBlock, keyOf } from '../dag/cid.ts'
import { depthFirst } from '../dag/depth-first.ts'
import { linksOf } from '../dag/links.ts'
import { checkDepth } from './walk.ts'

/** A block that may lead to others, and the leaves that it links to, in order. */
export interface DagNode {
  readonly cid: CID
  readonly leaves: readonly CID[]
  /** Whether it links to leaves alone. */
  readonly isTwig: boolean
}

interface Step extends DagNode {
  readonly depth: number
  readonly leaves: CID[]
  isTwig: boolean
}

export interface NodesOptions {
  readAhead?: number
  /** Nodes to leave out, with all that is below them. */
  skip?: (cid: CID) => boolean
}

/**
 * Every node of the DAG below `cid`, itself first, depth first in the order of the links. A node comes once,
 * a leaf as often as something links to it. If `cid` is a leaf, it comes as a node without leaves, and is not
 * read. A link to what no block here can be named by is left out.
 *
 * @throws CairnError BAD_DAG for a block that is not what its CID says
 */
export async function* dagNodes(
  cid: CID,
  getBlock: GetBlock,
  { readAhead, skip }: NodesOptions = {}
): AsyncGenerator<DagNode, void> {
  keyOf(cid)
  const seen = new Set<string>()
  const steps = depthFirst<Step, Uint8Array | undefined>(
    { cid, depth: 0, leaves: [], isTwig: false },
    {
      fetch: ({ cid }) => (cid.code === CODECS.raw ? undefined : getBlock(cid)),
      expand(step, bytes) {
        seen.add(nameOf(step.cid))
        const below = bytes === undefined ? [] : nodesBelow(step, bytes)
        step.isTwig = below.length === 0
        return below
      },
      skip: (step) => seen.has(nameOf(step.cid)) || skip?.(step.cid) === true,
      readAhead
    }
  )
  for await (const { item } of steps) yield item
}

/** The codec is part of it: the same bytes may lead to others under one, and not under another. */
function nameOf(cid: CID): string {
  return `${cid.code} ${keyOf(cid)}`
}

/** Takes the leaves out of a node's links. Returns the nodes. */
function nodesBelow({ cid, depth, leaves }: Step, bytes: Uint8Array): Step[] {
  const below: Step[] = []
  for (const { cid: child } of linksOf(cid, bytes)) {
    checkDepth(depth)
    if (!canName(child)) continue
    if (child.code === CODECS.raw) leaves.push(child)
    else below.push({ cid: child, depth: depth + 1, leaves: [], isTwig: false })
  }
  return below
}
