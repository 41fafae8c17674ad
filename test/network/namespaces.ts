/**
 * Leaving a network, and listening addresses, across a network namespace. See `join-namespaces.ts` for
 * joining, and `detection.ts` for partitions.
 */
// limit: 240 s
// own network
// beside others
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { eventually } from '../support/eventually.ts'
import { joined, type Space, spaces, WHY_NO_SPACES } from '../support/netns.ts'
import { cairn, clientOf, lastJson, MEET_MS, type Node, type World, withNodes } from '../support/nodes.ts'

const namespaces = suite('namespaces')

/** Declares a test that needs a namespace, and is skipped with a reason where there is none. */
function across(name: string, body: (world: World, space: Space) => Promise<void>): void {
  namespaces(
    name,
    withNodes(async (world) => {
      if (WHY_NO_SPACES !== undefined) return console.log(`SKIPPED: ${WHY_NO_SPACES}`)
      await spaces((space) => body(world, space))
    })
  )
}

/** Waits until the node sees members in exactly these states. */
async function sees(node: Node, states: readonly string[]): Promise<void> {
  await eventually(`${node.name} sees ${states.join(', ')}`, MEET_MS, async (report) => {
    const seen = (await clientOf([node]).peers()).map(({ state }) => state).sort()
    report(seen.join(', '))
    return seen.join() === [...states].sort().join() ? true : undefined
  })
}

across('a node joins by invite, transfers a file, and leaves gracefully', async (world, space) => {
  const near = await world.start('near', { flags: ['--listen', `${space.outer}:0`] })
  const far = await joined(world, space, await clientOf([near]).invite())
  await sees(near, ['alive', 'alive'])
  const there = { netns: space.name, env: { CAIRN_HOME: far.home } }
  const put = await cairn(['put', '-', '--json'], { ...there, stdin: 'from the other side' })
  assert.is(put.exit, 6, put.stdout + put.stderr) // reports two of three replicas
  const { cid, replicas } = lastJson(put.stdout) as { cid: string; replicas: number }
  assert.is(replicas, 2)
  const cat = await cairn(['cat', cid], { env: { CAIRN_HOME: near.home } })
  assert.is(cat.stdout, 'from the other side')
  const refused = await cairn(['leave', '--json'], there)
  assert.is(refused.exit, 11, `one copy of two would be left: ${refused.stdout}${refused.stderr}`)
  const left = await cairn(['leave', '--force', '--json'], there)
  assert.is(left.exit, 6, `it left, and says what is short now: ${left.stdout}${left.stderr}`)
  assert.is(await far.exited, 0)
  await sees(near, ['alive', 'left'])
})

across('a node listens only on loopback by default', async (world, space) => {
  const near = await world.start('near', { flags: ['--open'] })
  for (const address of near.addresses) assert.match(address, /^\/ip4\/127\.0\.0\.1\//)
  const port = /\/tcp\/(\d+)/.exec(near.addresses[0] ?? '')?.[1]
  const outside = `/ip4/${space.outer}/tcp/${port}/p2p/${near.id}`
  const far = await cairn(['join', '--home', `${world.folder}/far`, '--port', '0', '--json', outside], {
    netns: space.name
  })
  const { error } = lastJson(far.stdout) as { error: { code: string } }
  assert.is(error.code, 'UNREACHABLE', far.stdout)
  assert.is(far.exit, 3)
  assert.is(new URL(near.url).hostname, '127.0.0.1')
  const web = await cairn(['status', '--node', `http://${space.outer}:${new URL(near.url).port}`, '--json'], {
    netns: space.name
  })
  assert.is(web.exit, 3, 'nor can its interface be reached')
  const here = await cairn(['status', '--node', near.url], { env: { CAIRN_TOKEN: near.token } })
  assert.is(here.exit, 0, 'while from this machine it can')
})

namespaces.run()
