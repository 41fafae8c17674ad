/**
 * One backup: put the folder under its name, pin the result as a dated state, then apply retention.
 * Exit codes 0, 6 and 10 always mean that the state was saved; no state is removed before that.
 */
import { walkPath } from '@cairn/blocks/fs'
import type { Client } from '@cairn/client'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { writeRecord } from '../local/backup-schedule.ts'
import { applyRetention, type RetentionPolicy, shrunkFrom } from '../local/retention.ts'
import { describeFailure, EXIT, printFailure, SAVED } from '../output/failure.ts'
import { plural, quoted, safe, size } from '../output/format.ts'
import { encryptionFor } from '../session/encryption-choice.ts'
import { hasNode } from '../session/home.ts'
import type { GlobalOptions, Session } from '../session/session.ts'
import { type BackupState, nextTitle, parseTitle, statesOf } from '../trees/backup-states.ts'
import { selectFiles } from '../trees/file-selection.ts'
import { type PutFlags, putPath } from './put.ts'

/** States kept when no retention option is given: a month of daily backups. */
export const KEEP_DEFAULT = 30

export interface BackupFlags {
  name: string
  encrypt?: boolean
  hidden?: boolean
  exclude?: string[]
  preserve?: boolean
  hardLinks?: boolean
  owners?: boolean
  xattrs?: boolean
  replicas?: number
  keep?: number
  keepLast?: number
  keepDaily?: number
  keepWeekly?: number
  keepMonthly?: number
  keepYearly?: number
  allowShrink?: boolean
  /** The signing key, from the global option. */
  key?: string
}

export function flagsOf(command: Command): BackupFlags & { every?: number } {
  const key = command.optsWithGlobals<GlobalOptions>().key ?? process.env.CAIRN_KEY
  return { ...command.opts<BackupFlags>(), ...(key ? { key } : {}) }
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
  const options = { ...flags, ack: 'all', keep: 0, preserve } as const
  const put = await putPath(session, path, options).catch((error: unknown) => {
    // Stdin cannot be read twice, and only a local node can update the name later.
    if (!CairnError.is(error, 'TOO_FEW_REPLICAS') || path === '-') throw error
    return error
  })
  if (put instanceof CairnError) {
    if (!(await hasNode(session.home))) throw put
    return { exit: await saveWithoutName(session, path, options), states: [] }
  }
  const { exit, result } = put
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

/** Saves a state while its name has no quorum, and leaves the name's update to the node. */
async function saveWithoutName(
  session: Session,
  path: string,
  { name, key, keep: _, ...flags }: PutFlags & BackupFlags
): Promise<number> {
  const { home, out, signal } = session
  const client = await session.client()
  const [latest] = await statesOf(client, name, signal)
  // The name may be unreadable without a quorum, so an encrypted latest state decides too.
  const wasEncrypted = latest !== undefined && (await client.isEncrypted(latest.root, { signal }))
  const asked = flags.encrypt ?? (wasEncrypted || undefined)
  const { encrypt } = await encryptionFor(session, {
    name: asked === undefined ? name : undefined,
    encrypt: asked
  })
  const title = nextTitle(name, latest?.name, new Date())
  const { exit, result } = await putPath(session, path, { ...flags, encrypt, title })
  await writeRecord(home, 'pending', { name, title, savedMs: Date.now(), key })
  out.result({ title, root: result.cid, pending: true }, () => `${safe(title)}  ${result.cid}`)
  out.warn(
    `backup saved, but the name ${safe(name)} has no quorum and is not updated yet.\n` +
      `  The node updates it once enough nodes are online. Until then, use: cairn get ${quoted(title)}`
  )
  return exit === EXIT.ok ? EXIT.underReplicated : exit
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
