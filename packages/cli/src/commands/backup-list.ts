/** `cairn backup ls|versions|rm`: list backups, their states or the versions of one file; remove a backup. */
import { stat } from '@cairn/blocks'
import { putFacts } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { isOverdue, readRecords, removeRecord } from '../local/backup-schedule.ts'
import { EXIT } from '../output/failure.ts'
import { duration, plural, quoted, safe, size } from '../output/format.ts'
import { GC_DELAY_NOTE } from '../output/refs.ts'
import type { Session } from '../session/session.ts'
import { allBackups, statesOf } from '../trees/backup-states.ts'
import { blocksOf, find } from '../trees/dag.ts'

const ago = (ms: number): string => `${duration(Math.max(0, Date.now() - ms))} ago`

export async function listBackups(session: Session): Promise<void> {
  const { home, out, signal } = session
  const client = await session.client()
  const refs = await client.refs.list({ signal })
  const stored = await allBackups(client, signal)
  const [schedules, runs] = [await readRecords(home, 'schedule'), await readRecords(home, 'runs')]
  const backups = [...new Set([...stored.keys(), ...schedules.keys()])].sort().map((name) => {
    const states = stored.get(name) ?? []
    const [latest] = states
    // A run that finds no change adds no state, but it renews the time of the name's last put.
    const ref = refs.find((one) => one.name === name && one.root?.equals(latest?.root) === true)
    const lastSuccessMs = latest && Math.max(latest.createdMs, (ref && putFacts(ref)?.putMs) ?? 0)
    const schedule = schedules.get(name)
    const plan = schedule && {
      path: schedule.path,
      everyMs: schedule.everyMs,
      overdue: isOverdue(schedule, runs.get(name), Date.now()),
      error: runs.get(name)?.error
    }
    return {
      name,
      states: states.length,
      bytes: latest?.bytes,
      lastSuccessMs,
      latest: latest?.name,
      schedule: plan
    }
  })
  await out.list(
    backups,
    ['NAME', '>STATES', '>SIZE', '>LAST SUCCESS', 'SCHEDULE'],
    ({ schedule, ...one }) => [
      safe(one.name),
      `${one.states}`,
      one.bytes === undefined ? '-' : size(one.bytes),
      one.lastSuccessMs === undefined ? 'never' : ago(one.lastSuccessMs),
      schedule === undefined
        ? '-'
        : `every ${duration(schedule.everyMs)}${schedule.overdue ? ', OVERDUE' : ''}`
    ]
  )
  for (const { name, schedule } of backups) {
    if (schedule?.error !== undefined) out.warn(`${safe(name)}: ${safe(schedule.error)}`)
  }
  if (backups.length === 0) out.note('No backups yet. Create one: cairn backup PATH --name NAME')
}

export async function listStates(session: Session, name: string): Promise<number> {
  const { out, signal } = session
  const states = await statesOf(await session.client(), name, signal)
  await out.list(states, ['STATE', '>SINCE', '>SIZE'], (state) => {
    return [safe(state.name), ago(state.createdMs), size(state.bytes)]
  })
  const [latest] = states
  if (latest === undefined) {
    out.note(`there is no backup of ${safe(name)}: cairn backup PATH --name ${quoted(name)}`)
    return EXIT.notFound
  }
  out.note(`${plural(states.length, 'state')}. Restore a file: cairn get ${quoted(`${latest.name}/FILE`)}`)
  return EXIT.ok
}

/** Lists each distinct version of a path once, with the newest state that contains it. */
export async function listVersions(session: Session, where: string): Promise<void> {
  const { out, signal } = session
  const client = await session.client()
  const backups = await allBackups(client, signal)
  const [name] = [...backups.keys()]
    .filter((one) => where.startsWith(`${one}/`))
    .sort((a, b) => b.length - a.length)
  const versions = new Map<string, { path: string; size: number; states: number }>()
  for (const state of backups.get(name ?? '') ?? []) {
    const path = state.name + where.slice(name?.length)
    const found = await find(`${state.root}${where.slice(name?.length)}`, client, signal).catch((error) => {
      if (!CairnError.is(error, 'NOT_FOUND')) throw error
    })
    if (found === undefined) continue
    const seen = versions.get(`${found.cid}`)
    if (seen !== undefined) seen.states++
    else {
      const { size = 0 } = await stat(found.cid, blocksOf(client, signal))
      versions.set(`${found.cid}`, { path, size, states: 1 })
    }
  }
  if (versions.size === 0) {
    throw new CairnError('NOT_FOUND', `no backup contains ${where}`, {
      hint: 'give NAME/PATH; cairn backup ls lists the names'
    })
  }
  await out.list(versions.values(), ['VERSION', '>SIZE', '>STATES'], (one) => {
    return [safe(one.path), size(one.size), `${one.states}`]
  })
}

export async function removeBackup({ out, signal, ...session }: Session, name: string): Promise<void> {
  const client = await session.client()
  const states = await statesOf(client, name, signal)
  if (states.length === 0) {
    throw new CairnError('NOT_FOUND', `there is no backup of ${name}`, {
      hint: 'list backups with cairn backup ls; remove other data with cairn rm'
    })
  }
  for (const kind of ['schedule', 'runs', 'pending'] as const) await removeRecord(session.home, kind, name)
  for (const [done, { root, name: title }] of states.entries()) {
    out.live.show(() => `${done} of ${plural(states.length, 'state')} removed`)
    await client.pins.rm(root, { name: title })
  }
  const named = (await client.refs.list({ signal })).find((ref) => ref.name === name)
  if (named?.root !== undefined) await client.refs.rm(name, { signal })
  out.result({ name, states: states.length }, () => {
    return `no longer kept: ${safe(name)}, and ${plural(states.length, 'state')} of it`
  })
  out.note(GC_DELAY_NOTE)
}
