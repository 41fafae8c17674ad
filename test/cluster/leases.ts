/**
 * Lease expiry in a public network with one-minute leases. Data is collected once its owner has been offline
 * for longer than that, while the data of an online owner stays.
 */
// limit: 300 s
// release only
// beside others
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { heldIn, makeTree, type Tree, treeOf } from '../support/data.ts'
import { eventually } from '../support/eventually.ts'
import { cairn, clientOf, type Node, stop, withNodes } from '../support/nodes.ts'

const RULES = ['ageing=1m', 'round=10s', 'lease-least=1m', 'lease-most=1m'].flatMap((rule) => [
  '--rule',
  rule
])
const SEATS_MS = 90_000
/** One lease and a few 2 s checks, plus a margin for a busy machine. */
const GONE_MS = 150_000
/** Blocks that a put stores in addition to its tree: the digest record. */
const RECORDS_MAX = 1

const POLL_MS = 1_000

const ask = (node: Node, ...args: string[]) => cairn([...args, '--home', node.home])

async function blocksOn(node: Node): Promise<number> {
  return (await clientOf([node]).node()).usage.blocks
}

const leases = suite('leases')

leases(
  "only an offline node's data is collected when its lease expires",
  withNodes(async (world) => {
    const first = await world.start('first', {
      flags: ['--public', '--testnet', '--local', '--replicas', '2', ...RULES]
    })
    const invite = (await ask(first, 'invite')).stdout.trim()
    const joined = (name: string) => world.start(name, { join: invite, flags: ['--local'] })
    const [second, third] = await Promise.all([joined('second'), joined('third')])
    await eventually('all have a seat', SEATS_MS, async (report) => {
      const peers = await clientOf([first]).peers()
      report(JSON.stringify(peers))
      return peers.length === 3 && peers.every(({ seat }) => seat !== undefined) ? true : undefined
    })
    const put = async (by: Node, seed: number): Promise<Tree> => {
      const tree = await treeOf(
        await makeTree(join(world.folder, by.name), { mebibytes: 3, small: 20, seed })
      )
      const done = await ask(by, 'put', tree.path, '-Q', '--no-encrypt')
      assert.is(done.exit, 0, done.stderr)
      return tree
    }
    const [stays, goes] = [await put(first, 1), await put(third, 2)]
    await stop([third])
    const own = new Set(stays.keys)
    await eventually(
      'the data of the third node is collected',
      GONE_MS,
      async (report) => {
        const now = await Promise.all([first, second].map(blocksOn))
        report(`${now} blocks, of which ${own.size} stay`)
        return now.every((blocks) => blocks <= own.size + RECORDS_MAX) ? true : undefined
      },
      POLL_MS
    )
    await stop([first, second])
    for (const node of [first, second]) {
      const held = await heldIn(node.home, [...stays.keys, ...goes.keys])
      assert.equal(
        goes.keys.filter((key) => held.has(key) && !own.has(key)),
        [],
        `${node.name} has let it go`
      )
      assert.ok(
        stays.keys.every((key) => held.has(key)),
        `${node.name} has what the first put`
      )
    }
  })
)

leases.run()
