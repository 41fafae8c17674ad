/**
 * Node-level DAG traversal that reports leaves by CID only. Yielding each leaf separately would cost several
 * promises.
 */
import type { CID } from 'multiformats/cid'
import { CODECS, canName, type GetBlock, keyOf } from '../dag/cid.ts'
import { depthFirst } from '../dag/depth-first.ts'
import { linksOf } from '../dag/links.ts'
import { checkDepth } from './walk.ts'

/** An interior block, and the leaves that it links to, in order. */
export interface DagNode {
  readonly cid: CID
  readonly leaves: readonly CID[]
  /** Whether all its children are leaves. */
  readonly isTwig: boolean
}

interface Step extends DagNode {
  readonly depth: number
  readonly leaves: CID[]
  isTwig: boolean
}

export interface NodesOptions {
  readAhead?: number
  /** Selects nodes to skip, with their subtrees. */
  skip?: (cid: CID) => boolean
}

/**
 * Yields every node of the DAG below `cid`, root first, depth first in link order. Nodes are deduplicated; a
 * leaf appears once per link. A leaf `cid` is yielded as a node without leaves and is not read. Links with
 * unsupported hashes are omitted.
 * @throws CairnError BAD_DAG for a block that does not match its codec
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
        const children = bytes === undefined ? [] : childNodes(step, bytes)
        step.isTwig = children.length === 0
        return children
      },
      skip: (step) => seen.has(nameOf(step.cid)) || skip?.(step.cid) === true,
      readAhead
    }
  )
  for await (const { item } of steps) yield item
}

/** The key includes the codec: the same bytes may have links under one codec and none under another. */
function nameOf(cid: CID): string {
  return `${cid.code} ${keyOf(cid)}`
}

/** Moves a node's leaf links to `leaves`, and returns its child nodes. */
function childNodes({ cid, depth, leaves }: Step, bytes: Uint8Array): Step[] {
  const children: Step[] = []
  for (const { cid: child } of linksOf(cid, bytes)) {
    checkDepth(depth)
    if (!canName(child)) continue
    if (child.code === CODECS.raw) leaves.push(child)
    else children.push({ cid: child, depth: depth + 1, leaves: [], isTwig: false })
  }
  return children
}
