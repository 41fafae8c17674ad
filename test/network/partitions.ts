/**
 * Five nodes on five machines under network faults: symmetric, one-way and bridged partitions, flapping, slow
 * and lossy links, and paused processes. All acknowledged data survives, and is back to three replicas a
 * minute after the last fault. `CAIRN_ROUNDS=200` runs more rounds, seeded by `CAIRN_SEED`.
 */
// limit: 300 s
// own network
// release only
import { randomBytes } from 'node:crypto'
import { setTimeout as wait } from 'node:timers/promises'
import { pick, type Random, seeded } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { between, type Cut, cut } from '../support/cuts.ts'
import { eventually } from '../support/eventually.ts'
import { type Hub, hub } from '../support/hub.ts'
import { WHY_NO_SPACES } from '../support/netns.ts'
import {
  buried,
  cairn,
  lastJson,
  MEET_MS,
  type Node,
  signal,
  type World,
  withNodes
} from '../support/nodes.ts'

const NODES = 5
/** Deadline for convergence after the last fault. */
const HEAL_MS = 60_000
/** Long enough for at least some peers to declare a silent node dead. */
const FAULT_MS = 9_000
/** This much packet loss on all links, for this long, must not get any node declared dead. */
const LOSS_PERCENT = 10
const LOSS_MS = 15_000
const FILE_BYTES = 20_000
/** A put on the minority side of a partition first waits for stand-ins, then gives up on them. */
const PUT_TIMEOUT = '40s'

type Fault = Cut | 'slow' | 'stopped'
const ALL: readonly Fault[] = ['halves', 'one-way', 'bridge', 'flapping', 'slow', 'lossy', 'stopped']
/** The faults of a short run: one leaves two working sides, and one makes a node silent. */
const SHORT: readonly Fault[] = ['halves', 'flapping']

interface Context {
  hub: Hub
  nodes: readonly Node[]
  random: Random
}

interface Acked {
  cid: string
  text: string
  by: number
}

/** Starts a fault and returns a function that ends it. */
function begin(fault: Fault, { hub: net, nodes, random }: Context): () => Promise<void> {
  const order = [...nodes.keys()].sort(() => random() - 0.5)
  const [a = 0] = order
  switch (fault) {
    case 'slow':
      net.slow(a, 256)
      return async () => net.slow(a, undefined)
    case 'stopped':
      signal([nodes[a] as Node], 'SIGSTOP')
      return async () => signal([nodes[a] as Node], 'SIGCONT')
    default:
      return cut(net, fault, order)
  }
}

const inHome = (context: Context, by: number) => {
  const { home } = context.nodes[by] as Node
  return { netns: context.hub.machines[by]?.name as string, env: { CAIRN_HOME: home } }
}

/** Puts a file through one node. Returns undefined if it was not acknowledged. */
async function put(context: Context, by: number): Promise<Acked | undefined> {
  const text = randomBytes(FILE_BYTES / 2).toString('hex')
  const args = ['put', '-', '--json', '--timeout', PUT_TIMEOUT]
  const done = await cairn(args, { ...inHome(context, by), stdin: text })
  if (done.exit !== 0 && done.exit !== 6) return undefined
  const { cid, replicas } = lastJson(done.stdout) as { cid: string; replicas: number }
  assert.ok(replicas >= 1)
  return { cid, text, by }
}

async function statusOf(context: Context, by: number) {
  const { stdout } = await cairn(['status', '--json'], inHome(context, by))
  return lastJson(stdout) as { verdict: string; alive: number; byCopies: number[]; reason: string }
}

async function converged(context: Context, limitMs: number): Promise<void> {
  await eventually('all five know each other, and all is on three', limitMs, async (report) => {
    for (const by of context.nodes.keys()) {
      const { alive, verdict, reason } = await statusOf(context, by)
      report(`${by} sees ${alive} alive, ${verdict}: ${reason}`)
      if (alive !== NODES || verdict !== 'healthy') return undefined
    }
    return true
  })
}

async function meet(world: World, net: Hub): Promise<Node[]> {
  const flags = (i: number) => ['--listen', `${net.machines[i]?.address}:0`, '--repair-delay', '2s']
  const at = (i: number) => ({ netns: net.machines[i]?.name as string, flags: flags(i) })
  const first = await world.start('n0', at(0))
  const env = { CAIRN_HOME: first.home }
  const invite = await cairn(['invite', '--json'], { netns: net.machines[0]?.name as string, env })
  const { invite: join } = lastJson(invite.stdout) as { invite: string }
  const others = Array.from({ length: NODES - 1 }, (_, i) => world.start(`n${i + 1}`, { ...at(i + 1), join }))
  return [first, ...(await Promise.all(others))]
}

async function rounds(context: Context, faults: readonly Fault[]): Promise<void> {
  const acked: Acked[] = []
  let healedMs = 0
  for (const fault of faults) {
    const end = begin(fault, context)
    const until = wait(FAULT_MS)
    const by = [pick(context.random, NODES), pick(context.random, NODES)]
    const puts = Promise.all(by.map((node) => put(context, node)))
    await until
    await end()
    healedMs = performance.now() // puts may continue for another half minute
    acked.push(...(await puts).filter((one) => one !== undefined))
  }
  assert.ok(acked.length > 0, `${faults.join(', ')}: nothing was acknowledged`)
  await converged(context, healedMs + HEAL_MS - performance.now())
  const tookS = ((performance.now() - healedMs) / 1_000).toFixed(1)
  await Promise.all(
    acked.map(async ({ cid, text, by }) => {
      const { stdout, exit } = await cairn(['cat', cid, '--json'], inHome(context, (by + 1) % NODES))
      assert.is(exit, 0, `${cid} was acknowledged`)
      assert.ok(stdout === text, `${cid} is what was put`)
    })
  )
  console.log(
    `${faults.join(', ')}: ${acked.length} puts acknowledged, all there; all on three after ${tookS} s`
  )
}

/** Lists which node declares which dead while every link loses packets. */
async function buriedByLoss({ hub: net, nodes }: Context): Promise<string[]> {
  const reportedBefore = nodes.map(({ events }) => events.length)
  const each = [...nodes.keys()]
  const rules = each.flatMap((from) => between([from], each.slice(0, from).concat(each.slice(from + 1))))
  net.drop(rules.map((rule) => ({ ...rule, percent: LOSS_PERCENT })))
  await wait(LOSS_MS) // the duration of the fault
  net.drop([])
  return buried(nodes, reportedBefore)
}

const partitions = suite('partitions')

partitions(
  'acknowledged data survives every network fault, and has three replicas a minute later',
  withNodes(async (world) => {
    if (WHY_NO_SPACES !== undefined) return console.log(`SKIPPED: ${WHY_NO_SPACES}`)
    await hub(NODES, async (net) => {
      const nodes = await meet(world, net)
      const random = seeded(Number(process.env.CAIRN_SEED ?? 1))
      const context: Context = { hub: net, nodes, random }
      await converged(context, MEET_MS)
      assert.equal(await buriedByLoss(context), [], `nobody is dead for ${LOSS_PERCENT}% of packets lost`)
      const count = Number(process.env.CAIRN_ROUNDS ?? 0)
      if (count === 0) return rounds(context, SHORT)
      for (let i = 0; i < count; i++) {
        await rounds(context, [
          ALL[pick(random, ALL.length)] as Fault,
          ALL[pick(random, ALL.length)] as Fault
        ])
      }
    })
  })
)

partitions.run()
