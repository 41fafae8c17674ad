/** Plays a plan, and has the oracle check the disks after every step. */
import type { Program } from '../machine/bundle.ts'
import { type Severity, Violation } from '../oracle/violation.ts'
import { type Simulation, SimulationFailure, simulate } from '../scenario/simulate.ts'
import { storeBallast } from './ballast.ts'
import { checkCollection } from './collection.ts'
import { playFault } from './faults.ts'
import { snapshotDuring } from './live-snapshot.ts'
import { playOverlapping } from './overlap.ts'
import { type Run, runningFrom, startRun } from './run.ts'
import { settle, untilReplicated } from './settle.ts'
import { playFriendWork } from './shared-content.ts'
import { checkSleepAfter, isHarmless } from './sleep-checks.ts'
import { programOfSeed } from './small-limits.ts'
import { FOLDERS, KEYS, type Plan, type Step, type Work } from './steps.ts'
import { strikeLater } from './strikes.ts'
import { traitsOf } from './traits.ts'
import { createVersionedBucket } from './versions.ts'
import { playWork } from './work.ts'

const FIRST_FOLDERS: readonly Work[] = [
  { type: 'put', name: FOLDERS[0]!, change: 'none' },
  { type: 'backup', change: 'none' },
  { type: 'backup', change: 'one-file' }
]
const FIRST_OBJECTS: readonly Work[] = [
  { type: 's3-put', key: KEYS[0]!, bytes: 2_000 },
  { type: 's3-put', key: KEYS[1]!, bytes: 140_000 }
]

export interface Failure {
  /** Equal for failures of the same kind: the violated guarantee, or else the message without its numbers. */
  readonly kind: string
  readonly severity: Severity
  readonly report: string
}

/** Every run begins with data that has all its copies. */
async function storeFirstData(run: Run, plan: Plan): Promise<void> {
  const { host } = run.roles[1]!
  const works: Work[] = [
    ...FIRST_FOLDERS,
    ...(run.network.buckets === 'none' ? [] : FIRST_OBJECTS),
    { type: 'other-person' }
  ]
  await storeBallast(run)
  const traits = traitsOf(plan)
  if (traits.has('update-if')) works.push({ type: 'update-if' })
  if (traits.has('s3-version') || traits.has('s3-lock'))
    await createVersionedBucket(run, host, { hasObjectLock: traits.has('s3-lock') })
  for (const [i, work] of works.entries()) await playWork({ run, host, label: `first write ${i}` }, work)
  await untilReplicated(run, host)
}

function typeOf(step: Step): string {
  if ('settle' in step) return 'settle'
  return ('work' in step ? step.work : 'fault' in step ? step.fault : step.friend).type
}

async function playStep(run: Run, step: Step): Promise<void> {
  const label = `step ${step.id}`
  run.sim.record(`-- ${label}: ${typeOf(step)}${run.isSteady ? ' (steady)' : ''}`)
  const wasSteady = run.isSteady
  run.isSteady &&= isHarmless(step)
  if ('isOptional' in step && wasSteady && run.roles.every(({ host }) => host.isRunning)) return
  if ('settle' in step) return await settle(run, step.settle, label)
  if ('fault' in step) return await playFault(run, step.node, step.fault, wasSteady)
  if ('friend' in step) return await playFriendWork(run, step.friend, label)
  if (step.strike !== undefined) run.isCalm = false
  const role = runningFrom(run, step.node)
  if (role === undefined) return
  const writer = { run, host: role.host, label }
  if (step.beside !== undefined) return await playOverlapping(writer, step.work, step.beside)
  const struck = step.strike && strikeLater(run, role, step.strike)
  const work = playWork(writer, step.work)
  const copied = step.snapshotAfterMs !== undefined && snapshotDuring(run, role, work, step.snapshotAfterMs)
  await Promise.all([work, struck, copied])
}

async function playPlan(run: Run, plan: Plan): Promise<void> {
  await storeFirstData(run, plan)
  for (const step of plan.steps) {
    await playStep(run, step)
    run.oracle.checkCopies()
    await checkSleepAfter(run, step)
    for (const { host, plan: node } of run.roles) if (node.capacity === '0') run.oracle.checkEmpty(host)
  }
  run.sim.record('-- the faults end')
  const last = plan.steps.at(-1) ?? {}
  if (!('settle' in last) || 'isOptional' in last)
    await settle(run, { removal: 'forget', user: 'orderly' }, 'the end')
  await checkCollection(run)
}

/** After a failure, the list of steps ends with what one node has to say. */
async function playAndDiagnose(sim: Simulation, plan: Plan): Promise<void> {
  const run = await startRun(sim, plan.network)
  try {
    await playPlan(run, plan)
  } catch (error) {
    const host = runningFrom(run, 1)?.host
    for (const line of host === undefined ? [] : ['status', 'peers'])
      sim.record((await host!.cairn(line, { exit: 'any' })).stdout)
    throw error
  }
}

/** Resolves to undefined if every check passes. @param program by default that of the seed */
export async function play(plan: Plan, program?: Program): Promise<Failure | undefined> {
  try {
    await simulate(
      plan.seed,
      (sim) => playAndDiagnose(sim, plan),
      program ?? (await programOfSeed(plan.seed))
    )
    return undefined
  } catch (error) {
    if (!(error instanceof SimulationFailure)) throw error
    const { cause, message } = error
    if (cause instanceof Violation)
      return { kind: cause.guarantee, severity: cause.severity, report: message }
    return { kind: message.split('\n')[0]!.replace(/\d+/g, ''), severity: 'other', report: message }
  }
}
