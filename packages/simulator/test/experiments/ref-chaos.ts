// limit: 480 s
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  calmRefs,
  heal,
  isBehind,
  joinOthers,
  kill,
  LAN,
  lastWord,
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
const [FIRST, LAST] = seedsOr(3)
const WRITERS = 4
const FAULTS_MS = 45_000
/** Seeds within which each planted bug must be found. */
const BUG_SEEDS = 60

function run(seed: number, bug?: RefBug, worst?: boolean): { chaos: RefChaos; found: string[] } {
  const chaos = startRefChaos(seed, bug, worst)
  runWriters(chaos, WRITERS, FAULTS_MS)
  calmRefs(chaos)
  const found = wrongs(chaos)
  const last = lastWord(chaos)
  if (last === undefined) found.push('after the calm no update is acknowledged')
  else {
    for (const { kind, hash } of chaos.ops) {
      if (hash !== undefined && !isBehind(chaos, hash, last)) found.push(`lost: a ${kind}`)
    }
  }
  return { chaos, found }
}

const checker = suite('histories of refs')

checker(
  `no acknowledged update is lost or reordered, none read is taken back, seeds ${FIRST} to ${LAST}`,
  () => {
    const failures: string[] = []
    const counts = new Map<string, number>()
    for (let seed = FIRST; seed <= LAST; seed++) {
      const { chaos, found } = run(seed)
      for (const { kind, result } of chaos.ops) {
        counts.set(`${kind} ${result}`, (counts.get(`${kind} ${result}`) ?? 0) + 1)
      }
      if (found.length === 0) continue
      const file = 'packages/simulator/test/experiments/ref-chaos.ts'
      const command = `CAIRN_SEEDS=${seed}-${seed} node --conditions=cairn-src ${file}`
      failures.push(
        `seed ${seed}: ${found.slice(0, 4).join('; ')}\nreplay: ${command}\n${chaos.log.join('\n')}`
      )
    }
    const all = [...counts.values()].reduce((sum, one) => sum + one, 0)
    console.log(`${all} operations: ${[...counts].map(([what, n]) => `${n} ${what}`).join(', ')}`)
    assert.is(failures.length, 0, `${failures.length} seeds fail:\n${failures.slice(0, 3).join('\n\n')}`)
  }
)

/** The first seed that shows it, and how many after it are tried: the schedule moves when the core does. */
const FORGETS_SEED = 36

/**
 * The first seed that shows the bug of an old disk in its worst case, which is played without the bug as
 * well.
 */
const OLD_DISK_SEED = 21

checker('the checker finds a planted bug: forgets-votes', () => {
  for (let seed = FORGETS_SEED; seed < FORGETS_SEED + BUG_SEEDS; seed++) {
    if (run(seed, 'forgets-votes').found.length > 0) return
  }
  assert.unreachable(`not found within ${BUG_SEEDS} seeds`)
})

/**
 * One voter is cut off with a change of its own, while the other two acknowledge another. Both are killed at
 * once, and only one of them comes back. Few random schedules have all of that.
 */
function forgotten(bug?: RefBug): string[] {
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
  const [held] = [...(cluster.cores[0]?.refs.table.carried.values() ?? [])]
  const [a, b, c] = (held?.entry.best?.record.electorate ?? []).map(nodeOf) as [number, number, number]
  partition(cluster.network, [[c]])
  set(c, 2, 100)
  set(a, 3, 500)
  assert.is(acknowledged, 2)
  for (const node of [a, b]) kill(cluster, node)
  heal(cluster.network)
  restart(cluster, b)
  joinOthers(cluster, b)
  runTo(cluster, cluster.nowMs + 10_000)
  set(b, 4, 30_000)
  return wrongs(chaos)
}

checker('the checker finds a planted bug: keeps-late', () => {
  assert.equal(forgotten(), [])
  assert.ok(forgotten('keeps-late').length > 0)
})

/** Once for ever without a majority: many rivals at once, or a voter that asked twice in one life. */
const STUCK_SEEDS = [9, 26]

checker('in the worst case, too, the next update after the calm is acknowledged', () => {
  for (const seed of STUCK_SEEDS) assert.equal(run(seed, undefined, true).found, [], `seed ${seed}`)
})

checker('the checker finds a planted bug: old-disk-unnoticed', () => {
  for (let seed = OLD_DISK_SEED; seed < OLD_DISK_SEED + BUG_SEEDS; seed++) {
    const isShown = run(seed, 'old-disk-unnoticed', true).found.length > 0
    if (isShown && run(seed, undefined, true).found.length === 0) return
  }
  assert.unreachable(`not found within ${BUG_SEEDS} seeds`)
})

checker.run()
