/**
 * Seeded fault schedules on five real nodes: kills, clean stops, pauses and wiped disks, two at a time,
 * during continuous puts. Afterwards every acknowledged file is intact and has three replicas.
 * `CAIRN_SEEDS=200` runs 200 seeds and `17-17` runs one. A release runs four networks in parallel. Their
 * nodes keep two cores busy, so no other test then runs beside this one.
 */
// limit: 480 s
// release only
// campaign
import { randomBytes } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { pick, seeded, shuffle } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { overAndOver } from '../../packages/node/test/support/rounds.ts'
import { sampleOf } from '../support/campaign.ts'
import { eventually } from '../support/eventually.ts'
import {
  clientOf,
  healed,
  kill,
  met,
  type Node,
  signal,
  stop,
  type World,
  withNodes
} from '../support/nodes.ts'

const NODES = 5
/** Concurrent faults. With three replicas, each block then still has a healthy holder. */
const AT_ONCE = 2
/** Maximum delay before a fault, and its maximum duration. A silent node is declared dead in about 4 s. */
const GAP_MS = 1_500
const FAULT_MS = 5_000
/** Deadline for convergence after the last fault: one minute, doubled for the parallel networks. */
const HEAL_MS = 120_000
/** Number of parallel networks. */
const LANES = sampleOf(1, 4)
/** Interval between puts. The test is about faults, not load. */
const PUT_GAP_MS = 100
/** Polling interval while a network heals. */
const POLL_MS = 500
const FILE_BYTES = 20_000
/** Timeout of one put, whose coordinator may be paused. */
const PUT_MS = 30_000
/** Replicas that a put must have confirmed in order to survive the one disk that a schedule wipes. */
const OUTLIVES = 2

const FAULTS = ['kill', 'end', 'freeze', 'disk'] as const

interface Step {
  afterMs: number
  node: number
  fault: (typeof FAULTS)[number]
  forMs: number
}

interface Acked {
  cid: CID
  bytes: Uint8Array
}

const SEEDS = seedsOf(process.env.CAIRN_SEEDS ?? sampleOf('2', '8'))

function seedsOf(text: string): number[] {
  const [first = 1, last] = text.split('-').map(Number)
  const [from, to] = last === undefined ? [1, first] : [first, last]
  return Array.from({ length: to - from + 1 }, (_, i) => from + i)
}

/** Generates parallel tracks of faults from a seed. Each node fails at most once, and at most one disk. */
function drawSchedule(seed: number): Step[][] {
  const random = seeded(Math.imul(seed, 7_919) + 1)
  const nodes = shuffle(random, [...new Array(NODES).keys()])
  const kinds = shuffle(random, [...FAULTS, ...FAULTS.filter((fault) => fault !== 'disk')])
  const draw = (): Step => ({
    afterMs: pick(random, GAP_MS),
    node: nodes.pop() as number,
    fault: kinds.pop() as Step['fault'],
    forMs: 500 + pick(random, FAULT_MS)
  })
  return Array.from({ length: AT_ONCE }, () => Array.from({ length: 1 + pick(random, 2) }, draw))
}

/** Runs one fault to completion, after which the node is online again. */
async function suffer(world: World, nodes: Node[], { afterMs, node, fault, forMs }: Step): Promise<void> {
  await wait(afterMs)
  const victim = nodes[node] as Node
  if (fault === 'freeze') {
    signal([victim], 'SIGSTOP')
    await wait(forMs)
    signal([victim], 'SIGCONT')
    return
  }
  await (fault === 'end' ? stop([victim]) : kill([victim]))
  if (fault === 'disk') await rm(join(victim.home, 'store'), { recursive: true })
  await wait(forMs)
  nodes[node] = await world.restart(victim)
}

/** Runs a schedule during puts. Returns the files that were acknowledged with enough replicas to survive. */
async function play(world: World, nodes: Node[], steps: Step[][]): Promise<Acked[]> {
  const acked: Acked[] = []
  const putting = overAndOver(async (i) => {
    const bytes = randomBytes(FILE_BYTES)
    const by = [...nodes.slice(i % NODES), ...nodes.slice(0, i % NODES)]
    const put = clientOf(by).put(bytes, { digests: [], signal: AbortSignal.timeout(PUT_MS) })
    const { cid, replicas } = await put
    if (replicas >= OUTLIVES) acked.push({ cid, bytes })
    await wait(PUT_GAP_MS)
  })
  try {
    await Promise.all(
      steps.map(async (track) => {
        for (const step of track) await suffer(world, nodes, step)
      })
    )
    await eventually('something is acknowledged', PUT_MS + HEAL_MS, () => acked.length > 0 || undefined)
  } finally {
    await putting.end() // a failed put was not acknowledged and guarantees nothing
  }
  return acked
}

const schedules = suite('schedules')

schedules('the first two seeds contain every kind of fault', () => {
  const steps = [1, 2].flatMap((seed) => drawSchedule(seed).flat())
  assert.is(new Set(steps.map(({ fault }) => fault)).size, FAULTS.length)
})

schedules('a schedule is deterministic, hits each node at most once and wipes at most one disk', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const all = drawSchedule(seed).flat()
    assert.equal(all, drawSchedule(seed).flat())
    assert.is(new Set(all.map(({ node }) => node)).size, all.length)
    assert.ok(all.filter(({ fault }) => fault === 'disk').length <= 1)
  }
})

/** Waits for full membership and three replicas. Polls slowly, because each node surveys all others. */
async function over(nodes: readonly Node[]): Promise<void> {
  await eventually('all see each other, and all is on three', HEAL_MS, async (report) => {
    await wait(POLL_MS)
    try {
      await met(nodes, 0)
      await healed(nodes, 0)
      return true
    } catch (error) {
      report((error as Error).message)
      return undefined
    }
  })
}

/** Runs one network's share of the seeds in sequence. */
async function playAll(world: World, lane: number): Promise<void> {
  const nodes = await world.network(NODES, { flags: ['--repair-delay', '1s'] })
  for (const seed of SEEDS.filter((_, i) => i % LANES === lane)) {
    const steps = drawSchedule(seed)
    const shown = steps.map((track) => track.map(({ fault, node }) => `${fault} n${node + 1}`).join(', '))
    try {
      const acked = await play(world, nodes, steps)
      const overMs = performance.now()
      await over(nodes)
      const tookS = ((performance.now() - overMs) / 1_000).toFixed(1)
      for (const [i, { cid, bytes }] of acked.entries()) {
        const got = await (await clientOf([nodes[i % NODES] as Node]).get(cid)).bytes()
        assert.ok(Buffer.compare(got, bytes) === 0, `${cid} is what was put`)
      }
      console.log(`seed ${seed}: ${shown.join(' | ')}: ${acked.length} files; on three after ${tookS} s`)
    } catch (cause) {
      const command = `CAIRN_SEEDS=${seed}-${seed} node scripts/bootstrap.mjs test/cluster/schedules.ts`
      const why = `seed ${seed} (${shown.join(' | ')}): ${(cause as Error).message}\nreplay: ${command}`
      throw new Error(why, { cause })
    }
  }
}

const outlives = async (): Promise<void> => {
  const lanes = Array.from({ length: Math.min(LANES, SEEDS.length) }, (_, lane) => lane)
  const played = await Promise.allSettled(lanes.map((lane) => withNodes((world) => playAll(world, lane))()))
  for (const one of played) if (one.status === 'rejected') throw one.reason
}

if (SEEDS.length > 0) schedules('acknowledged data survives the faults', outlives)

schedules.run()
