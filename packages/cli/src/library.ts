/**
 * Library entry point of the published package: the client and an embedded node. libp2p loads with the first
 * node, so programs that only use the client never pay for it.
 */
import type { CairnNode, NodeOptions } from '@cairn/node/api'

export * from '@cairn/client'
export type { CairnNode, NodeOptions }

/** Runs a node in this process until its `stop` is called. */
export async function createNode(options: NodeOptions): Promise<CairnNode> {
  const { createNode: create } = await import('@cairn/node')
  return create(options)
}
