/** A surplus replica with a claim of its own: the claim reaches the block's holders exactly once. */
// limit: 240 s
// beside others
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { cidOf, keyOf } from '@cairn/blocks'
import { openStore } from '@cairn/store'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { keysToHold } from '../support/data.ts'
import { eventually } from '../support/eventually.ts'
import {
  cairn,
  clientOf,
  healed,
  kill,
  MEET_MS,
  met,
  type Node,
  stop,
  type World,
  withNodes
} from '../support/nodes.ts'

const BYTES = 100_000
const CAPACITY_BYTES = 1024 * 1024 * 1024

const surplus = suite('surplus replicas')

/** Finds a block that, with one replica, is placed on `holder`, and without it on `next`. */
async function bytesFor(holder: Node, next: Node): Promise<Uint8Array> {
  const peers = await clientOf([holder]).peers()
  const others = peers.filter(({ id }) => id !== holder.id)
  for (;;) {
    const bytes = new Uint8Array(randomBytes(BYTES))
    const keys = [keyOf(cidOf(bytes))]
    const isFirst = (among: typeof peers, { id }: Node) => keysToHold(among, id, { keys, n: 1 }).length === 1
    if (isFirst(peers, holder) && isFirst(others, next)) return bytes
  }
}

async function aliveAt(node: Node, alive: number): Promise<void> {
  await eventually(`${node.name} sees ${alive} alive`, MEET_MS, async () =>
    (await clientOf([node]).status()).alive === alive ? true : undefined
  )
}

function blocksFetched({ events }: Node): number {
  return events.reduce((sum, { event, blocks }) => (event === 'repair' ? sum + Number(blocks) : sum), 0)
}

/** The number of live claims on this block on the disk of a stopped node. */
async function claimsOn({ home }: Node, bytes: Uint8Array): Promise<number | undefined> {
  const store = await openStore({ directory: join(home, 'store'), capacity: CAPACITY_BYTES })
  try {
    return (await store.stat(keyOf(cidOf(bytes))))?.claims.filter(({ live }) => live).length
  } finally {
    await store.close()
  }
}

surplus(
  'the holder adopts the claim of a surplus replica without refetching the block, and confirms it',
  withNodes(async (world: World) => {
    // The third node keeps a quorum for the name while the holder is down.
    const nodes = await world.network(3, { flags: ['--replicas', '1'] })
    const [other, holder, third] = nodes as [Node, Node, Node]
    const bytes = await bytesFor(holder, other)
    assert.is((await clientOf([holder]).put(bytes)).replicas, 1)
    await kill([holder])
    await aliveAt(other, 2)
    // Putting the same data under a name now adds a claim on a non-holder.
    const { cid } = await clientOf([other]).put(bytes)
    await clientOf([other]).refs.set('strays', cid)
    const again = await world.restart(holder)
    await met([other, again, third])
    await healed([other, again, third], MEET_MS)
    // It can leave once the holder has all of its data, including the second claim.
    const left = await cairn(['leave', '--home', other.home])
    assert.is(left.exit, 0, left.stderr)
    assert.ok(blocksFetched(again) <= 1, `fetched ${blocksFetched(again)} times`)
    await stop([again])
    assert.is(await claimsOn(again, bytes), 2)
  })
)

surplus.run()
