import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../../src/base/block.ts'
import { CairnError } from '../../src/base/errors.ts'
import { pick, seeded } from '../../src/base/random.ts'
import { LOCK_INTERVAL_MS, lockCandidates, nextSerial, openChains } from '../../src/locks/owner.ts'
import { type Lock, readLockStatement, signLock, signUnlock } from '../../src/locks/statements.ts'
import {
  activeLocks,
  advanceLockTable,
  CHAIN_LOCKS_MAX,
  createLockTable,
  expiredLocks,
  LOCK_MS,
  type LockTable,
  learnClock,
  learnStatement,
  OWNER_CHAINS_MAX,
  statementsOf
} from '../../src/locks/table.ts'
import { cryptoOf, NETWORK, OWNER } from '../support/refs.ts'

const DAY_MS = 86_400_000
const START_MS = 1_800_000_000_000
const BACKUP = 'ab'.repeat(24)
const [HOLDER, FRIEND, SIBLING, INVITED] = ['holder', 'friend', 'sibling', 'invited'] as PeerId[] as [
  PeerId,
  PeerId,
  PeerId,
  PeerId
]
const alone = (node: PeerId) => [node]

const stateOf = (number: number) => ({
  root: Uint8Array.of(number),
  title: `s${number}`,
  bytes: 1,
  replicas: 3
})

function lockOf(serial: number, changes: Partial<Lock> = {}): Lock {
  const body = { owner: OWNER, backup: BACKUP, serial, siblings: [SIBLING], state: stateOf(serial) }
  return signLock({ ...body, ...changes }, NETWORK, cryptoOf(OWNER))
}

const unlockOf = (signer: PeerId, belowSerial: number) =>
  signUnlock({ owner: OWNER, backup: BACKUP, signer, belowSerial }, NETWORK, cryptoOf(signer))

/** The true time of each table's node, and the error of each wall clock. */
const worlds = new WeakMap<object, { nowMs: number; offsets: Map<PeerId, number> }>()
function worldOf({ chains }: LockTable) {
  const world = worlds.get(chains) ?? { nowMs: START_MS, offsets: new Map<PeerId, number>() }
  worlds.set(chains, world)
  return world
}

interface Passing {
  members?: PeerId[]
  /** The peers whose clocks are read afterwards. */
  online?: PeerId[]
  /** The node is switched off meanwhile. */
  isOff?: boolean
}

/** Does what a node does before each use of its table. */
function pass(
  table: LockTable,
  ms: number,
  { members = [], online = [], isOff = false }: Passing = {}
): void {
  const world = worldOf(table)
  world.nowMs += ms
  const timeOn = (node: PeerId) => world.nowMs + (world.offsets.get(node) ?? 0)
  advanceLockTable(table, { elapsedMs: isOff ? 0 : ms, wallMs: timeOn(table.self) }, members)
  for (const node of online) learnClock(table, node, timeOn(node))
  for (const { signer, belowSerial } of expiredLocks(table, alone))
    learnStatement(table, unlockOf(signer, belowSerial), alone)
}

function tableWith(...serials: number[]): LockTable {
  const table = createLockTable(HOLDER)
  pass(table, 0, { members: [OWNER, FRIEND, SIBLING] })
  for (const serial of serials) {
    pass(table, DAY_MS)
    learnStatement(table, lockOf(serial), alone)
  }
  return table
}

const titlesIn = (table: LockTable) => activeLocks(table, alone).map(({ state }) => state.title)

const locks = suite('locks')

locks('the newest lock never ends, and any other 14 days after its successor', () => {
  const table = tableWith(1, 2)
  pass(table, LOCK_MS - 1)
  assert.equal(titlesIn(table), ['s1', 's2'])
  pass(table, 1)
  assert.equal(titlesIn(table), ['s2'])
  pass(table, 80 * DAY_MS)
  learnStatement(table, lockOf(3, { state: undefined }), alone)
  pass(table, LOCK_MS - 1)
  assert.equal(titlesIn(table), ['s2'])
  pass(table, 1)
  assert.equal(titlesIn(table), [])
})

locks('nothing that a thief signs or invites ends the last honest lock within 14 days', () => {
  for (let seed = 1; seed <= 40; seed++) {
    const random = seeded(seed)
    const table = tableWith(10, 20, 30)
    pass(table, pick(random, 60) * DAY_MS)
    const theftMs = table.runMs
    for (let stepMs = 1; table.runMs + stepMs < theftMs + LOCK_MS; stepMs = pick(random, DAY_MS / 4)) {
      for (const node of [OWNER, SIBLING, INVITED])
        worldOf(table).offsets.set(node, pick(random, 99) * DAY_MS)
      pass(table, stepMs, { members: [INVITED], online: [OWNER, SIBLING, INVITED] })
      const serial = pick(random, 200)
      const signer = [OWNER, SIBLING, INVITED][pick(random, 3)] as PeerId
      const forged = lockOf(serial, { siblings: [], state: pick(random, 2) === 0 ? undefined : stateOf(0) })
      learnStatement(table, pick(random, 2) === 0 ? forged : unlockOf(signer, serial), alone)
      assert.ok(titlesIn(table).includes('s30'), `seed ${seed}`)
    }
  }
})

locks('a flood of locks is refused, and displaces none', () => {
  const table = tableWith(1)
  for (let serial = 2; serial <= CHAIN_LOCKS_MAX; serial++) learnStatement(table, lockOf(serial), alone)
  assert.is(learnStatement(table, lockOf(200), alone), 'full')
  assert.is(titlesIn(table)[0], 's1')
})

locks('a guardian lifts the present locks, but no future one', () => {
  const table = tableWith(1, 2)
  assert.is(learnStatement(table, unlockOf(FRIEND, 4), alone), 'ignored')
  assert.is(
    learnStatement(table, unlockOf(FRIEND, 3), () => [OWNER, FRIEND]),
    'ignored'
  )
  assert.is(learnStatement(table, unlockOf(FRIEND, 3), alone), 'learned')
  assert.equal(titlesIn(table), [])
  learnStatement(table, lockOf(3), alone)
  assert.equal(titlesIn(table), ['s3'])
})

locks('a node that has slept drops its outdated locks, and does not bring them back', () => {
  const [sleeper, server] = [tableWith(10), { ...tableWith(10, 20, 30), self: FRIEND }]
  for (const ms of [0, 20 * DAY_MS]) for (const table of [sleeper, server]) pass(table, ms)
  for (const statement of statementsOf(sleeper)) learnStatement(server, statement, alone)
  for (const statement of statementsOf(server)) learnStatement(sleeper, statement, alone)
  assert.equal([titlesIn(sleeper), titlesIn(server)], [['s30'], ['s30']])
})

locks('whatever one clock shows, a lock lasts 14 days, and it ends if the others are right', () => {
  for (let seed = 1; seed <= 90; seed++) {
    const random = seeded(seed)
    const table = tableWith(10)
    const world = worldOf(table)
    const wrong = [HOLDER, FRIEND, OWNER][seed % 3] as PeerId
    const setWrongClock = () => {
      const drifted = (world.offsets.get(wrong) ?? 0) + DAY_MS
      const offsets = [0, drifted, drifted, 30 * DAY_MS, -30 * DAY_MS, 3_650 * DAY_MS, -world.nowMs]
      world.offsets.set(wrong, offsets[pick(random, offsets.length)] as number)
    }
    setWrongClock()
    pass(table, 0)
    learnStatement(table, lockOf(20), alone)
    const learnedMs = world.nowMs
    while (titlesIn(table).includes('s10')) {
      assert.ok(world.nowMs - learnedMs < 4 * LOCK_MS, `seed ${seed}: it does not end`)
      setWrongClock()
      const online = [OWNER, FRIEND].filter(() => pick(random, 2) === 0)
      pass(table, pick(random, DAY_MS / 2), { online, isOff: pick(random, 2) === 0 })
    }
    assert.ok(world.nowMs - learnedMs >= LOCK_MS, `seed ${seed}: it has ended early`)
  }
})

locks(
  'the time that a node was off counts once a peer confirms it, and the owner only without a guardian',
  () => {
    const afterAbsence = (before: PeerId[], after: PeerId[]) => {
      const table = tableWith(10, 20)
      pass(table, 0, { online: before })
      pass(table, LOCK_MS, { online: after, isOff: true })
      return titlesIn(table)
    }
    assert.equal(afterAbsence([FRIEND], []), ['s10', 's20'])
    assert.equal(afterAbsence([FRIEND], [FRIEND]), ['s20'])
    assert.equal(afterAbsence([OWNER], [OWNER]), ['s20'])
    assert.equal(afterAbsence([OWNER, FRIEND], [OWNER]), ['s10', 's20'])
  }
)

locks('a wrong clock makes no guardian of a new node, even if that node agrees', () => {
  const table = tableWith(10)
  pass(table, 1, { members: [INVITED], online: [INVITED, FRIEND] })
  for (const node of [HOLDER, INVITED]) worldOf(table).offsets.set(node, 30 * DAY_MS)
  for (const ms of [1, 1]) pass(table, ms, { online: [INVITED, FRIEND] })
  assert.is(learnStatement(table, unlockOf(INVITED, 11), alone), 'ignored')
  pass(table, LOCK_MS, { online: [FRIEND], isOff: true })
  pass(table, 0)
  assert.is(learnStatement(table, unlockOf(INVITED, 11), alone), 'learned')
})

locks('the timer of a guardian of release 0.6.0 ends no lock, but its command does', () => {
  const table = tableWith(10, 20)
  assert.is(learnStatement(table, unlockOf(FRIEND, 20), alone), 'ignored')
  assert.is(learnStatement(table, unlockOf(FRIEND, 21), alone), 'learned')
})

locks('the owner locks a newer state after the interval, and the same again for a new sibling', () => {
  const table = tableWith(1)
  const chains = [...table.chains.values()]
  const due = (numbers: number[], keys = [OWNER, SIBLING]) => {
    const states = numbers.map((number) => ({ ...stateOf(number), owner: OWNER }))
    return lockCandidates(table, { states, chains, keys }).map(({ title }) => title)
  }
  assert.equal(due([2, 1, 0]), [])
  assert.equal(due([1, 0], [OWNER, SIBLING, FRIEND]), ['s1'])
  pass(table, LOCK_INTERVAL_MS)
  assert.equal([due([2, 1, 0]), due([1, 0])], [['s2'], []])
  assert.ok(nextSerial(0, chains) > 2, 'the serial 2 is left to an unlock')
  learnStatement(table, unlockOf(FRIEND, 2), alone)
  assert.equal([openChains(chains), due([1, 0])], [[], ['s1', 's0']])
})

locks('a statement is read as it was signed, and refused if any byte has changed', () => {
  const random = seeded(1)
  const crypto = cryptoOf(HOLDER)
  for (let i = 0; i < 300; i++) {
    const serial = pick(random, 200)
    const statement = pick(random, 2) === 0 ? lockOf(serial) : unlockOf(FRIEND, serial)
    assert.equal(readLockStatement(statement.bytes, NETWORK, crypto), statement)
    const changed = statement.bytes.slice()
    changed[pick(random, changed.length)]! ^= 1 + pick(random, 255)
    assert.throws(
      () => readLockStatement(changed, NETWORK, crypto),
      (error: unknown) => CairnError.is(error)
    )
  }
})

locks('an owner with too many locked backups is refused another, and other owners are not', () => {
  const table = tableWith()
  const learn = (owner: PeerId, number: number) =>
    learnStatement(table, { ...lockOf(1), owner, backup: `${number}` }, alone)
  for (let number = 0; number < OWNER_CHAINS_MAX; number++) learn(OWNER, number)
  assert.equal([learn(OWNER, OWNER_CHAINS_MAX), learn(FRIEND, 0)], ['full', 'learned'])
  assert.is(activeLocks(table, alone).length, OWNER_CHAINS_MAX + 1)
})

locks.run()
