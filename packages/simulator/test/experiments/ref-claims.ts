// limit: 180 s
// campaign

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { underClaimed, writeReplicas } from '../../src/experiments/replica-changes.ts'
import {
  type ClaimBug,
  calmRefs,
  finalUpdate,
  garbage,
  type RefLedger,
  runTo,
  runWriters,
  startRefChaos,
  trackClaims,
  unclaimed,
  writePins
} from '../../src/index.ts'
import { seedsOr } from '../support/seeds.ts'

/** Seeds of a run; `CAIRN_SEEDS=200` for more, `CAIRN_SEEDS=17-17` for one. */
const [FIRST, LAST] = seedsOr(1, 2)
const WRITERS = 3
const SLICE_MS = 1_500
const SLICES = 20
/** The number of seeds within which each deliberate bug must be found. */
const BUG_SEEDS = 20

function run(seed: number, bug?: ClaimBug): { ledger: RefLedger; found: string[] } {
  const chaos = startRefChaos(seed)
  const ledger = trackClaims(chaos, bug)
  const found = new Set<string>()
  for (let slice = 0; slice < SLICES; slice++) {
    runWriters(chaos, WRITERS, SLICE_MS)
    for (const one of unclaimed(chaos, ledger)) found.add(one)
    if (found.size > 0 && bug !== undefined) return { ledger, found: [...found] }
  }
  calmRefs(chaos)
  finalUpdate(chaos)
  runTo(chaos.cluster, chaos.cluster.nowMs + 120_000)
  for (const one of unclaimed(chaos, ledger)) found.add(one)
  for (const one of garbage(chaos, ledger)) found.add(`${one} stays claimed`)
  return { ledger, found: [...found] }
}

const claims = suite('claims of refs under faults')

claims(`retained roots stay claimed, and all else is eventually released, seeds ${FIRST} to ${LAST}`, () => {
  let finished = 0
  for (let seed = FIRST; seed <= LAST; seed++) {
    const { ledger, found } = run(seed)
    finished += ledger.tombstones
    const file = 'packages/simulator/test/experiments/ref-claims.ts'
    const command = `CAIRN_SEEDS=${seed}-${seed} node scripts/bootstrap.mjs ${file}`
    assert.equal(found.slice(0, 5), [], `seed ${seed}; replay: ${command}`)
  }
  console.log(`${finished} claims ended`)
  assert.ok(finished > 20 * (LAST - FIRST + 1), 'some claims were ended')
})

function runPins(seed: number, bug?: ClaimBug): string[] {
  const chaos = startRefChaos(seed)
  const ledger = trackClaims(chaos, bug)
  writePins(chaos, ledger)
  for (let slice = 0; slice < SLICES; slice++) {
    runWriters(chaos, WRITERS, SLICE_MS)
    const found = unclaimed(chaos, ledger)
    if (found.length > 0) return found
  }
  return []
}

claims(`pinned blocks stay claimed, by an upload or by the pin, seeds ${FIRST} to ${LAST}`, () => {
  for (let seed = FIRST; seed <= LAST; seed++) assert.equal(runPins(seed), [], `seed ${seed}`)
  const isFound = Array.from({ length: BUG_SEEDS }, (_, i) => i + 1).some((seed) => {
    return runPins(seed, 'counts-on-uploads').length > 0
  })
  assert.ok(isFound, 'the deliberate bug is found')
})

claims(`no update leaves a block below the name's replication factor, seeds ${FIRST} to ${LAST}`, () => {
  for (let seed = FIRST; seed <= LAST; seed++) {
    const chaos = startRefChaos(seed)
    const ledger = trackClaims(chaos)
    writeReplicas(chaos, ledger)
    for (let slice = 0; slice < SLICES; slice++) {
      runWriters(chaos, WRITERS, SLICE_MS)
      assert.equal(underClaimed(chaos, ledger), [], `seed ${seed}`)
    }
  }
})

const BUGS: readonly ClaimBug[] = [
  'ends-ahead',
  'takes-old-for-claimed',
  'ends-retained-claims',
  'forgets-claim-log'
]

for (const bug of BUGS) {
  claims(`the checker finds the deliberate bug ${bug}`, () => {
    for (let seed = 1; seed <= BUG_SEEDS; seed++) if (run(seed, bug).found.length > 0) return
    assert.unreachable(`not found within ${BUG_SEEDS} seeds`)
  })
}

claims.run()
