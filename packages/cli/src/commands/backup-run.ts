/**
 * One backup: put the folder under its name, pin the result as a dated state, then apply retention.
 * Exit codes 0, 6 and 10 always mean that the state was saved; no state is removed before that.
 */
import { walkPath } from '@cairn/blocks/fs'
import type { Client } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { applyRetention, type RetentionPolicy, shrunkFrom } from '../local/retention.ts'
import { describeFailure, EXIT, printFailure } from '../output/failure.ts'
import { plural, safe, size } from '../output/format.ts'
import type { Session } from '../session/session.ts'
import { type BackupState, nextTitle, parseTitle, statesOf } from '../trees/backup-states.ts'
import { selectFiles } from '../trees/file-selection.ts'
import { putPath } from './put.ts'

/** States kept when no retention option is given: a month of daily backups. */
export const KEEP_DEFAULT = 30
/** The exit codes of a backup that was saved. */
export const SAVED: readonly number[] = [EXIT.ok, EXIT.underReplicated, EXIT.incomplete]

export interface BackupFlags {
  name: string
  encrypt?: boolean
  hidden?: boolean
  exclude?: string[]
  preserve?: boolean
  replicas?: number
  keep?: number
  keepLast?: number
  keepDaily?: number
  keepWeekly?: number
  keepMonthly?: number
  keepYearly?: number
  allowShrink?: boolean
}

/** Prints the outcome, failures included, and returns the exit code. */
export async function backUp(session: Session, path: string, flags: BackupFlags): Promise<number> {
  let outcome = 'backup NOT saved'
  try {
    const { exit, states } = await save(session, path, flags)
    outcome = 'backup saved, but old states were not removed'
    await prune(session, await session.client(), { states, policy: policyOf(flags) })
    return exit
  } catch (error) {
    session.signal.throwIfAborted()
    const failure = describeFailure(error)
    const exit = SAVED.includes(failure.exit) ? EXIT.failure : failure.exit
    printFailure({ ...failure, message: `${outcome}: ${failure.message}`, exit }, session.out)
    return exit
  }
}

async function save(
  session: Session,
  path: string,
  flags: BackupFlags
): Promise<{ exit: number; states: BackupState[] }> {
  const { out, signal } = session
  const { name, preserve = true } = flags
  if (flags.allowShrink !== true && path !== '-' && (await hasNoFiles(path, flags))) {
    throw new CairnError('NOT_FOUND', `${safe(path)} contains no files`, {
      hint: 'check that the drive is mounted; to back up an empty folder, add --allow-shrink'
    })
  }
  // Each state has its own pin, so the name need not retain earlier roots.
  const { exit, result } = await putPath(session, path, { ...flags, ack: 'all', keep: 0, preserve })
  const { cid: root } = result
  const client = await session.client() // the put may have created the encryption key
  const states = await statesOf(client, name, signal)
  if (states[0]?.root.equals(root) === true) {
    out.note(`nothing has changed since ${safe(states[0].name)}`)
    return { exit, states }
  }
  const title = nextTitle(name, states[0]?.name, new Date())
  const hide = result.ref?.hiddenAs !== undefined
  const pin = await client.pins.add(root, { name: title, hide, replicas: result.wanted, signal })
  out.result({ title, root }, () => `${safe(title)}  ${root}`)
  return { exit, states: [{ ...pin, name: title }, ...states] }
}

async function hasNoFiles(path: string, flags: BackupFlags): Promise<boolean> {
  for await (const { type } of walkPath(path, selectFiles(flags).how)) {
    if (type !== 'directory') return false
  }
  return true
}

function policyOf(flags: BackupFlags): RetentionPolicy {
  const { keepDaily: daily, keepWeekly: weekly, keepMonthly: monthly, keepYearly: yearly } = flags
  const byDefault = (daily ?? weekly ?? monthly ?? yearly) === undefined ? KEEP_DEFAULT : 0
  const last = flags.keepLast ?? flags.keep ?? byDefault
  return { last, daily, weekly, monthly, yearly, allowShrink: flags.allowShrink }
}

async function prune(
  { out }: Session,
  client: Client,
  { states, policy }: { states: readonly BackupState[]; policy: RetentionPolicy }
): Promise<void> {
  const dated = states.map((state) => ({ ...state, atMs: parseTitle(state.name)?.atMs ?? 0 }))
  const { expired, held } = applyRetention(dated, policy)
  const larger = policy.allowShrink === true ? undefined : shrunkFrom(dated)
  if (larger !== undefined) {
    const sizes = `${size(dated[0]?.bytes ?? 0)}, down from ${size(larger.bytes)} in ${safe(larger.name)}`
    const kept = held.length === 0 ? '' : ` Keeping ${plural(held.length, 'extra state')}.`
    out.warn(
      `this backup is much smaller than before (${sizes}).${kept}\n` +
        '  Larger states do not expire until you confirm the change with --allow-shrink.'
    )
  }
  for (const { root, name } of expired) await client.pins.rm(root, { name })
}
