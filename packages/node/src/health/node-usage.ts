/** Disk usage of every online node of a private network, collected by RPC. */
import { bool, decode, encode, type PeerId, struct, varint } from '@cairn/core'
import type { NodeUsage } from '../api/node.ts'
import type { Shell } from '../shell/shell.ts'
import { askNodes, onlineNodes } from './ask-nodes.ts'

type NodeUsageDeps = Pick<Shell, 'id' | 'claimer' | 'core' | 'store' | 'transport' | 'rpcHandlers'>

const SUBJECT = 'node-usage'
const response = struct({ diskBytes: varint, capacity: varint, full: bool, readOnly: bool })

export function serveNodeUsage(shell: NodeUsageDeps): void {
  if (shell.claimer.shared) shell.rpcHandlers.set(SUBJECT, async () => encode(response, localUsage(shell)))
}

function localUsage({ store }: NodeUsageDeps): Omit<NodeUsage, 'id'> {
  const { diskBytes, capacity, full, readOnly } = store.usage()
  return { diskBytes, capacity, full, readOnly }
}

/** Leaves out the nodes that do not answer in time, or run version 0.1.0. */
export async function nodeUsages(shell: NodeUsageDeps): Promise<NodeUsage[]> {
  const peers = shell.claimer.shared ? onlineNodes(shell).filter((id) => id !== shell.id) : []
  const answers = await askNodes(peers, async (peer: PeerId) => {
    const answer = await shell.transport.ask(peer, SUBJECT, new Uint8Array())
    return answer === undefined ? [] : [{ id: peer, ...decode(response, answer) }]
  })
  return [{ id: shell.id, ...localUsage(shell) }, ...[...answers.values()].flat()]
}
