/** The pins of a rolling upgrade: made, listed and removed through nodes of both releases. */
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { eventually } from '../support/eventually.ts'
import { clientOf, type Node } from '../support/nodes.ts'

const WAIT_MS = 90_000

/** Each of the nodes makes two pins, and removes the oldest one. @param pinned their roots, oldest first */
export async function changePins(nodes: readonly Node[], pinned: string[]): Promise<void> {
  for (const node of nodes) {
    const client = clientOf([node])
    for (let i = 0; i < 2; i++) pinned.push(`${(await client.put(crypto.randomUUID(), { ack: 'one' })).cid}`)
    await client.pins.rm(pinned.shift() as string)
  }
}

export async function assertPins(nodes: readonly Node[], pinned: readonly string[]): Promise<void> {
  for (const node of nodes) {
    const listed = await Array.fromAsync(clientOf([node]).pins.list(), ({ root }) => `${root}`)
    assert.equal(listed.sort(), pinned.toSorted(), `the pins of ${node.name}`)
  }
}

/** Waits until an old node has so many files of refs, as it has once it knows the pins that it missed. */
export async function untilStored(node: Node, count: number): Promise<void> {
  await eventually(
    `${node.name} has ${count} refs`,
    WAIT_MS,
    async () => (await refFiles(node)) >= count || undefined
  )
}

export async function refFiles({ home }: Node): Promise<number> {
  return (await readdir(join(home, 'refs'))).filter((name) => name.endsWith('.ref')).length
}
