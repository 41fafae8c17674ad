/** The commands of `test/administration` in a random run. None may change what a read returns. */
import { wallClockMs } from '../machine/machine.ts'
import { createRandom } from '../machine/random.ts'
import { Violation } from '../oracle/violation.ts'
import type { Host } from '../scenario/host.ts'
import { peersOf, verdictOf } from '../scenario/network.ts'
import { tryCommand } from './commands.ts'
import { rowsOf } from './json-rows.ts'
import { putObject, readObject } from './objects.ts'
import { membersOf, nextRunning, type Run } from './run.ts'
import { checkVerdict } from './sleep-checks.ts'
import { type Administration, BUCKET, KEYS } from './steps.ts'
import { attempt, type Writer } from './write.ts'

/** Writes beside one command. */
const WRITES_MAX = 8
/** One step asks for the copies of this many entries of the ledger, the newest. */
const COUNTS_MAX = 4

export async function playAdministration(writer: Writer, { type }: Administration): Promise<void> {
  const { run, host } = writer
  const command = async (line: string): Promise<void> => void (await tryCommand(host, line))
  switch (type) {
    case 'gc':
      return await command('gc --now')
    case 'gc-everywhere':
      for (const one of membersOf(run)) if (one.isRunning) await one.cairn('gc --now', { exit: 'any' })
      return
    case 'scrub':
      return await command('scrub --now')
    case 'fsck':
      return await command('fsck --repair')
    case 'status':
      return await checkStatus(run, host)
    case 'count-copies':
      return await countCopies(writer)
    case 'meddle':
      return await meddle(writer)
    case 'use-token':
      return await useToken(writer)
    case 'set-keep':
      return await besideWrites(writer, () => command(`ref set ${BUCKET} ${BUCKET} --keep 0`))
    case 'set-compression':
      return await besideWrites(writer, () => command('network set compression off'))
    case 'set-replicas':
      run.hasRaisedFactor = true
      return await besideWrites(writer, async () => {
        await command(setReplicas(run.network.replicas + 1))
        await command(setReplicas(run.network.replicas))
      })
  }
}

export async function checkStatus(run: Run, host: Host): Promise<void> {
  const verdict = await attempt(run, verdictOf(host))
  if (verdict !== undefined) await checkVerdict(run, host, verdict)
}

async function countCopies({ run, host }: Writer): Promise<void> {
  const { oracle } = run
  const counted = oracle.ledger.owed.filter(({ type, content }) => type !== 'locked state' && content.root)
  for (const { content, owner } of counted.slice(-COUNTS_MAX)) {
    const command = `status ${content.root}`
    const { stdout } = await tryCommand(owner ?? host, `${command} --json`)
    const { byCopies = [] } = rowsOf<{ byCopies?: number[] }>(stdout)[0] ?? {}
    oracle.checkPrinted(
      command,
      content,
      byCopies.findIndex((blocks) => blocks > 0)
    )
  }
}

export function setReplicas(replicas: number): string {
  return `ref set ${BUCKET} ${BUCKET} --replicas ${replicas}`
}

/** Writes through another node while the command runs, and then reads each key back. */
async function besideWrites({ run, host, label }: Writer, command: () => Promise<void>): Promise<void> {
  const other = nextRunning(run, host)
  let isRunning = true
  const writing = async (): Promise<void> => {
    for (let i = 0; isRunning && i < WRITES_MAX; i++) {
      const writer = { run, host: other, label: `${label}.${i}` }
      await putObject(writer, `${BUCKET}/${KEYS[i % KEYS.length]}`, createRandom(writer.label).bytes(2_000))
    }
  }
  const stop = () => (isRunning = false)
  await Promise.all([command().finally(stop), writing()])
  if (other.isRunning) for (const key of KEYS) await readObject(run, other, `${BUCKET}/${key}`)
}

/** `friends.ts` tries every command. These are the ones whose effect could depend on who is offline. */
async function meddle({ run, host: owner, label }: Writer): Promise<void> {
  const { pick } = createRandom(label)
  const friends = membersOf(run).filter(
    (host) => host !== owner && host !== run.sibling?.host && host.isRunning
  )
  if (friends.length === 0) return
  const friend = pick(friends)
  const roots = [...run.folders.values()].flatMap(({ root }) => root ?? [])
  const removals = roots.map((root) => `rm ${root} --all`)
  const line = pick([...removals, 'recover --yes', 'trash purge --all --yes'])
  const { stdout } = await friend.cairn(line, { exit: 'any' })
  if (line.startsWith('recover') && friend.isRunning) await recordForgotten(run, friend, stdout)
  if (friend.isRunning) await friend.cairn('gc --now', { exit: 'any' })
}

/** A recovery forgets the offline voters of the friend's own names, which ends their sleep everywhere. */
async function recordForgotten(run: Run, friend: Host, output: string): Promise<void> {
  const peers = await attempt(run, peersOf(friend))
  const named = membersOf(run).filter(
    ({ name, isRunning }) => !isRunning && output.split(/\W+/).includes(name)
  )
  for (const voter of named)
    if (peers?.some(({ name, asleep }) => name === voter.name && asleep) === false)
      run.oracle.absences.forget(voter)
}

/** Only after a boot in 1970, because a clock that is a little behind cannot know of the expiry. */
async function useToken({ run, host }: Writer): Promise<void> {
  const { token } = run
  if (token === undefined || !hasExpired(run, token.expiresMs)) return
  const status = await attempt(run, host.postWithToken(`/v1/uploads/${'ab'.repeat(16)}/end`, token.text))
  if (status !== undefined && status < 300)
    throw new Violation('any absence ends well', `${host.name} honours an expired token`)
}

function hasExpired({ roles }: Run, expiresMs: number): boolean {
  const { machine } = roles[0]!.host
  return wallClockMs(machine) - machine.clockOffsetMs > expiresMs
}
