/**
 * Low-overhead polling of the demonstration network. Liveness is local knowledge and cheap to query. Counting
 * replicas surveys all nodes, so one node is polled and the others are asked only to confirm.
 */
import { type ClusterNode, clientOf, targetsOf, until } from '@cairn/cli'
import type { NodeInfo, NodeStatus } from '@cairn/client'

/** Polling interval in ms, and so the resolution of the reported durations. */
export const POLL_EVERY_MS = 250
/** A node's block count is considered stable once it has not changed for this many ms. */
const STILL_MS = 1_500

/** The number of nodes that each node considers alive or suspect, including itself. */
export async function aliveAt(nodes: readonly ClusterNode[]): Promise<number[]> {
  return Promise.all(
    nodes.map(async (node) => {
      const peers = await (await clientOf(targetsOf([node]))).peers()
      return peers.filter(({ state }) => state === 'alive' || state === 'suspect').length
    })
  )
}

export interface Short {
  blocks: number
  bytes: number
}

function shortOf({ byCopies, wanted, repairing }: NodeStatus): Short {
  return { blocks: byCopies.slice(0, wanted).reduce((sum, n) => sum + n, 0), bytes: repairing.bytes }
}

async function survey(node: ClusterNode): Promise<Short> {
  return shortOf(await (await clientOf(targetsOf([node]))).status())
}

/** Blocks with fewer than N replicas. Zero only if every node reports zero. */
export async function shortAt(nodes: readonly ClusterNode[]): Promise<Short> {
  for (const node of nodes) {
    const short = await survey(node)
    if (short.blocks > 0) return short
  }
  return { blocks: 0, bytes: 0 }
}

/** A node's local storage usage. */
export async function usageOf(node: ClusterNode): Promise<NodeInfo['usage']> {
  return (await (await clientOf(targetsOf([node]))).node()).usage
}

/** A node's usage once it is stable, or when the time limit expires. */
export async function settledUsage(
  node: ClusterNode,
  limits: { limitMs: number; signal: AbortSignal }
): Promise<NodeInfo['usage']> {
  let last = await usageOf(node)
  let sinceMs = performance.now()
  await until(
    async () => {
      const usage = await usageOf(node)
      if (usage.blocks !== last.blocks) sinceMs = performance.now()
      last = usage
      return performance.now() - sinceMs >= STILL_MS ? true : undefined
    },
    { ...limits, everyMs: POLL_EVERY_MS }
  )
  return last
}
