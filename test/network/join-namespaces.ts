/**
 * Joining between two machines, simulated by linked network namespaces: with an invite, or by mDNS without
 * one. Needs root and iproute2.
 */
// limit: 420 s
// beside others
import { execFileSync, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ROOT } from '../structure/tree.ts'
import { eventually } from '../support/eventually.ts'
import { cairn, lastJson, MEET_MS, type Node, stop, type World, withNodes } from '../support/nodes.ts'

const MAIN = join(ROOT, 'packages', 'cli', 'src', 'main.ts')
const FILE_BYTES = 3_000_000
/** A node is looked up after it has been missing for a minute, and again a minute later. */
const FOUND_MS = 150_000

interface Machines {
  a: string
  b: string
}

const ip = (...args: string[]): string => execFileSync('ip', args, { encoding: 'utf8', stdio: 'pipe' })

/** Two namespaces, 10.77.0.1 and 10.77.0.2. */
function connectMachines(): Machines {
  const tag = `cairn${process.pid}`
  const [a, b] = [`${tag}a`, `${tag}b`] as const
  for (const name of [a, b]) ip('netns', 'add', name)
  ip('-n', a, 'link', 'add', 'cable', 'type', 'veth', 'peer', 'name', 'cable', 'netns', b)
  for (const name of [a, b]) {
    for (const device of ['lo', 'cable']) ip('-n', name, 'link', 'set', device, 'up')
  }
  address({ a, b }, '10.77.0')
  return { a, b }
}

/** Assigns new addresses to both machines, as a new router would. */
function address({ a, b }: Machines, prefix: string): void {
  for (const [name, host] of [
    [a, 1],
    [b, 2]
  ] as const) {
    ip('-n', name, 'address', 'flush', 'dev', 'cable')
    ip('-n', name, 'address', 'add', `${prefix}.${host}/24`, 'dev', 'cable')
    ip('-n', name, 'route', 'replace', '224.0.0.0/4', 'dev', 'cable')
  }
}

function dropMachines({ a, b }: Machines): void {
  for (const name of [a, b]) ip('netns', 'del', name)
}

function whyNot(): string | undefined {
  if (process.getuid?.() !== 0) return 'network namespaces need root'
  try {
    ip('netns', 'list')
    return undefined
  } catch {
    return 'network namespaces need the command `ip`'
  }
}

function onMachines(body: (machines: Machines, world: World) => Promise<void>): () => Promise<void> {
  return async () => {
    const missing = whyNot()
    if (missing !== undefined) return console.log(`SKIPPED: ${missing}`)
    const machines = connectMachines()
    try {
      await withNodes((world) => body(machines, world))()
    } finally {
      dropMachines(machines)
    }
  }
}

const at = (host: number) => ['--listen', `/ip4/10.77.0.${host}/tcp/0`]

/** Runs a CLI command on the node's machine, because its API listens on that machine's loopback. */
async function on(node: Node, ...args: string[]): Promise<string> {
  const { netns } = node.options
  const { exit, stdout, stderr } = await cairn(
    [...args, '--home', node.home],
    netns === undefined ? {} : { netns }
  )
  assert.is(exit, 0, `cairn ${args.join(' ')}: ${stderr}`)
  return stdout.trim()
}

/** Returns a command's output whatever its exit code, since two nodes are always one replica short. */
async function reported({ home, options: { netns = '' } }: Node, ...args: string[]): Promise<string> {
  return (await cairn([...args, '--home', home], { netns })).stdout
}

async function aliveAt(netns: string, home: string, count: number, limitMs = MEET_MS): Promise<void> {
  await eventually(`the node of ${home} sees ${count} alive`, limitMs, async (report) => {
    const { exit, stdout, stderr } = await cairn(['status', '--json', '--home', home], { netns })
    report(stdout + stderr)
    return exit === 0 && lastJson(stdout).alive === count ? true : undefined
  })
}

const machines = suite('two machines')

machines(
  'the other machine can join with the invite, but not with the address alone',
  onMachines(async ({ a, b }, world) => {
    const first = await world.start('first', { netns: a, flags: at(1) })
    const invite = await on(first, 'invite')
    assert.match(invite, '/ip4/10.77.0.1/tcp/')
    const outside = join(world.folder, 'outside')
    const address = invite.slice(0, invite.indexOf('/cairn/'))
    const refused = await cairn(['start', '--home', outside, '--json', '--port', '0', ...at(2)], {
      netns: b,
      env: { CAIRN_JOIN: address }
    })
    assert.is(refused.exit, 8)
    assert.match(refused.stdout + refused.stderr, 'WRONG_SECRET')

    const second = await world.start('second', { netns: b, flags: at(2), join: invite })
    for (const [netns, { home }] of [
      [a, first],
      [b, second]
    ] as const)
      await aliveAt(netns, home, 2)
    const file = join(world.folder, 'file')
    const bytes = randomBytes(FILE_BYTES)
    await writeFile(file, bytes)
    const put = await cairn(['put', file, '-Q', '--home', first.home], { netns: a })
    assert.is(put.exit, 6, `two of three replicas: ${put.stderr}`)
    const copy = join(world.folder, 'copy')
    await on(second, 'get', put.stdout.trim(), '-o', copy)
    execFileSync('cmp', [file, copy])
  })
)

machines(
  'the other machine joins an open network by mDNS, without an address',
  onMachines(async ({ a, b }, world) => {
    const first = await world.start('first', { netns: a, flags: ['--open', '--mdns', ...at(1)] })
    const home = join(world.folder, 'second')
    const args = ['join', '--home', home, '--port', '0', '--while-pid', String(process.pid), ...at(2)]
    const second = spawn('ip', ['netns', 'exec', b, process.execPath, ...process.execArgv, MAIN, ...args], {
      stdio: 'ignore'
    })
    const gone = once(second, 'exit')
    try {
      await aliveAt(a, first.home, 2)
      await aliveAt(b, home, 2)
    } finally {
      second.kill('SIGKILL')
      await gone
    }
  })
)

machines(
  'after all addresses change, nodes report the missing peers and rediscover them automatically',
  onMachines(async ({ a, b }, world) => {
    const anywhere = ['--listen', '/ip4/0.0.0.0/tcp/0']
    const first = await world.start('first', { netns: a, flags: anywhere })
    const second = await world.start('second', { netns: b, flags: anywhere, join: await on(first, 'invite') })
    await aliveAt(a, first.home, 2)
    await stop([first, second])
    address({ a, b }, '10.88.0')
    const again = [await world.restart(first), await world.restart(second)]
    await eventually(`${second.name} is missed`, MEET_MS, async (report) => {
      const status = await reported(first, 'status')
      report(status)
      return status.includes(`offline: ${second.name}`) ? true : undefined
    })
    for (const { options, home } of again) await aliveAt(options.netns as string, home, 2, FOUND_MS)
    for (const { events } of again) {
      const alone = events.filter(
        ({ event, text }) => event === 'log' && String(text).includes('no answer from')
      )
      assert.is(alone.length, 1)
    }
  })
)

machines.run()
