/**
 * Linearizability of S3 on real nodes in network namespaces, under cuts, partitions, pauses, kills, joins and
 * leaves, checked by Porcupine. Needs root and Go. The README describes longer runs.
 */
// limit: 600 s
// own network
// campaign
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { seeded } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { sampleOf } from '../support/campaign.ts'
import { hub } from '../support/hub.ts'
import { WHY_NO_SPACES } from '../support/netns.ts'
import { clientOf, withNodes } from '../support/nodes.ts'
import { type Cluster, members, nodeOn, startCluster } from './cluster.ts'
import { drawRound, type Round, runRound } from './faults.ts'
import { buildChecker, explain, nowUs, type Operation, WHY_NO_CHECKER } from './history.ts'
import { startWorkload, type Workload } from './workload.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
/** A long run spreads this many random faults evenly over this many operations. */
const FAULTS = Number(process.env.CAIRN_FAULTS ?? sampleOf(0, 40))
const OPERATIONS = Number(process.env.CAIRN_OPERATIONS ?? sampleOf(0, 20_000))
/** It starts no further round after this time. */
const UNTIL_MS = Number(process.env.CAIRN_MINUTES ?? Infinity) * 60_000
/** The folder that receives the history and the logs of the nodes. */
const OUTPUT = process.env.CAIRN_OUTPUT

/** With fewer machines each operation has fewer voters, and a long run needs less CPU time. */
const MACHINES = Number(process.env.CAIRN_MACHINES ?? sampleOf(5, 6))
const CLIENTS_PER_MACHINE = Number(process.env.CAIRN_CLIENTS ?? (FAULTS > 0 ? 2 : sampleOf(1, 2)))
const FIRST_NODES = 4
const SHORT_RUN: readonly Round[] = [
  ['link', 'join'],
  ['partition', 'kill'],
  ['one-way', 'pause'],
  [undefined, 'leave'] // a cut would delay the handover by half a minute
]

interface Run {
  cluster: Cluster
  workload: Workload
  faults: string[]
  events: { startUs: number; event: string }[]
}

async function injectFaults({ cluster, workload, faults, events }: Run): Promise<void> {
  const random = seeded(SEED)
  const log = (event: string) => events.push({ startUs: nowUs(), event })
  const next = (index: number): Round | undefined => {
    if (FAULTS === 0) return SHORT_RUN[index]
    return faults.length >= FAULTS || isLate() ? undefined : drawRound(cluster, random)
  }
  const isLate = () => performance.now() > UNTIL_MS
  const isBehind = () => answered(workload.history).length * FAULTS < OPERATIONS * faults.length
  await workload.progress()
  for (let index = 0, round = next(0); round !== undefined; round = next(++index)) {
    faults.push(...round.filter((fault) => fault !== undefined))
    await runRound(cluster, round, { random, log })
    do await workload.progress()
    while (isBehind() && !isLate())
    if (FAULTS > 0) console.error(`${faults.length} faults, ${answered(workload.history).length} operations`)
  }
}

const answered = (history: readonly Operation[]) => history.filter(({ outcome }) => outcome !== 'unknown')

function tally(names: readonly string[]): string {
  const counts = new Map<string, number>()
  for (const name of names.toSorted()) counts.set(name, (counts.get(name) ?? 0) + 1)
  return [...counts].map(([name, count]) => `${count} ${name}`).join(', ')
}

function report({ cluster, workload: { history, failures }, faults, events }: Run): void {
  const known = answered(history)
  const errors = [...history, ...failures].flatMap(({ error }) => error?.split(':')[0] ?? [])
  console.log(`${known.length} answered operations: ${tally(known.map(({ type }) => type))}`)
  console.log(`${history.length - known.length} writes of unknown outcome; errors: ${tally(errors)}`)
  console.log(`${faults.length} faults: ${tally(faults)}`)
  if (OUTPUT === undefined) return
  const write = (name: string, lines: readonly object[]) =>
    writeFileSync(join(OUTPUT, `${name}.ndjson`), lines.map((line) => `${JSON.stringify(line)}\n`).join(''))
  mkdirSync(OUTPUT, { recursive: true })
  write('history', history)
  write('failures', failures)
  write('faults', events)
  for (const [i, { name, events }] of cluster.processes.entries()) write(`log-${name}-${i}`, events)
}

/** The history of one bucket, in which a read returns a value that was overwritten before the read began. */
function withStaleRead(history: readonly Operation[]): Operation[] {
  for (const read of history.filter(({ type, outcome }) => type === 'get' && outcome === 'ok')) {
    const own = history.filter(({ bucket }) => bucket === read.bucket)
    const puts = own.filter(
      ({ type, key, outcome }) => type === 'put' && key === read.key && outcome === 'ok'
    )
    const newer = puts.findLast(({ endUs }) => endUs < read.startUs)
    const value = newer && puts.find(({ endUs }) => endUs < newer.startUs)?.value
    if (value !== undefined) return own.map((one) => (one === read ? { ...read, value } : one))
  }
  throw new Error('no read follows two writes of its key')
}

/** Asserts that the two kinds of buckets are what their names say. */
async function checkEncryption({ cluster, workload: { history } }: Run): Promise<void> {
  const keyless = clientOf([nodeOn(cluster, members(cluster)[0] as number)])
  const read = (name: RegExp): Promise<string> => {
    const written = history.find((one) => name.test(one.bucket) && one.type === 'put' && one.outcome === 'ok')
    assert.ok(written, `no write to ${name} was acknowledged`)
    return keyless
      .bucket(written.bucket)
      .info('k0')
      .then(
        () => 'readable',
        (error) => error.code
      )
  }
  assert.equal([await read(/^plain-\d/), await read(/^encrypted-\d/)], ['readable', 'WRONG_SECRET'])
}

const linearizability = suite('linearizability of S3')

linearizability(
  'histories under faults are linearizable, and are rejected once a read is made stale',
  withNodes(async (world) => {
    const missing = WHY_NO_SPACES ?? WHY_NO_CHECKER
    if (missing !== undefined) return console.log(`SKIPPED: ${missing}`)
    const check = buildChecker(world.folder)
    await hub(MACHINES, async (network) => {
      const cluster = await startCluster(world, network, FIRST_NODES)
      const workload = startWorkload(cluster, seeded(SEED + 1), CLIENTS_PER_MACHINE)
      const run: Run = { cluster, workload, faults: [], events: [] }
      const { history } = workload
      try {
        await injectFaults(run).finally(workload.stop)
        await workload.readBack()
        await checkEncryption(run)
      } finally {
        report(run)
        // Also after a timeout, whose cause may be a violation.
        const violations = check(history).map((violation) => explain(history, violation))
        assert.is(violations.length, 0, violations.join('\n\n'))
      }
      assert.equal(
        check(withStaleRead(history)).map(({ result }) => result),
        ['Illegal']
      )
    })
  })
)

linearizability.run()
