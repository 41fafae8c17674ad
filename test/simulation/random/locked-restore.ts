/** The restore of a removed, locked state whose holders are never online together. */
import { DETECTION_MS } from '../oracle/absences.ts'
import { isVersionOf } from '../oracle/history.ts'
import { describe } from '../oracle/ledger.ts'
import { Violation } from '../oracle/violation.ts'
import type { Host } from '../scenario/host.ts'
import { membersOf, type Run } from './run.ts'
import { switchOff } from './sleep-faults.ts'
import { repair } from './strikes.ts'

const TARGET = '/tmp/locked'
/**
 * A turn may reveal a folder whose blocks are on a machine that has had its turn. Trees have three levels.
 */
const ROUNDS = 4

/** Call it in a steady run. The first node and the owner stay on, and the others sleep afterwards. */
export async function restoreInTurns(run: Run, owner: Host): Promise<void> {
  const entry = run.oracle.ledger.owed.findLast(({ type }) => type === 'locked state')
  if (entry === undefined || !owner.isRunning) return
  const sleepers = membersOf(run)
    .slice(1)
    .filter((host) => host !== owner && run.oracle.absences.maySleep(host))
  await switchOff(run, sleepers, 'shut-down')
  const timeUp = Promise.withResolvers<void>()
  let isWaiting = true
  const line = `restore ${entry.title} --target ${TARGET} --wait`
  const restored = owner.cairn(line, { exit: 'any', interruption: timeUp.promise }).finally(() => {
    isWaiting = false
  })
  await run.sim.sleep(DETECTION_MS)
  for (let turn = 0; isWaiting && turn < ROUNDS * sleepers.length; turn++) {
    const holder = sleepers[turn % sleepers.length]!
    await repair(holder)
    await run.sim.sleep(DETECTION_MS)
    await switchOff(run, [holder], 'shut-down')
  }
  if (isWaiting) timeUp.resolve()
  const { exit, stderr } = await restored
  if (exit !== 0 || !isVersionOf(entry, owner.readFiles(TARGET)))
    throw new Violation('retained data stays', `${describe(entry)} was not restored in turns: ${stderr}`)
}
