/** Plays a plan, and has the oracle check the disks after every step. */
import { Violation } from '../oracle/oracle.ts'
import { SimulationFailure, simulate } from '../scenario/simulate.ts'
import { crash, playFault } from './faults.ts'
import { isWork, KEYS, NAMES, type Plan, type Step, type Work } from './plan.ts'
import { type Run, runningFrom, startRun } from './run.ts'
import { checkCollection, settle } from './settle.ts'
import { playWork } from './work.ts'

/** Every run begins with data that has all its copies. */
const FIRST_WRITES: readonly Work[] = [
  { type: 'put', name: NAMES[0]!, change: 'none' },
  { type: 'backup', change: 'none' },
  ...KEYS.slice(2).map((key, i): Work => ({ type: 's3-put', key, bytes: i % 2 ? 2_000 : 140_000 }))
]

export interface Failure {
  /** Equal for failures of the same kind: the violated guarantee, or else the message without its numbers. */
  readonly kind: string
  readonly report: string
}

async function playStep(run: Run, step: Step): Promise<void> {
  const label = `step ${step.id}`
  run.sim.record(`-- ${label}: ${step.type}`)
  if (step.type === 'settle') return await settle(run, step.removal, label)
  if (!isWork(step)) return await playFault(run, step.node, step)
  const host = runningFrom(run, step.node)?.host
  if (host === undefined) return
  const { scheduler } = run.sim.world
  const { crash: planned } = step
  const crashed = planned && scheduler.sleep(planned.afterMs).then(() => crash(run, host, planned.type))
  await Promise.all([playWork(run, host, step, label), crashed])
}

/** Resolves to undefined if every check passes. */
export async function play(plan: Plan): Promise<Failure | undefined> {
  try {
    await simulate(plan.seed, async (sim) => {
      const run = await startRun(sim, plan)
      for (const [i, work] of FIRST_WRITES.entries())
        await playWork(run, run.roles[1]!.host, work, `first write ${i}`)
      await settle(run, 'forget', 'the start')
      for (const step of plan.steps) {
        await playStep(run, step)
        run.oracle.checkCopies()
        for (const { host, plan } of run.roles) if (plan.capacity === '0') run.oracle.checkEmpty(host)
      }
      sim.record('-- the faults end')
      await settle(run, 'forget', 'the end')
      await checkCollection(run)
    })
    return undefined
  } catch (error) {
    if (!(error instanceof SimulationFailure)) throw error
    const { cause, message } = error
    const kind = cause instanceof Violation ? cause.guarantee : message.split('\n')[0]!.replace(/\d+/g, '')
    return { kind, report: message }
  }
}
