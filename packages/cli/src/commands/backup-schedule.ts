/** `cairn backup schedule|unschedule|publish`: the work that a node does for backups in the background. */
import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { putFacts } from '@cairn/client'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { readRecords, removeRecord, writeRecord } from '../local/backup-schedule.ts'
import { duration, safe } from '../output/format.ts'
import { encryptionFor } from '../session/encryption-choice.ts'
import { hasNode, readRunning } from '../session/home.ts'
import type { Session } from '../session/session.ts'
import { keyOf } from '../session/settings.ts'
import { statesOf } from '../trees/backup-states.ts'
import { type BackupFlags, flagsOf } from './backup-run.ts'

export async function schedule(session: Session, given: string, command: Command): Promise<void> {
  const { home, out } = session
  const { every: everyMs = 0, ...flags } = flagsOf(command)
  if (!(await hasNode(home))) {
    throw new CairnError('BAD_REQUEST', `a schedule needs a node, and ${home} has none`, {
      hint: "start one with cairn start, or give a node's data directory with --home"
    })
  }
  const path = resolve(given)
  await stat(path)
  // Create the key now, while the user can see the warning about its recovery phrase.
  const isRunning = (await readRunning(home)) !== undefined
  const encrypt = flags.encrypt ?? session.settings.encrypt
  if (isRunning || encrypt !== undefined) await encryptionFor(session, { encrypt })
  const { name } = flags
  await writeRecord(home, 'schedule', { name, path, everyMs, args: argsOf(flags), createdMs: Date.now() })
  out.result(
    { name, path, everyMs },
    () => `scheduled ${safe(name)}: ${safe(path)} every ${duration(everyMs)}`
  )
  out.note(
    `The first backup begins ${isRunning ? 'now' : 'when the node starts'}; see cairn backup ls.\n` +
      'Backups run only while the node does. To start it at boot: cairn service install'
  )
}

/** Converts parsed options back to arguments. */
function argsOf(flags: BackupFlags): string[] {
  return Object.entries(flags).flatMap(([field, value]) => {
    const key = keyOf(field)
    if (typeof value === 'boolean') return [value ? `--${key}` : `--no-${key}`]
    return [value].flat().map((one) => `--${key}=${one}`)
  })
}

export async function unschedule({ home, out }: Session, name: string): Promise<void> {
  if (!(await removeRecord(home, 'schedule', name))) {
    throw new CairnError('NOT_FOUND', `${name} is not scheduled on this node`, { hint: 'cairn backup ls' })
  }
  await removeRecord(home, 'runs', name)
  out.result({ name, scheduled: false }, () => `unscheduled ${safe(name)}; its states are kept`)
}

/** Points a name to its pending state, unless a later backup or put has superseded that. */
export async function publish(session: Session, name: string): Promise<void> {
  const { home, signal } = session
  const pending = (await readRecords(home, 'pending')).get(name)
  if (pending === undefined) return
  const client = await session.client()
  const [latest] = await statesOf(client, name, signal)
  const ref = await client.refs.get(name, { latest: true, signal }).catch((error: unknown) => {
    if (!CairnError.is(error, 'NOT_FOUND')) throw error
  })
  const isSuperseded =
    latest?.name !== pending.title || ((ref && putFacts(ref)?.putMs) ?? 0) > pending.savedMs
  if (latest !== undefined && !isSuperseded && !latest.root.equals(ref?.root)) {
    const hide = await client.isEncrypted(latest.root, { signal })
    const options = { keep: 0, hide, replicas: latest.replicas, ifSequence: ref?.sequence ?? 0, signal }
    await client.refs.set(name, latest.root, options)
  }
  // A newer pending state may have been recorded meanwhile.
  const isSame = (await readRecords(home, 'pending')).get(name)?.title === pending.title
  if (isSame) await removeRecord(home, 'pending', name)
}
