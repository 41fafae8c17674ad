/** The last check of a random run: everything is removed, and must then be freed. */
import type { FsckReport } from '@cairn/blocks'
import { Violation } from '../oracle/oracle.ts'
import type { Host } from '../scenario/host.ts'
import { outlastLeases } from '../scenario/network.ts'
import { DAY } from '../scenario/simulate.ts'
import { EXIT } from './exit-codes.ts'
import { listedPins, removePin } from './folders.ts'
import { membersOf, type Run } from './run.ts'
import { CATCH_UP_MS, namesOf } from './settle.ts'
import { BACKUP } from './steps.ts'

/** Longer than the trash and abandoned uploads last. */
const SHORT_JUMP_DAYS = 9
/** The days before each round of collection, as far as rounds are needed. The pins of forks last for 30. */
const JUMP_DAYS = [0, SHORT_JUMP_DAYS, 31, SHORT_JUMP_DAYS, SHORT_JUMP_DAYS]

async function removeEverything(run: Run, host: Host): Promise<void> {
  for (const name of namesOf(run))
    await host.cairn(name === BACKUP ? `backup rm ${name} --permanent` : `rm ${name} --yes`, {
      exit: [0, EXIT.notFound]
    })
  for (const title of await listedPins(run, host)) await removePin(run, host, title)
}

/** Only `fsck --repair` ends the claims that no node has written down. They belong to no existing name. */
async function endUnlistedClaims(host: Host): Promise<void> {
  const report: Partial<FsckReport> = JSON.parse((await host.cairn('fsck --json', { exit: 'any' })).stdout)
  const { problems = [] } = report
  if (problems.length > 0 && problems.every(({ name }) => name === undefined))
    await host.cairn('fsck --repair')
}

export async function checkCollection(run: Run): Promise<void> {
  const { sim, oracle, network } = run
  const host = run.roles[1]!.host
  const hasFsck = network.kind === 'private'
  await removeEverything(run, host)
  if (hasFsck && run.mayLeakClaims) await endUnlistedClaims(host)
  const check = async () => (hasFsck ? await host.cairn('fsck', { exit: 'any' }) : undefined)
  for (const days of JUMP_DAYS) {
    // What a power cut has left of a commit waits for the weekly check.
    if (oracle.remainingBlocks().length === 0 && !(await check())?.exit) return
    // The claims of a lost owner end only with its lease.
    if (network.kind === 'public' && days > SHORT_JUMP_DAYS) await outlastLeases(sim)
    if (days > 0) sim.jump(days * DAY)
    await sim.sleep(CATCH_UP_MS)
    for (const one of membersOf(run)) await one.cairn('gc --now')
  }
  const fsck = await check()
  const remaining = oracle.remainingBlocks()
  if (remaining.length > 0) {
    const usage = await host.cairn('usage', { exit: 'any' })
    const evidence = [`blocks remain of ${remaining.join('; ')}`, fsck?.stdout, usage.stdout]
    throw new Violation('deleted data is freed', evidence.join('\n'))
  }
  if (fsck !== undefined && fsck.exit !== 0)
    throw new Violation('fsck is clean', `${fsck.stdout}\n${fsck.stderr}`)
}
