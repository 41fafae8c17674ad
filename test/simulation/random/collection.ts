/** The last checks of a random run: what is retained survives a collection, and what is removed is freed. */
import type { FsckReport } from '@cairn/blocks'
import { hasPooledClaims } from '../oracle/stored-blocks.ts'
import { Violation } from '../oracle/violation.ts'
import type { Host } from '../scenario/host.ts'
import { outlastLeases, REVIEW_PAUSE_MS, untilNextPoolReview } from '../scenario/network.ts'
import { DAY } from '../scenario/simulate.ts'
import { removeEverything } from './removal.ts'
import { checkRetained } from './retention.ts'
import { membersOf, type Run } from './run.ts'
import { CATCH_UP_MS } from './settle.ts'

/** Longer than the trash and abandoned uploads last. */
const SHORT_JUMP_DAYS = 9
/** The days before each round of collection, as far as rounds are needed. The pins of forks last for 30. */
const JUMP_DAYS = [0, SHORT_JUMP_DAYS, 31, SHORT_JUMP_DAYS, SHORT_JUMP_DAYS]
/**
 * The rounds that outlast a lease, which ends the claims of a lost owner. It takes two, because a holder that
 * has never met the owner starts that lease only at its next scan, up to one lease later.
 */
const LEASE_ROUNDS = [2, 3]

/** The sweep ends the leaked claims of names and pins. Only claims without a record need `fsck --repair`. */
async function endNamelessClaims(host: Host): Promise<void> {
  const report: Partial<FsckReport> = JSON.parse((await host.cairn('fsck --json', { exit: 'any' })).stdout)
  const { problems = [] } = report
  // The repair may fail, because the pin of a replaced state may lack blocks.
  if (problems.some(({ name }) => name === undefined)) await host.cairn('fsck --repair', { exit: 'any' })
}

async function checkClaims(host: Host): Promise<void> {
  const { exit, stdout, stderr } = await host.cairn('fsck', { exit: 'any' })
  if (exit !== 0) throw new Violation('fsck is clean', `${stdout}\n${stderr}`)
}

/** The review that is running may have begun before the last removal. */
async function outlastReviews({ sim }: Run): Promise<void> {
  sim.jump(REVIEW_PAUSE_MS)
  await sim.sleep(CATCH_UP_MS)
  await untilNextPoolReview(sim)
}

export async function checkCollection(run: Run): Promise<void> {
  const { sim, oracle, network, mayLeakClaims } = run
  const host = run.roles[1]!.host
  const hasFsck = network.kind !== 'public'
  const isClean = async () => !hasFsck || (await host.cairn('fsck', { exit: 'any' })).exit === 0
  await checkRetained(run, host)
  if (hasFsck && !mayLeakClaims) await checkClaims(host)
  await removeEverything(run, host)
  if (hasFsck && !mayLeakClaims) await checkClaims(host)
  for (const [round, days] of JUMP_DAYS.entries()) {
    if (hasFsck && mayLeakClaims) await endNamelessClaims(host)
    if (oracle.remainingBlocks().length === 0 && (await isClean())) return
    if (network.kind === 'public' && LEASE_ROUNDS.includes(round)) await outlastLeases(sim)
    if (days > 0) sim.jump(days * DAY)
    await sim.sleep(CATCH_UP_MS)
    if (days > 0 && membersOf(run).some(({ machine }) => hasPooledClaims(machine.disk)))
      await outlastReviews(run)
    for (const one of membersOf(run)) await one.cairn('gc --now')
  }
  if (hasFsck) await checkClaims(host)
  const remaining = oracle.remainingBlocks()
  if (remaining.length === 0) return
  const usage = await host.cairn('usage', { exit: 'any' })
  throw new Violation('deleted data is freed', `blocks remain of ${remaining.join('; ')}\n${usage.stdout}`)
}
