/** A bucket named `b` whose log is open. */
import { randomBytes } from 'node:crypto'
import { facetsOf } from '@cairn/core'
import type { CairnNode } from '../../src/api/node.ts'
import { eventually, type Nodes, openNodes, shellOf } from './nodes.ts'
import { putObjects } from './objects.ts'

/** `refs.logs` for a hand-made shell that opens no log. */
export const NO_LOGS = { attach() {}, journal: { replayed: [], setLive() {}, hasSpace: () => false } }

export const refOf = (node: CairnNode) => ({ owner: shellOf(node).claimer.id, name: 'b' })
export const headerAt = (node: CairnNode) =>
  facetsOf(shellOf(node).refs.local(refOf(node))?.metadata).bucket?.log

export async function withBucket(count: number): Promise<Nodes> {
  const net = await openNodes(count)
  await net.at(0).buckets.create('b')
  return net
}

/** Writes until the last object is only in the log. Returns all objects. */
export async function writeIntoLog(node: CairnNode, bytes = 4_096): Promise<Map<string, Buffer>> {
  const written = new Map<string, Buffer>()
  await eventually(async () => {
    const [key, content, before] = [randomBytes(8).toString('hex'), randomBytes(bytes), headerAt(node)]
    await putObjects(node, 'b', { [key]: content })
    written.set(key, content)
    return before !== undefined && before.id === headerAt(node)?.id
  }, 'a write goes to the log')
  return written
}
