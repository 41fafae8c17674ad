/** Owners of pins and trash entries, which nodes up to 0.3.0 leave out of their answers. */
import type { PeerId } from '@cairn/core'
import { toNodeInfo } from './json.ts'
import type { NodeAt, Nodes } from './nodes.ts'
import type { NodeInfo, Pin } from './types.ts'

type Signal = AbortSignal | undefined
interface PinRef {
  root: string
  metadata: Record<string, string>
}

const infos = new WeakMap<NodeAt, NodeInfo>()

async function infoOf(nodes: Nodes, node: NodeAt, signal: Signal): Promise<NodeInfo> {
  const info = infos.get(node) ?? toNodeInfo(await nodes.json(node, { path: '/v1/node', signal }))
  infos.set(node, info)
  return info
}

/** Completes an item that a node has made itself. By default that is the node that is asked first. */
export async function withOwner<T extends { owner: PeerId }>(
  nodes: Nodes,
  item: T,
  { node = nodes.ranked()[0] as NodeAt, signal }: { node?: NodeAt; signal?: Signal } = {}
): Promise<T> {
  if (item.owner !== undefined) return item
  const { id, network } = await infoOf(nodes, node, signal)
  return { ...item, owner: network.owner ?? id }
}

/** Completes a listing. An old node lists the pins of strangers too, and only their refs tell them apart. */
export async function withPinOwners(
  nodes: Nodes,
  pins: Pin[],
  { node, owner: requested, signal }: { node: NodeAt; owner: string | undefined; signal: Signal }
): Promise<Pin[]> {
  if (pins.every(({ owner }) => owner !== undefined)) return pins
  const { id, network } = await infoOf(nodes, node, signal)
  if (!network.open && requested === undefined)
    return pins.map((pin) => ({ ...pin, owner: network.owner ?? id }))
  const byKey = new Map(pins.map((pin) => [`${pin.root} ${pin.createdMs} ${pin.name}`, pin]))
  const owned: Pin[] = []
  for (const owner of requested === undefined ? [id, ...(network.siblings ?? [])] : [requested as PeerId]) {
    const path = `/v1/refs?${new URLSearchParams({ owner, metadataKey: 'pin' })}`
    for (const { root, metadata } of ((await nodes.json(node, { path, signal })) as { refs: PinRef[] })
      .refs) {
      const pin = byKey.get(`${root} ${metadata.created} ${metadata.title}`)
      if (pin !== undefined) owned.push({ ...pin, owner })
    }
  }
  return owned
}
