/** Owners of pins and trash entries, which nodes up to 0.3.0 leave out of their answers. */
import type { PeerId } from '@cairn/core'
import { toNodeInfo } from './json.ts'
import type { NodeAt, Nodes } from './nodes.ts'
import type { NodeInfo } from './types.ts'

type Signal = AbortSignal | undefined

const infos = new WeakMap<NodeAt, NodeInfo>()

export async function infoOf(nodes: Nodes, node: NodeAt, signal: Signal): Promise<NodeInfo> {
  const info = infos.get(node) ?? toNodeInfo(await nodes.json(node, { path: '/v1/node', signal }))
  infos.set(node, info)
  return info
}

/** Completes an item that a node has made itself. By default that is the node that is asked first. */
export async function withOwner<T extends { owner?: PeerId }>(
  nodes: Nodes,
  item: T,
  { node = nodes.ranked()[0] as NodeAt, signal }: { node?: NodeAt; signal?: Signal } = {}
): Promise<T> {
  if (item.owner !== undefined) return item
  const { id, network } = await infoOf(nodes, node, signal)
  return { ...item, owner: network.owner ?? id }
}
