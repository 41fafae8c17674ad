/**
 * The real code of both 0.1.0 builds beside the current one. Their nodes are refused, and both sides log the
 * remedy; their CLIs and libraries keep working. Needs the git history and npm.
 */
// limit: 400 s
// release only
// beside others
import { readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { isDeltaBlock } from '@cairn/blocks'
import { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { checkOut } from '../support/earlier.ts'
import { eventually } from '../support/eventually.ts'
import { cairn, clientOf, kill, type Node, stop, type World, withNodes } from '../support/nodes.ts'

const WAIT_MS = 90_000
const BUCKET = 'busy'
const ADVICE = 'it runs cairn 0.1.0. Upgrade that node'
/** What 0.1.0 makes of the refusal. Its log omits the hint. */
const OLD_MESSAGE = /version 1002/
const OLD_HINT = 'update cairn on this machine'
const PUBLIC = ['--public', '--testnet', '--local']

type Earlier = { main: string }

function logged({ name, events }: Node, text: string | RegExp): Promise<true> {
  return eventually(`${name} logs ${text}`, WAIT_MS, () => {
    return events.some((event) => JSON.stringify(event).match(text)) ? true : undefined
  })
}

async function joinFails(world: World, invite: string, text: string, earlier?: Earlier): Promise<void> {
  const home = join(world.folder, crypto.randomUUID())
  const { exit, stderr } = await cairn(['join', invite, '--home', home], earlier)
  assert.is(exit, 1, stderr)
  assert.match(stderr, text)
}

/** In a private network the handshake shows the version, whichever side dials. Returns the current node. */
async function refusedByHandshake(world: World, earlier: Earlier): Promise<Node> {
  const [old, current] = await Promise.all([
    world.start('old', earlier),
    world.start('current', { flags: ['--replicas', '1'] })
  ])
  await joinFails(world, await clientOf([old]).invite(), ADVICE)
  await logged(old, OLD_MESSAGE)
  await kill([old])
  await joinFails(world, await clientOf([current]).invite({ lifetimeMs: Infinity }), OLD_HINT, earlier)
  await logged(current, ADVICE)
  return current
}

/** A node that skips 0.2.0 in a running network dials its old peer while it starts. */
async function refusedAtStart(world: World, earlier: Earlier): Promise<void> {
  const [old, other] = (await world.network(2, earlier)) as [Node, Node]
  await eventually('the peer is remembered', WAIT_MS, async () => {
    const members = await readFile(join(other.home, 'members.json'), 'utf8').catch(() => '')
    return members.includes(old.id) ? true : undefined
  })
  await stop([other])
  const upgraded = await world.restart(other, {})
  await logged(upgraded, ADVICE)
  await kill([old, upgraded])
}

/** In an open or public network only the gossip does. */
async function refusedByGossip(world: World, earlier: Earlier, flags: string[]): Promise<void> {
  const current = await world.start('founder', { flags })
  const invite = await clientOf([current]).invite()
  const old = await world.start('joiner', { ...earlier, join: invite, flags: flags.slice(2) })
  await logged(current, ADVICE)
  await logged(old, OLD_MESSAGE)
  assert.is((await clientOf([current]).status()).alive, 1)
  await kill([old, current])
}

/** Prints the keys that the old library lists, or its error. With a root, it reads that instead. */
const OLD_PROGRAM = `
import { createClient } from './index.ts'
const [url, token, root] = process.argv.slice(2)
const client = createClient({ url, token })
const found = []
try {
  if (root === undefined) for await (const { key } of client.bucket('${BUCKET}').list()) found.push(key)
  else for await (const { name } of client.ls(root)) found.push(name)
  console.log(JSON.stringify(found))
} catch (error) {
  console.log(JSON.stringify(error.code))
}
`

/** Calls `read` at a delta, and goes on writing, so that the bucket is not folded for being idle. */
async function whileBusy(node: Node, read: (acknowledged: string[], root: string) => Promise<void>) {
  const client = clientOf([node])
  const keys: string[] = []
  const write = async (): Promise<void> => {
    const key = crypto.randomUUID()
    await client.bucket(BUCKET).put(key, key)
    keys.push(key)
  }
  let root: CID
  const untilMs = performance.now() + WAIT_MS
  do {
    assert.ok(performance.now() < untilMs, 'the busy bucket got no delta')
    await write()
    root = CID.parse(`${(await client.refs.get(BUCKET, { latest: true })).root}`)
  } while (!isDeltaBlock({ cid: root, bytes: await client.getBlock(root) }))
  let isDone = false
  const reading = read([...keys], `${root}`).finally(() => {
    isDone = true
  })
  const writing = async () => {
    while (!isDone) await write()
  }
  await Promise.all([reading, writing()])
}

const upgrade = suite('0.1.0')

upgrade(
  '3422303: its node is refused in private, open and public networks, and its CLI works',
  withNodes(async (world) => {
    const earlier = checkOut('3422303', join(world.folder, 'earlier'))
    if ('missing' in earlier) return console.log(`SKIPPED: ${earlier.missing}`)
    const current = await refusedByHandshake(world, earlier)
    const file = join(world.folder, 'file')
    await writeFile(file, 'by the old CLI')
    const put = await cairn(['--home', current.home, 'put', file, '--name', 'old'], earlier)
    assert.is(put.exit, 0, put.stderr)
    const { stdout, stderr } = await cairn(['--home', current.home, 'cat', 'old'], earlier)
    assert.is(stdout, 'by the old CLI', stderr)
    await kill([current])

    await refusedByGossip(world, earlier, ['--open'])
    const founder = await world.start('public', { flags: PUBLIC })
    for (const invite of [await clientOf([founder]).invite(), founder.addresses[0] ?? '']) {
      await joinFails(world, invite, OLD_HINT, earlier)
    }
  })
)

upgrade(
  '892b72d2: its node is refused, and its CLI and library get the whole of a busy bucket or an error',
  withNodes(async (world) => {
    const earlier = checkOut('892b72d2', join(world.folder, 'earlier'))
    if ('missing' in earlier) return console.log(`SKIPPED: ${earlier.missing}`)
    await refusedByGossip(world, earlier, PUBLIC)
    await refusedAtStart(world, earlier)
    const current = await refusedByHandshake(world, earlier)

    const main = join(dirname(earlier.main), '../../client/src/program.ts')
    await writeFile(main, OLD_PROGRAM)
    const oldLibrary = async (...root: string[]): Promise<string[] | string> => {
      const { stdout, stderr, exit } = await cairn([current.url, current.token, ...root], { main })
      assert.is(exit, 0, stderr)
      return JSON.parse(stdout)
    }
    await whileBusy(current, async (acknowledged, root) => {
      assert.is(await oldLibrary(root), 'BAD_DAG')
      const listed = await oldLibrary()
      assert.equal(
        acknowledged.filter((key) => !listed.includes(key)),
        []
      )
    })
    await whileBusy(current, async (acknowledged) => {
      const key = acknowledged.at(-1)
      const { stdout, stderr } = await cairn(['--home', current.home, 'cat', `${BUCKET}/${key}`], earlier)
      assert.is(stdout, key, stderr)
    })
  })
)

upgrade.run()
