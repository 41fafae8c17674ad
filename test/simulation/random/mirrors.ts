/**
 * The mirror of a random run. The oracle counts its copies like any others, so each episode removes the
 * mirror before the network is checked for the last time.
 */
import { DETECTION_MS } from '../oracle/absences.ts'
import { Violation } from '../oracle/violation.ts'
import type { Host } from '../scenario/host.ts'
import { untilConnected } from '../scenario/network.ts'
import { SECOND } from '../scenario/simulate.ts'
import { EXIT } from './exit-codes.ts'
import { rowsOf } from './json-rows.ts'
import { isSound, membersOf, type Role, type Run, workersOf } from './run.ts'
import { CATCH_UP_MS } from './settle.ts'
import type { MirrorFault } from './steps.ts'
import { repair } from './strikes.ts'
import { write } from './write.ts'

/** For a mirror to fetch a few small files, also through a relay. */
const FETCH_MS = 10 * SECOND
/** A promotion reports no count, but each block must be somewhere. */
const COPIES = 1

export async function playMirrorFault(run: Run, role: Role, fault: MirrorFault): Promise<void> {
  if (fault.type === 'add-mirror') return await addMirror(run, role, fault.name)
  const { mirror } = run
  if (mirror === undefined || !membersOf(run).includes(mirror.host)) return
  switch (fault.type) {
    case 'cut-mirror':
      return await cutOff(run, mirror.host)
    case 'promote':
      return await failOver(run, mirror)
    case 'promote-copy':
      return await copy(run, mirror)
    case 'remove-mirror':
      return await reuniteAndRemove(run, mirror)
  }
}

type Mirror = NonNullable<Run['mirror']>

async function addMirror(run: Run, role: Role, name: string): Promise<void> {
  const host = [role, ...workersOf(run)].find(
    (one) => workersOf(run).includes(one) && one.plan.capacity !== '0' && isSound(one)
  )?.host
  if (host === undefined || run.mirror !== undefined) return
  const { exit } = await host.cairn(`mirror add ${name} --lag 1s`, {
    exit: run.isCalm ? [0, EXIT.notFound] : 'any'
  })
  if (exit === 0) run.mirror = { host, name }
  await run.sim.sleep(FETCH_MS)
}

/** A mirror of a name that has lost blocks never has a complete state. */
async function isComplete({ host }: Mirror): Promise<boolean> {
  if (!host.isRunning) return false
  const { stdout } = await host.cairn('mirror ls --json')
  return rowsOf<{ whole?: object }>(stdout)[0]?.whole !== undefined
}

/** The user will take the others for lost, although they go on writing. */
async function cutOff(run: Run, host: Host): Promise<void> {
  if (run.oracle.losses > 0 || !run.roles.every(isSound)) return
  run.isCalm = false
  host.setLine({ isCut: true })
  await run.sim.sleep(DETECTION_MS)
  run.splitOff = host
  run.oracle.beginSplit()
  run.mayLeakClaims = true
}

async function failOver(run: Run, mirror: Mirror): Promise<void> {
  const { host, name } = mirror
  if (run.splitOff !== host || !(await isComplete(mirror))) return
  const { stdout } = await host.cairn(`mirror promote ${name} --json`)
  mirror.epoch = JSON.parse(stdout).ref.epoch
}

async function copy(run: Run, mirror: Mirror): Promise<void> {
  const { host, name } = mirror
  if (!(await isComplete(mirror))) return
  const copyName = `copy-of-${name}`
  const { stdout } = await host.cairn(`mirror promote ${name} --name ${copyName} --json`)
  run.mirror = undefined
  const content = run.oracle.historyOf(name).contentWith(JSON.parse(stdout).ref.root)
  if (content === undefined)
    throw new Violation('reads are linearizable', `${copyName} has no state of ${name}`)
  run.folders.set(copyName, content)
  await write({ run, host, label: copyName }, copyName, { ...content }, async () => COPIES)
}

/** After a failover, each node must read the name's new epoch. */
async function reuniteAndRemove(run: Run, { name, epoch }: Mirror): Promise<void> {
  await Promise.all(membersOf(run).map(repair))
  await untilConnected(run.sim, membersOf(run))
  await run.sim.sleep(CATCH_UP_MS)
  for (const { host: reader } of epoch === undefined ? [] : workersOf(run)) {
    const { exit, stdout } = await reader.cairn(`ref get ${name} --json`, { exit: [0, EXIT.notFound] })
    // An encrypted name is not found once it is removed.
    if (exit === 0 && rowsOf<{ epoch: number }>(stdout)[0]!.epoch < epoch!)
      throw new Violation('reads are linearizable', `${reader.name} does not follow the promotion of ${name}`)
  }
  await removeMirror(run)
}

export async function removeMirror(run: Run): Promise<void> {
  const { mirror } = run
  if (mirror !== undefined && membersOf(run).includes(mirror.host))
    await mirror.host.cairn(`mirror rm ${mirror.name}`)
  run.mirror = undefined
}
