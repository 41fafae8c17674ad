/** Pin listings of nodes up to 0.3.0. They include the pins of strangers, which only the refs tell apart. */
import type { PeerId } from '@cairn/core'
import { hasOneOwner } from '@cairn/core'
import { infoOf } from './missing-owners.ts'
import type { NodeAt, Nodes } from './nodes.ts'
import type { Pin } from './types.ts'

interface PinRef {
  root: string
  metadata: Record<string, string>
}

export async function withPinOwners(
  nodes: Nodes,
  pins: Pin[],
  {
    node,
    owner: requested,
    signal
  }: { node: NodeAt; owner: string | undefined; signal: AbortSignal | undefined }
): Promise<Pin[]> {
  const { id, network } = await infoOf(nodes, node, signal)
  if (hasOneOwner(network) && requested === undefined)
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
