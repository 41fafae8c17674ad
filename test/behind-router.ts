/**
 * Nodes behind NAT, which no peer can dial. They store and serve blocks and connect back on request. Two
 * nodes behind the same router are assigned at most one replica of a block. Needs root, iproute2 and
 * nftables; no packet leaves the namespaces.
 */
// limit: 300 s
// beside others
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { PeerInfo } from '@cairn/client'
import { BEHIND_ROUTER } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { expectCopies, heldIn, keysToHold, makeTree, treeOf } from './support/data.ts'
import { eventually } from './support/eventually.ts'
import { WHY_NO_SPACES } from './support/netns.ts'
import { cairn, kill, type Node, stop, withNodes } from './support/nodes.ts'
import { withRouter } from './support/router.ts'

const REPAIR_MS = 120_000
/** Two rounds of reachability checks, whose dials time out after 10 s. */
const NOTICE_MS = 90_000

/** Runs a CLI command in the node's namespace and returns its output. */
async function ask(
  node: Node,
  ...args: string[]
): Promise<{ exit: unknown; stdout: string; stderr: string }> {
  return cairn([...args, '--home', node.home], { netns: node.options.netns as string })
}

async function peersOf(node: Node): Promise<PeerInfo[]> {
  const { stdout } = await ask(node, 'peers', '--json')
  return stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as PeerInfo)
}

/** Waits until a node reports exactly these nodes as behind NAT. */
async function hidden(by: Node, wanted: readonly Node[]): Promise<void> {
  await eventually(`${by.name} knows who is behind a router`, NOTICE_MS, async (report) => {
    const peers = await peersOf(by)
    const seen = new Set<string>(peers.filter(({ zone }) => zone === BEHIND_ROUTER).map(({ id }) => id))
    report([...seen].join())
    return seen.size === wanted.length && wanted.every(({ id }) => seen.has(id)) ? true : undefined
  })
}

async function healthy(node: Node): Promise<void> {
  await eventually('all blocks have their copies', REPAIR_MS, async (report) => {
    const { exit, stdout } = await ask(node, 'status', '--json')
    report(stdout)
    return exit === 0 ? true : undefined
  })
}

const router = suite('behind a router')

router('nodes behind NAT store, serve and fetch blocks, with at most one replica per router', async () => {
  if (WHY_NO_SPACES !== undefined) return console.log(`SKIPPED: ${WHY_NO_SPACES}`)
  await withRouter(({ outside, home }) =>
    withNodes(async (world) => {
      const at = (netns: string) => ({
        netns,
        flags: [
          '--repair-delay',
          '1s',
          '--listen',
          `/ip4/${netns === home ? '192.168.77.2' : '198.18.0.1'}/tcp/0`
        ]
      })
      const first = await world.start('first', at(outside))
      const invite = (await ask(first, 'invite')).stdout.trim()
      const joined = (name: string, netns: string) => world.start(name, { ...at(netns), join: invite })
      // Each of these initially meets as many peers that can dial it as peers that cannot.
      const inside = await Promise.all([joined('inner', home), joined('other', home)])
      const [second, third] = await Promise.all([joined('second', outside), joined('third', outside)])
      await hidden(first, inside)

      const tree = await treeOf(await makeTree(join(world.folder, 'tree'), { mebibytes: 3, small: 50 }))
      const put = await ask(first, 'put', tree.path, '-Q')
      assert.is(put.exit, 0, put.stderr)

      // A restarted node has no connection to the nodes behind NAT and must ask them to connect.
      await kill([first])
      const again = await world.restart(first)
      await hidden(again, inside)
      const out = join(world.folder, 'out')
      const got = await ask(again, 'get', put.stdout.trim(), '-o', out)
      assert.is(got.exit, 0, got.stderr)
      assert.ok((await readFile(join(out, 'large'))).equals(await readFile(join(tree.path, 'large'))))
      await healthy(again)

      const peers = await peersOf(again)
      const toHold = inside.map(({ id }) => keysToHold(peers, id, { keys: tree.keys, n: 3 }))
      await stop([again, second, third, ...inside])
      assert.is(new Set(toHold.flat()).size, toHold.flat().length, 'no block belongs on both')
      for (const [i, node] of inside.entries()) {
        const held = await heldIn(node.home, tree.keys)
        assert.equal(
          toHold[i]?.filter((key) => !held.has(key)),
          [],
          `${node.name} has what it must hold`
        )
      }
      assert.ok(toHold.flat().length > 0)
      // A surplus replica may also be there, but losing that site costs at most one of three replicas.
      await expectCopies(
        [again, second, third].map((node) => node.home),
        tree.keys,
        2
      )
    })()
  )
})

router.run()
