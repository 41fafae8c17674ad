/**
 * Consistency of names under faults. Three devices that share a key update one name concurrently through real
 * nodes, while a node is killed and restarted, the network is partitioned, and a node is replaced. A long run
 * has more names and faults. The responses must show unique sequence numbers, no lost acknowledged update, a
 * single chain of records, and no stale read of the latest value. After each fault every device can update
 * again.
 */
// limit: 180 s
// own network
// beside others
import { hash } from 'node:crypto'
import { copyFile, mkdir, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { type Client, newSeed, type Ref, refKey } from '@cairn/client'
import { CairnError, type Random, readRef, seeded, shuffle } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cut, cut } from '../support/cuts.ts'
import { eventually } from '../support/eventually.ts'
import { type FakeClock, fakeClock } from '../support/faketime.ts'
import { type Hub, hub } from '../support/hub.ts'
import { WHY_NO_SPACES } from '../support/netns.ts'
import {
  clientOf,
  healed,
  kill,
  met,
  type Node,
  type StartOptions,
  signal,
  type World,
  withNodes
} from '../support/nodes.ts'

/**
 * Minimum updates per device and name, with as many reads. They continue while faults remain.
 * `CAIRN_UPDATES=220` gives at least 10,560 operations; `CAIRN_SEED` chooses the partitions.
 */
const UPDATES_IN_CI = 12
const UPDATES = Number(process.env.CAIRN_UPDATES ?? UPDATES_IN_CI)
const IS_LONG = UPDATES > UPDATES_IN_CI
/** Three devices update each name. While one waits for a paused node, so do the others. */
const NAMES = Array.from({ length: IS_LONG ? 8 : 1 }, (_, i) => `site-${i}`)
/** Errors that leave an operation's outcome unknown. The operation is retried. */
const UNDECIDED: readonly CairnError['code'][] = [
  'TOO_FEW_REPLICAS',
  'REF_CONFLICT',
  'UNREACHABLE',
  'TIMEOUT',
  'BUSY'
]

/** A short run injects only this many faults, simultaneously. */
const FAULTS_IN_CI = 3
const DEVICES = 3
const NODES = 4
/** Deadline for a wiped disk to regain all its blocks. */
const HEAL_MS = 60_000
/** Deadline for leaving, which needs the other nodes back. Their faults last seconds. */
const LEAVE_MS = 120_000
/** Deadline after a fault for every device to update a name. Allows several attempts with their timeouts. */
const AGAIN_MS = 60_000
/** The time between two faults. */
const REST_MS = IS_LONG ? 4_000 : 0

interface Reported {
  name: string
  device: number
  kind: 'set' | 'read'
  startedMs: number
  endMs: number
  /** 0 if the name does not exist. */
  sequence: number
  hash: string
  /** Hashes of its predecessors, as signed by the owner. */
  after: readonly string[]
}

/** The client has already verified the signatures. */
const READ = { sha256: (bytes: Uint8Array) => hash('sha256', bytes, 'buffer'), verify: () => true }

/** The history of all responses, and counts of undecided operations by cause. */
interface Account {
  network: string
  reported: Reported[]
  undecided: Map<string, number>
  /** Minimum number of remaining updates. */
  left: number
  /** True once there will be no more faults. */
  calm: boolean
}

async function attempt(
  account: Account,
  requested: Pick<Reported, 'name' | 'device' | 'kind'>,
  work: () => Promise<Ref>
): Promise<void> {
  const { kind } = requested
  const startedMs = performance.now()
  const report = (output: Pick<Reported, 'sequence' | 'hash' | 'after'>) =>
    account.reported.push({ ...requested, startedMs, endMs: performance.now(), ...output })
  try {
    const { sequence, hash, record } = await work()
    report({ sequence, hash, after: readRef(record, account.network, READ).predecessors })
  } catch (error) {
    if (kind === 'read' && CairnError.is(error, 'NOT_FOUND')) {
      report({ sequence: 0, hash: '', after: [] })
      return
    }
    if (!CairnError.is(error) || !UNDECIDED.includes(error.code)) throw error
    const what = `${kind} ${error.code}`
    account.undecided.set(what, (account.undecided.get(what) ?? 0) + 1)
  }
}

interface Writing {
  client: Client
  name: string
  device: number
  cid: string
}

async function write({ client, name, device, cid }: Writing, account: Account): Promise<void> {
  for (let i = 0; i < UPDATES || !account.calm; i++) {
    await attempt(account, { name, device, kind: 'set' }, () => {
      return client.refs.set(name, cid, { metadata: { by: `device ${device}, ${i}` }, settle: i % 2 === 0 })
    })
    await attempt(account, { name, device, kind: 'read' }, () => client.refs.get(name, { latest: true }))
    if (i < UPDATES) account.left--
  }
}

/** The consistency violations in a history; empty if there are none. */
function wrongs(reported: readonly Reported[]): string[] {
  const found: string[] = []
  const hashes = new Map<number, string>()
  for (const { sequence, hash } of reported) {
    const known = hashes.get(sequence)
    if (known !== undefined && known !== hash) found.push(`two records are ${sequence}`)
    hashes.set(sequence, hash)
  }
  for (const { sequence, hash, after } of reported) {
    const before = sequence > 1 ? hashes.get(sequence - 1) : undefined
    if (before !== undefined && !after.includes(before)) found.push(`${sequence} (${hash}) forks`)
  }
  for (const later of reported) {
    for (const earlier of reported) {
      if (earlier.endMs >= later.startedMs || earlier.sequence <= later.sequence) continue
      found.push(`a ${later.kind} of ${later.sequence} after a ${earlier.kind} of ${earlier.sequence}`)
    }
  }
  const sets = reported.filter(({ kind }) => kind === 'set').map(({ sequence }) => sequence)
  if (new Set(sets).size !== sets.length) found.push('a sequence was acknowledged twice')
  return found
}

/** A fault, applied to each node in turn. It is over when the promise resolves. */
type Fault = (at: Site, n: number) => Promise<void>

interface Site {
  world: World
  nodes: Node[]
  clocks: FakeClock[]
  /** Undefined if namespaces are unavailable. */
  net: Hub | undefined
  random: Random
}

const nodeAt = ({ nodes }: Site, n: number) => nodes[n % nodes.length] as Node
const STOP_MS = 3_000
/** In a long run, long enough for a partitioned node to be declared dead. */
const CUT_MS = IS_LONG ? 9_000 : 2_000
/** Restarts the node with the same data directory. */
async function again(site: Site, n: number): Promise<void> {
  site.nodes[n % site.nodes.length] = await site.world.restart(nodeAt(site, n))
}
const stop: (more: number) => Fault = (more) => async (site, n) => {
  const all = Array.from({ length: 1 + more }, (_, i) => nodeAt(site, n + i))
  signal(all, 'SIGSTOP')
  await wait(STOP_MS)
  signal(all, 'SIGCONT')
}
/** Devices still reach every node. */
const cutBy: (net: Hub, kind: Cut) => Fault =
  (net, kind) =>
  async ({ nodes, random }) => {
    const end = cut(net, kind, shuffle(random, [...nodes.keys()]))
    await wait(CUT_MS)
    await end()
  }

/** Leaves after handing over all data. Retries while other nodes are down and replicas would be lost. */
async function leave(node: Node): Promise<void> {
  await eventually(`${node.name} may leave`, LEAVE_MS, (report) =>
    clientOf([node])
      .admin.leave()
      .then(
        () => true,
        (error: unknown) => {
          if (!CairnError.is(error, 'TOO_FEW_REPLICAS') && !CairnError.is(error, 'LAST_COPY')) throw error
          report(error.message)
        }
      )
  )
  assert.is(await node.exited, 0)
}

const FAULTS: Record<string, Fault> = {
  async killed(site, n) {
    await kill([nodeAt(site, n)])
    await again(site, n)
  },
  /** The new node has the same address and token, so the devices need no reconfiguration. */
  async 'left for a new member'(site, n) {
    const node = nodeAt(site, n)
    await leave(node)
    const home = `${basename(node.home)}+`
    await mkdir(join(site.world.folder, home), { mode: 0o700 })
    await copyFile(join(node.home, 'token'), join(site.world.folder, home, 'token'))
    const others = site.nodes.filter((one) => one !== node)
    const flags = [...(node.options.flags ?? []), '--port', new URL(node.url).port]
    const options = { ...node.options, flags, join: await clientOf(others).invite({ lifetimeMs: Infinity }) }
    site.nodes[n % site.nodes.length] = await site.world.start(home, options)
  },
  stopped: stop(0),
  async 'two killed'(site, n) {
    await kill([nodeAt(site, n), nodeAt(site, n + 1)])
    await Promise.all([again(site, n), again(site, n + 1)])
  },
  'two stopped': stop(1),
  /** Blocks and votes are lost, but the key remains. */
  async emptied(site, n) {
    const node = nodeAt(site, n)
    await kill([node])
    for (const part of ['refs', 'store']) await rm(join(node.home, part), { recursive: true, force: true })
    await again(site, n)
    await met(site.nodes)
    await healed(site.nodes, HEAL_MS)
  },
  async 'one more for a while'(site, n) {
    const invite = await clientOf(site.nodes).invite({ lifetimeMs: Infinity })
    const more = await site.world.start(`more${n}`, { ...(await member(site, NODES)), join: invite })
    await met([...site.nodes, more])
    await wait(REST_MS)
    await leave(more)
  },
  async 'clock set'({ clocks }, n) {
    await clocks[n % clocks.length]?.set(((7 * n) % 97) - 48)
  }
}
const CUTS: readonly Cut[] = ['halves', 'one-way', 'bridge', 'flapping', 'lossy']

/** All faults available on this machine, alternating between node and network faults. */
function faultsOf({ net }: Site): [string, Fault][] {
  const cuts =
    net === undefined ? [] : CUTS.map((kind): [string, Fault] => [`cut: ${kind}`, cutBy(net, kind)])
  return Object.entries(FAULTS).flatMap((fault, i) => [fault, ...cuts.slice(i, i + 1)])
}

/** Start options for a node: its namespace, if any, and in a long run its own clock. */
async function member({ world, net, clocks }: Site, i: number): Promise<StartOptions> {
  const machine = net?.machines[i]
  const clock = IS_LONG ? await fakeClock(world.folder, `clock${i}`, 0) : undefined
  if (clock !== undefined) clocks[i] = clock
  const at = machine === undefined ? [] : ['--listen', `${machine.address}:4001`, '--host', machine.address]
  return {
    flags: ['--repair-delay', '1s', ...at],
    ...(machine === undefined ? {} : { netns: machine.name }),
    ...(clock === undefined ? {} : { before: clock.before })
  }
}

async function startAll(world: World, net: Hub | undefined): Promise<Site> {
  const site: Site = {
    world,
    net,
    nodes: [],
    clocks: [],
    random: seeded(Number(process.env.CAIRN_SEED ?? 1))
  }
  const first = await world.start('n0', await member(site, 0))
  const join = await clientOf([first]).invite({ lifetimeMs: Infinity })
  const others = Array.from({ length: NODES - 1 }, async (_, i) =>
    world.start(`n${i + 1}`, { ...(await member(site, i + 1)), join })
  )
  site.nodes.push(first, ...(await Promise.all(others)))
  await met(site.nodes)
  return site
}

const sum = (counts: ReadonlyMap<string, number>) => [...counts.values()].reduce((all, n) => all + n, 0)

/** Applies each fault to each node until all updates are attempted. A short run applies a few at once. */
async function harass(site: Site, account: Account): Promise<Map<string, number>> {
  const counts = new Map<string, number>()
  const all = faultsOf(site)
  const { reported, undecided } = account
  for (let n = 0; n === 0 || (IS_LONG && account.left > 0); n++) {
    const round = IS_LONG ? shuffle(site.random, [...all]).map((one) => [one]) : [all.slice(0, FAULTS_IN_CI)]
    for (const faults of round) {
      const names = faults.map(([name]) => name)
      console.error(
        `${reported.length + sum(undecided)} operations, ${reported.length} decided; now: ${names}`
      )
      await Promise.all(faults.map(([, fault], i) => fault(site, n + i)))
      for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1)
      await met(site.nodes)
      await allUpdate(reported, `${names}`)
      await wait(REST_MS)
    }
  }
  return counts
}

/** Waits until each device has an acknowledged update that started after this call. */
async function allUpdate(reported: readonly Reported[], fault: string): Promise<void> {
  const sinceMs = performance.now()
  await eventually(`every device updates again after: ${fault}`, AGAIN_MS, (report) => {
    const sets = reported.filter(({ kind, startedMs }) => kind === 'set' && startedMs > sinceMs)
    const devices = new Set(sets.map(({ device }) => device))
    report(`so far: ${[...devices].join()}`)
    return devices.size === DEVICES ? true : undefined
  })
}

/** Asserts that a name's history is a single chain that can still be extended. */
async function isOneLine(
  client: Client,
  name: string,
  { reported, cid }: { reported: Reported[]; cid: string }
) {
  const own = reported.filter((one) => one.name === name)
  assert.equal(wrongs(own), [], name)
  const most = Math.max(0, ...own.map(({ sequence }) => sequence))
  const last = await client.refs.set(name, cid, { settle: true })
  assert.ok(last.sequence > most, `${name}: ${last.sequence} after ${most}`)
  assert.equal((await client.refs.get(name, { latest: true })).forks, [])
}

const report = (counts: ReadonlyMap<string, number>): string =>
  [...counts].map(([what, n]) => `${n} ${what}`).join(', ')

const writers = suite('writers of one name')

writers('the checker finds violations', () => {
  const one = {
    name: 'x',
    device: 0,
    kind: 'set' as const,
    startedMs: 0,
    endMs: 1,
    sequence: 2,
    hash: 'a',
    after: ['z']
  }
  assert.equal(wrongs([one, { ...one, kind: 'read', startedMs: 2, endMs: 3 }]), [])
  assert.is(wrongs([one, { ...one, hash: 'b' }]).length, 2)
  const old = { ...one, kind: 'read' as const, sequence: 1, hash: 'z' }
  assert.is(wrongs([one, { ...old, startedMs: 2, endMs: 3 }]).length, 1)
  assert.equal(wrongs([one, old]), [])
  const none = { ...old, sequence: 0, hash: '', after: [] }
  assert.equal(wrongs([none, { ...one, startedMs: 2, endMs: 3 }]), [], 'not there yet')
  assert.is(wrongs([one, { ...none, startedMs: 2, endMs: 3 }]).length, 1, 'gone')
  const next = { ...one, startedMs: 2, endMs: 3, sequence: 3, hash: 'c' }
  assert.equal(wrongs([one, { ...next, after: ['a'] }]), [])
  assert.is(wrongs([one, { ...next, after: ['b'] }]).length, 1)
})

async function race(world: World, net: Hub | undefined): Promise<void> {
  const site = await startAll(world, net)
  const key = await refKey(newSeed())
  const [a, b, c] = site.nodes as [Node, Node, Node]
  const clients = [clientOf([a, b], { key }), clientOf([b, c], { key }), clientOf([c, a], { key })]
  const cid = `${(await clientOf([a]).put('what the name points to')).cid}`
  const { network } = await clientOf([a]).node()
  const left = clients.length * NAMES.length * UPDATES
  const account: Account = { network: network.id, reported: [], undecided: new Map(), left, calm: false }
  const racing = NAMES.flatMap((name) =>
    clients.map((client, device) => write({ client, name, device, cid }, account))
  )
  const faults = harass(site, account).finally(() => {
    account.calm = true
  })
  const [counts] = await Promise.all([faults, ...racing])
  console.log(`faults: ${report(counts)}`)
  const { reported, undecided } = account
  const sets = reported.filter(({ kind }) => kind === 'set').length
  const decided = `${sets} updates acknowledged, ${reported.length - sets} reads answered`
  console.log(`${reported.length + sum(undecided)} operations: ${decided}; undecided: ${report(undecided)}`)
  for (const name of NAMES) await isOneLine(clientOf([a], { key }), name, { reported, cid })
}

writers(
  'no acknowledged update is lost or reordered while nodes crash, are partitioned or are replaced',
  withNodes(async (world) => {
    if (WHY_NO_SPACES === undefined) return hub(NODES + 1, (net) => race(world, net))
    console.log(`SKIPPED: the network is not cut: ${WHY_NO_SPACES}`)
    return race(world, undefined)
  })
)

writers.run()
