// beside others
/** The oracle and the shrinker, on histories and disks that are made by hand. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { EVERYDAY_MUTANTS } from './everyday/mutants.ts'
import { editedSource } from './machine/bundle.ts'
import { Disk } from './machine/disk.ts'
import { createMachine, createWorld, wallClockMs } from './machine/machine.ts'
import { Absences } from './oracle/absences.ts'
import { BackupStates } from './oracle/backup-states.ts'
import type { Version } from './oracle/history.ts'
import { Oracle } from './oracle/oracle.ts'
import { SettledBlocks } from './oracle/settled-blocks.ts'
import { checkUserFiles, READ_ONLY } from './oracle/user-files.ts'
import { linesBySeverity, Violation } from './oracle/violation.ts'
import { editsOf } from './random/mutant.ts'
import { MUTANTS } from './random/mutants.ts'
import { drawPlan } from './random/plan.ts'
import { shrink } from './random/shrink.ts'
import type { Host } from './scenario/host.ts'
import { DAY, MINUTE } from './scenario/simulate.ts'

const filesOf = (text: string) => ({ body: Buffer.from(text) })
const versionOf = (text: string): Version => ({ label: text, content: { files: filesOf(text) } })

/** A folder that is on no disk. */
const FOLDER = { files: {}, root: 'bafybeibsspiyal2ov2p7ddbeegpjirm6ehfvmoejxuls5unwzkenhkeufy' }

/** An oracle without disks, for which `day` had all its copies and `night` was acknowledged after it. */
function afterNight(): Oracle {
  const oracle = new Oracle([])
  const history = oracle.historyOf('key')
  history.confirm(versionOf('day'))
  history.recordReplicated()
  history.confirm(versionOf('night'))
  return oracle
}

const checks = suite('checks')

checks(
  'a read returns the last acknowledged write, or one with an unknown outcome, and never goes back',
  () => {
    const oracle = afterNight()
    assert.throws(() => oracle.checkRead('key', filesOf('day')), /linearizable/)
    oracle.beginWrite('key', versionOf('timed out'))
    oracle.checkRead('key', filesOf('night'))
    oracle.checkRead('key', filesOf('timed out'))
    assert.throws(() => oracle.checkRead('key', filesOf('night')), /linearizable/)
  }
)

checks('after a loss, a read may fall back to what had all its copies, but no further', () => {
  const oracle = afterNight()
  oracle.losses = 1
  oracle.checkRead('key', filesOf('day'))
  assert.throws(() => oracle.checkRead('key', undefined), /was not found/)
  assert.throws(() => oracle.checkUnreadable('key', 'lost'), /endangers only itself/)
  oracle.beginWrite('key', { label: 'deletion', content: undefined })
  oracle.checkUnreadable('key', 'lost')
})

checks('content that is on no disk contradicts an acknowledgement, HEALTHY and its earlier copies', () => {
  const oracle = afterNight()
  assert.throws(() => oracle.acknowledge('other', versionOf('new'), 1), /copies are counted/)
  assert.throws(() => oracle.checkHealthy({ name: 'a' }, 1), /HEALTHY is earned/)
  assert.throws(() => oracle.checkCopies(), /endangers only itself/)
})

checks('a lost disk explains neither blocks that it did not have, nor a replicated record', () => {
  const oracle = new Oracle([])
  oracle.ledger.add({ type: 'pin', label: 'day', content: FOLDER }, { isRecordReplicated: true })
  oracle.loseDisk(() => {})
  assert.throws(() => oracle.checkCopies(), /retained data stays/)
  assert.throws(() => oracle.ledger.reconcile(() => false), /is not listed/)
})

checks('a pin whose record may be lost is owed again once it is listed', () => {
  const oracle = new Oracle([])
  oracle.ledger.add({ type: 'pin', label: 'night', content: FOLDER })
  oracle.loseDisk(() => {})
  oracle.checkCopies()
  assert.throws(() => oracle.ledger.reconcile(() => true), /retained data stays/)
})

checks('a name owes as many earlier states as its limit says', () => {
  const { ledger, nameStates } = new Oracle([])
  const owedAfter = (...labels: string[]): string[] => {
    for (const label of labels) {
      nameStates.beginUpdate('site')
      nameStates.acknowledge('site', label, FOLDER)
    }
    return ledger.owed.map(({ label }) => label)
  }
  assert.equal(owedAfter('a', 'b', 'c'), ['b', 'c'])
  nameStates.setLimit('site', 2)
  assert.equal(owedAfter('d', 'e'), ['c', 'd', 'e'])
})

checks('a lost disk displaces a state of a name only if the latest may be lost, and a split none', () => {
  const oracle = new Oracle([])
  const { ledger, nameStates } = oracle
  const owed = () => ledger.owed.map(({ label }) => label)
  for (const label of ['a', 'b']) {
    nameStates.beginUpdate('site')
    nameStates.acknowledge('site', label, FOLDER)
  }
  oracle.beginSplit()
  oracle.loseDisk(() => {})
  assert.equal(owed(), ['a', 'b'])
  nameStates.setLimit('site', 2)
  nameStates.beginUpdate('site')
  nameStates.loseDisk(1)
  assert.equal(owed(), ['b'])
})

checks('a bucket whose index is on no disk contradicts HEALTHY', () => {
  assert.throws(() => new Oracle([]).checkBucket('photos', FOLDER.root), /HEALTHY is earned/)
})

checks('only the bytes of a write count as unsynced, until its file is synced', () => {
  const disk = new Disk()
  const file = disk.createInode('file', 0o644, 0)
  disk.write(file, 10, Buffer.alloc(10))
  assert.equal([disk.isSynced(file, 0, 10), disk.isSynced(file, 0, 11)], [true, false])
  disk.sync(file)
  assert.ok(disk.isSynced(file, 0, 20))
})

checks('a backup may prune only the states that enough newer ones follow', () => {
  const { ledger } = new Oracle([])
  const states = new BackupStates(ledger, 2)
  for (const title of ['docs@1', 'docs@2', 'docs@3']) {
    states.beginRun().title = title
    ledger.add({ type: 'backup state', label: title, title, content: FOLDER })
  }
  states.prune('docs@1', FOLDER.root)
  assert.is(ledger.owed.length, 2)
  assert.throws(() => states.prune('docs@2', FOLDER.root), /pruned before it had expired/)
})

checks('the copies of a stopped node count until its limit has passed, or it is forgotten', () => {
  const hosts = [0, 1, 2].map(() => ({ isRunning: true, stoppedMs: 0, machine: { clockOffsetMs: 0 } }))
  const [, laptop, stolen] = hosts as [Host, Host, Host]
  const absences = new Absences(hosts as Host[])
  const presencesAt = (nowMs: number): string[] => {
    absences.advance(nowMs)
    return hosts.map((host) => absences.presenceOf(host as Host))
  }
  for (const host of [laptop, stolen]) absences.allowSleep(host, DAY)
  absences.recordContact()
  for (const host of hosts) host.isRunning = false
  assert.equal(presencesAt(0), ['unknown', 'asleep', 'asleep'])
  absences.forget(stolen)
  assert.equal(presencesAt(MINUTE), ['gone', 'asleep', 'gone'])
  assert.equal(absences.counted(), [laptop])
  assert.equal(presencesAt(DAY + MINUTE), ['gone', 'gone', 'gone'])
})

checks('a block that had all its copies may gain only one more, and only by a write', () => {
  const on = (...names: string[]) => ({ storesWith: () => names })
  const settled = new SettledBlocks()
  settled.record(on('a', 'b', 'c'), ['block'], 3)
  assert.throws(() => settled.checkUnmoved(on('a', 'b', 'c', 'd'), () => false), /keeps its place/)
  assert.throws(() => settled.checkUnmoved(on('a', 'b', 'c', 'd', 'e'), () => true), /keeps its place/)
  settled.checkUnmoved(on('a', 'b', 'c', 'd'), () => true)
  settled.checkUnmoved(on('a', 'b', 'c', 'd'), () => false)
})

checks("a command may change the user's files only as its permission says", () => {
  const [before, stored] = [filesOf('only copy'), filesOf('stored')]
  const restore = { replacements: stored, mayResume: true, objectionTo: () => undefined }
  assert.throws(() => checkUserFiles('backup', before, {}, READ_ONLY), /has deleted body/)
  assert.throws(() => checkUserFiles('backup', before, stored, READ_ONLY), /has overwritten body/)
  assert.throws(() => checkUserFiles('restore', before, filesOf('torn'), restore), /has overwritten body/)
  for (const after of [{}, stored, before]) checkUserFiles('restore', before, after, restore)
  const part = { [`/docs/.cairn-${'0'.repeat(32)}.part`]: Buffer.from('begun') }
  assert.throws(() => checkUserFiles('restore --dry-run', part, {}, READ_ONLY), /has deleted/)
  checkUserFiles('restore', part, {}, { ...READ_ONLY, mayResume: true })
})

checks('one clock that is ahead may end the lifetime of a pin, but not a lock', () => {
  const machines = [0, 0, 0].map(() => createMachine(createWorld(1), 'host', '198.60.100.10', {}))
  const { ledger } = new Oracle(machines.map((machine) => ({ isRunning: true, machine }) as Host))
  const expiresMs = wallClockMs(machines[0]!) + DAY
  for (const type of ['pin', 'locked state'] as const)
    ledger.add({ type, label: type, content: FOLDER, expiresMs })
  const owedWithWrongClock = (index: number): string[] => {
    machines[index]!.clockOffsetMs = DAY
    ledger.releaseExpired()
    return ledger.owed.map(({ type }) => type)
  }
  assert.equal([owedWithWrongClock(0), owedWithWrongClock(1)], [['locked state'], []])
})

checks('failing seeds are listed by severity, the worst first', () => {
  const guarantees = ['deleted data is freed', 'durable', 'HEALTHY is earned', 'retained data stays'] as const
  const failed = new Map(guarantees.map((guarantee, seed) => [seed, new Violation(guarantee, '').severity]))
  assert.equal(linesBySeverity(failed), ['loss: 1, 3', 'untrue status: 2', 'leak: 0'])
})

checks('a plan depends only on its seed', () => {
  assert.equal(drawPlan(7), drawPlan(7))
  assert.not.equal(drawPlan(7).steps, drawPlan(8).steps)
})

checks('each mutant fits the sources', () => {
  const edits = [...Object.values(MUTANTS).flatMap(editsOf), ...Object.values(EVERYDAY_MUTANTS)]
  for (const edit of edits) assert.not.throws(() => editedSource(edit), edit.find)
})

checks('shrinking leaves the steps that a failure needs, and stops at its limit', async () => {
  const steps = Array.from({ length: 40 }, (_, i) => i)
  let tries = 0
  const stillFails = async (candidate: readonly number[]): Promise<boolean> => {
    tries++
    return [3, 17, 18].every((step) => candidate.includes(step))
  }
  assert.equal(await shrink(steps, stillFails, 100), [3, 17, 18])
  tries = 0
  await shrink(steps, stillFails, 5)
  assert.is(tries, 5)
})

checks.run()
