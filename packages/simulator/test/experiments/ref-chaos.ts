// limit: 480 s
// campaign
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  calmRefs,
  finalUpdate,
  heal,
  isBehind,
  joinOthers,
  kill,
  LAN,
  nodeOf,
  OF_WRITERS,
  partition,
  type RefBug,
  type RefChaos,
  restart,
  runTo,
  runWriters,
  setRef,
  startRefChaos,
  wrongs
} from '../../src/index.ts'
import { seedsOr } from '../support/seeds.ts'

/** Seeds of a run; `CAIRN_SEEDS=200` for more, `CAIRN_SEEDS=17-17` for one. */
const [FIRST, LAST] = seedsOr(1, 3)
const WRITERS = 4
const FAULTS_MS = 45_000

function run(seed: number, bug?: RefBug, worst?: boolean): { chaos: RefChaos; found: string[] } {
  const chaos = startRefChaos(seed, bug, worst)
  runWriters(chaos, WRITERS, FAULTS_MS)
  calmRefs(chaos)
  const found = wrongs(chaos)
  const last = finalUpdate(chaos)
  if (last === undefined) found.push('after the calm no update is acknowledged')
  else {
    for (const { kind, hash } of chaos.ops) {
      if (hash !== undefined && !isBehind(chaos, hash, last)) found.push(`lost: a ${kind}`)
    }
  }
  return { chaos, found }
}

const checker = suite('histories of refs')

checker(`no acknowledged update or read is lost or reordered, seeds ${FIRST} to ${LAST}`, () => {
  const failures: string[] = []
  const counts = new Map<string, number>()
  for (let seed = FIRST; seed <= LAST; seed++) {
    const { chaos, found } = run(seed)
    for (const { kind, result } of chaos.ops) {
      counts.set(`${kind} ${result}`, (counts.get(`${kind} ${result}`) ?? 0) + 1)
    }
    if (found.length === 0) continue
    const file = 'packages/simulator/test/experiments/ref-chaos.ts'
    const command = `CAIRN_SEEDS=${seed}-${seed} node scripts/bootstrap.mjs ${file}`
    failures.push(
      `seed ${seed}: ${found.slice(0, 4).join('; ')}\nreplay: ${command}\n${chaos.log.join('\n')}`
    )
  }
  const all = [...counts.values()].reduce((sum, one) => sum + one, 0)
  console.log(`${all} operations: ${[...counts].map(([what, n]) => `${n} ${what}`).join(', ')}`)
  assert.is(failures.length, 0, `${failures.length} seeds fail:\n${failures.slice(0, 3).join('\n\n')}`)
})

/**
 * One voter is partitioned with its own proposal while the other two acknowledge another. Both are killed at
 * once, and only one returns. Random schedules rarely combine all of that.
 * @param isRestored it returns with a backup from an earlier run
 */
function forgotten(bug?: RefBug, isRestored = false): string[] {
  const chaos = startRefChaos(1, bug, false, 3)
  const { cluster } = chaos
  cluster.network.link = LAN
  let acknowledged = 0
  const set = (node: number, mark: number, forMs: number): void => {
    const root = Uint8Array.of(1, 0x55, mark, 0)
    setRef(cluster, node, { ...OF_WRITERS, root }, ({ type }) => {
      if (type === 'acknowledged') acknowledged++
    })
    runTo(cluster, cluster.nowMs + forMs)
  }
  set(0, 1, 20_000)
  const [held] = [...(cluster.cores[0]?.refs.table.stored.values() ?? [])]
  const [a, b, c] = (held?.entry.best?.record.electorate ?? []).map(nodeOf) as [number, number, number]
  const disk = cluster.refs.disks[b] as (typeof cluster.refs.disks)[0]
  // Node `c` can then propose without a quorum read.
  set(c, 5, 10_000)
  const backup = { boot: disk.boot, voter: disk.voter, states: new Map(disk.states) }
  restart(cluster, b)
  joinOthers(cluster, b)
  runTo(cluster, cluster.nowMs + 2_000)
  partition(cluster.network, [[c]])
  set(c, 2, 100)
  set(a, 3, 500)
  assert.is(acknowledged, 3)
  for (const node of [a, b]) kill(cluster, node)
  if (isRestored || bug === 'forgets-votes') disk.states.clear()
  if (isRestored) for (const [id, bytes] of backup.states) disk.states.set(id, bytes)
  if (isRestored && bug === undefined) Object.assign(disk, { boot: backup.boot, voter: backup.voter })
  heal(cluster.network)
  restart(cluster, b)
  joinOthers(cluster, b)
  runTo(cluster, cluster.nowMs + 10_000)
  set(b, 4, 30_000)
  return wrongs(chaos)
}

checker('a voter that has lost its files unnoticed learns that from its own receipts', () => {
  assert.equal(forgotten('forgets-votes'), [])
})

checker('the checker finds the deliberate bug keeps-late', () => {
  assert.equal(forgotten(), [])
  assert.ok(forgotten('keeps-late').length > 0)
})

/**
 * Regression seeds that never reached a quorum: many conflicting proposals, or a voter that asked twice in
 * one run.
 */
const STUCK_SEEDS = [9, 26]

checker('an update succeeds after the faults end, even in the worst case', () => {
  for (const seed of STUCK_SEEDS) assert.equal(run(seed, undefined, true).found, [], `seed ${seed}`)
})

checker('the checker finds the deliberate bug old-disk-unnoticed', () => {
  assert.equal(forgotten(undefined, true), [])
  assert.ok(forgotten('old-disk-unnoticed', true).length > 0)
})

checker.run()
