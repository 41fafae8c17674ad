/**
 * Three homes behind different kinds of NAT, on lines of different lengths, and a server with one open port
 * and almost no space. Needs root, iproute2 and nftables; no packet leaves the namespaces.
 */
// limit: 480 s
// beside others
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { PeerInfo } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { expectCopies, makeTree, treeOf } from '../support/data.ts'
import { eventually } from '../support/eventually.ts'
import { run, WHY_NO_SPACES } from '../support/netns.ts'
import { cairn, kill, type Node, stop, withNodes } from '../support/nodes.ts'
import { OUTSIDE_IP, type Site, withRouters } from '../support/router.ts'

const REPAIR_MS = 120_000
/** Half a minute to notice a lost connection, and several rounds of reachability checks of up to 20 s. */
const NOTICE_MS = 180_000
/** Each check starts a process. */
const POLL_MS = 5_000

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

function bestPath(a: Site | undefined, b: Site): PeerInfo['path'] {
  if (a === b) return 'lan'
  return a?.kind === 'random' || b.kind === 'random' ? 'relayed' : 'punched'
}

/** Waits until a node sees each of the others at its site, connected by the best path. */
async function expectPaths(by: Node, relay: Node, sites: ReadonlyMap<Node, Site>): Promise<void> {
  const others = [...sites].filter(([node]) => node !== by)
  const expected = others.map(([{ id }, site]) => {
    const path = bestPath(sites.get(by), site)
    const via = path === 'relayed' ? relay.id : undefined
    return JSON.stringify([id, 'alive', path, `site ${site.externalIp}`, [relay.id], via])
  })
  await eventually(
    `${by.name} is connected to all homes`,
    NOTICE_MS,
    async (report) => {
      const seen = (await peersOf(by)).map(({ id, state, path, zone, relays, via }) =>
        JSON.stringify([id, state, path, zone, relays, via])
      )
      report(seen.join('\n'))
      return expected.every((one) => seen.includes(one)) ? true : undefined
    },
    POLL_MS
  )
}

async function healthy(node: Node): Promise<void> {
  await eventually(
    'all blocks have their copies',
    REPAIR_MS,
    async (report) => {
      const { exit, stdout } = await ask(node, 'status', '--json')
      report(stdout)
      return exit === 0 ? true : undefined
    },
    POLL_MS
  )
}

const router = suite('behind a router')

router('homes punch or use a relay, also after its restart and a new address', async () => {
  if (WHY_NO_SPACES !== undefined) return console.log(`SKIPPED: ${WHY_NO_SPACES}`)
  await withRouters(['resetting', 'random', 'double'], (outside, all) =>
    withNodes(async (world) => {
      const [resetting, random, double] = all as [Site, Site, Site]
      const firewall = 'type filter hook input priority 0; iif != lo tcp dport != 4001 ct state new drop;'
      run('ip', 'netns', 'exec', outside, 'nft', `table ip wall { chain in { ${firewall} }; }`)
      // Every home has the same addresses in its LAN, and on the bridge of its virtual machines.
      for (const { home } of all) {
        run('ip', '-n', home, 'link', 'add', 'virbr0', 'up', 'type', 'veth', 'peer', 'name', 'guest')
        run('ip', '-n', home, 'link', 'set', 'guest', 'up')
        run('ip', '-n', home, 'address', 'add', '192.168.122.1/24', 'dev', 'virbr0')
      }
      const flags = ['--capacity', '32MiB', '--listen', `${OUTSIDE_IP}:4001`]
      const server = await world.start('server', { netns: outside, flags })
      const invite = (await ask(server, 'invite')).stdout.trim()
      const sites = new Map<Node, Site>()
      const joined = async (name: string, site: Site, port = 4001) => {
        const node = await world.start(name, {
          netns: site.home,
          join: invite,
          flags: ['--listen', `0.0.0.0:${port}`]
        })
        sites.set(node, site)
        return node
      }
      const [desk, attic, second, third] = await Promise.all([
        joined('desk', resetting),
        joined('attic', resetting, 4002),
        joined('second', random),
        joined('third', double)
      ])
      await expectPaths(desk, server, sites)
      const { stdout } = await ask(third, 'status')
      assert.match(stdout, `behind a router, reachable through ${server.name}`)
      assert.match(stdout, `! ${server.name} is the only relay`)

      await kill([server])
      const advice = await eventually(
        'the doctor finds the other homes cut off',
        REPAIR_MS,
        async (report) => {
          const { stdout } = await ask(third, 'doctor')
          report(stdout)
          return stdout.includes(`node ${second.name} is behind a router`) ? stdout : undefined
        },
        POLL_MS
      )
      assert.match(advice, `may only seem offline: start ${server.name}`)
      assert.not.match(advice, `forget ${second.name}`)
      assert.is((await peersOf(third)).find(({ id }) => id === desk.id)?.path, 'punched')
      const again = await world.restart(server)
      await expectPaths(second, server, sites)
      random.renumber()
      double.renumber()
      await expectPaths(third, server, sites)
      await healthy(second)
      await expectPaths(second, server, sites)

      const tree = await treeOf(await makeTree(join(world.folder, 'tree'), { mebibytes: 3, small: 50 }))
      const put = await ask(second, 'put', tree.path, '--name', 'tree')
      assert.is(put.exit, 0, put.stderr)
      const out = join(world.folder, 'out')
      const got = await ask(again, 'get', 'tree', '-o', out)
      assert.is(got.exit, 0, got.stderr)
      assert.ok((await readFile(join(out, 'large'))).equals(await readFile(join(tree.path, 'large'))))
      await healthy(desk)
      await eventually(
        'a relayed home knows why',
        NOTICE_MS,
        async (report) => {
          const reasons = (await peersOf(second)).map(({ pathReason }) => pathReason).join('\n')
          report(reasons)
          return reasons.includes('hole punching failed: a router changes ports') ? true : undefined
        },
        POLL_MS
      )
      assert.match((await ask(second, 'peers')).stdout, `relayed via ${server.name}`)
      await stop([again, desk, attic, second, third])
      // Losing the home with two nodes costs one of three copies.
      await expectCopies([again.home, second.home, third.home], tree.keys, 2)
    })()
  )
})

router.run()
