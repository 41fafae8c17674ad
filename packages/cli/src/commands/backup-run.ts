/**
 * One backup: put the folder under its name, pin the result as a dated state, then apply retention.
 * Exit codes 0, 6 and 10 always mean that the state was saved; no state is removed before that.
 */
import { walkPath } from '@cairn/blocks/fs'
import type { Ref } from '@cairn/client'
import { CairnError, DAMAGED_MARK, omitUndefined } from '@cairn/core'
import type { Command } from 'commander'
import { readRecord, writeRecord } from '../local/backup-schedule.ts'
import {
  type BackupRun,
  type BackupSettings,
  type SettingFlags,
  settingsOf,
  settingsOfArgs,
  settingsText
} from '../local/backup-settings.ts'
import { describeFailure, EXIT, printFailure, SAVED } from '../output/failure.ts'
import { quoted, safe } from '../output/format.ts'
import { encryptionFor } from '../session/encryption-choice.ts'
import { hasNode } from '../session/home.ts'
import { readSecret } from '../session/secret.ts'
import type { GlobalOptions, Session } from '../session/session.ts'
import { backupRef, readBackupRecord, withBackupRecord } from '../trees/backup-record.ts'
import { type BackupState, latestState, nextStateMs, statesOf, titleAt } from '../trees/backup-states.ts'
import { type FileSelection, selectFiles } from '../trees/file-selection.ts'
import { type Pruning, prune } from './backup-prune.ts'
import { type PutFlags, putPath } from './put.ts'

/** States kept when no retention option was ever given: a month of daily backups. */
export const RETAINED_DEFAULT = 30

export interface BackupFlags extends SettingFlags {
  name: string
  encrypt?: boolean
  replicas?: number
  allowShrink?: boolean
  /** The signing key, from the global option. */
  key?: string
}

/** One run, before it stores anything. */
interface Plan {
  path: string
  flags: BackupFlags
  /** The name as it was at the start. */
  ref: Ref | undefined
  /** The settings in effect, and those of them that this run changes. */
  settings: BackupSettings
  changes: BackupSettings
  put: PutFlags
}

export function flagsOf(command: Command): BackupFlags & { every?: number } {
  const key = command.optsWithGlobals<GlobalOptions>().key ?? process.env.CAIRN_KEY
  return { ...command.opts<BackupFlags>(), ...(key ? { key } : {}) }
}

/** Prints the outcome, failures included, and returns the exit code. */
export async function backUp(session: Session, path: string, flags: BackupFlags): Promise<number> {
  let outcome = 'backup NOT saved'
  try {
    const { exit, pruning } = await save(session, await planRun(session, path, flags))
    outcome = 'backup saved, but old states were not removed'
    if (pruning !== undefined) await prune(session, pruning)
    return exit
  } catch (error) {
    session.signal.throwIfAborted()
    const failure = describeFailure(error)
    const exit = SAVED.includes(failure.exit) ? EXIT.failure : failure.exit
    printFailure({ ...failure, message: `${outcome}: ${failure.message}`, exit }, session.out)
    return exit
  }
}

/** Flags come first, then the options of a schedule that has not run yet, then the remembered settings. */
async function planRun(session: Session, path: string, flags: BackupFlags): Promise<Plan> {
  const { home, out, signal } = session
  const { name, encrypt, replicas } = flags
  const ref = await backupRef(await session.client(), name, signal)
  const { settings: remembered, isUnreadable } = await readBackupRecord(ref?.metadata, await readSecret(home))
  if (isUnreadable === true) {
    out.warn(`the settings of ${safe(name)} need another encryption key or a newer version, and are not used`)
  }
  const schedule = await readRecord(home, 'schedule', name)
  const isNew = schedule !== undefined && schedule.createdMs !== remembered.scheduleMs
  const scheduled = isNew && { ...settingsOfArgs(schedule.args), scheduleMs: schedule.createdMs }
  const changes = { ...scheduled, ...settingsOf(flags) }
  const settings = { ...remembered, ...changes }
  const { retention: _, scheduleMs: __, ...selection } = settings
  const put = { preserve: true, ...selection, ...omitUndefined({ encrypt, replicas }), ack: 'all' } as const
  return { path, flags, ref, settings, changes, put }
}

function runOf({ changes, flags }: Plan, selection: FileSelection): BackupRun {
  return { changes, skipped: selection.skipped(), allowShrink: flags.allowShrink === true, atMs: Date.now() }
}

async function save(session: Session, plan: Plan): Promise<{ exit: number; pruning?: Pruning }> {
  const { home, out, signal } = session
  const { path, flags } = plan
  const { name, allowShrink = false } = flags
  if (!allowShrink && path !== '-' && (await hasNoFiles(plan))) {
    throw new CairnError('NOT_FOUND', `${safe(path)} contains no files`, {
      hint: 'check that the drive is mounted; to back up an empty folder, add --allow-shrink'
    })
  }
  const put = await putWithRecord(session, plan).catch((error: unknown) => {
    // Stdin cannot be read twice, and only a local node can update the name later.
    if (!CairnError.is(error, 'TOO_FEW_REPLICAS') || path === '-') throw error
    return error
  })
  if (put instanceof CairnError) {
    if (!(await hasNode(home))) throw put
    return { exit: await saveWithoutName(session, plan) }
  }
  const { exit, result, selection } = put
  const { cid: root, ref } = result
  const client = await session.client() // the put may have created the encryption key
  const states = await statesOf(client, name, signal)
  const latest = latestState(states, Date.now())
  const skipped = selection.skipped()
  let added: BackupState | undefined
  const pinAs = (title: string) =>
    client.pins.add(root, { name: title, hide: ref?.hiddenAs !== undefined, replicas: result.wanted, signal })
  if (latest?.root.equals(root) === true) {
    // The state must claim the lost blocks that this run has stored again.
    if (ref?.metadata[DAMAGED_MARK] !== undefined) await pinAs(latest.name)
    if (out.json) out.result({ latest: latest.name, skipped }, () => '')
    out.info(`nothing has changed since ${safe(latest.name)}`)
  } else {
    const atMs = nextStateMs(states, Date.now())
    const title = titleAt(name, atMs)
    const pin = await pinAs(title)
    out.result({ title, root, skipped }, () => `${safe(title)}  ${root}`)
    added = { ...pin, name: title, atMs }
    states.unshift(added)
  }
  const { settings } = await readBackupRecord(ref?.metadata, await readSecret(home))
  reportSettings(session, plan, settings)
  const retention = plan.changes.retention ?? settings.retention
  return { exit, pruning: { name, states, added, receipts: ref?.receipts ?? [], retention, allowShrink } }
}

/** Stores the folder, and commits the backup's record together with the root. */
function putWithRecord(session: Session, plan: Plan): ReturnType<typeof putPath> {
  const { name } = plan.flags
  const amend: PutFlags['amend'] = async (metadata, { before, root, encrypted: encrypt }, selection) => {
    // Another run may have changed the settings meanwhile. A name that was removed starts without any.
    const isNewer = before?.root !== undefined && before.sequence >= (plan.ref?.sequence ?? 0)
    const previous = (isNewer ? before : plan.ref)?.metadata
    const run = { ...runOf(plan, selection), defaultRetention: await defaultRetention(session, plan) }
    return await withBackupRecord(metadata, {
      previous,
      root,
      encrypt,
      secret: await readSecret(session.home),
      run
    })
  }
  // Each state has its own pin, so the name need not retain earlier roots.
  return putPath(session, plan.path, { ...plan.put, name, keep: 0, amend })
}

/** More states than the default keeps were made with a retention that version 0.2.0 did not record. */
async function defaultRetention(session: Session, plan: Plan): Promise<BackupSettings['retention']> {
  if (plan.settings.retention !== undefined) return undefined
  const states = await statesOf(await session.client(), plan.flags.name, session.signal)
  return states.length <= RETAINED_DEFAULT ? { last: RETAINED_DEFAULT } : undefined
}

function reportSettings({ out }: Session, plan: Plan, stored: BackupSettings): void {
  if (settingsText(stored) !== '') out.info(`Later backups also use: ${settingsText(stored)}`)
  if ((plan.settings.exclude?.length ?? 0) > 0 && stored.exclude === undefined) {
    out.warn('the --exclude patterns are too long to be remembered; move them to a .cairnignore file')
  }
}

/** Saves a state while its name has no quorum, and leaves the name's update to the node. */
async function saveWithoutName(session: Session, plan: Plan): Promise<number> {
  const { home, out, signal } = session
  const { name, key } = plan.flags
  const client = await session.client()
  const states = await statesOf(client, name, signal)
  const latest = latestState(states, Date.now()) ?? states[0]
  // The name may be unreadable without a quorum, so an encrypted latest state decides too.
  const wasEncrypted = latest !== undefined && (await client.isEncrypted(latest.root, { signal }))
  const requestedEncryption = plan.flags.encrypt ?? (wasEncrypted || undefined)
  const { encrypt } = await encryptionFor(session, {
    name: requestedEncryption === undefined ? name : undefined,
    encrypt: requestedEncryption
  })
  const title = titleAt(name, nextStateMs(states, Date.now()))
  const { exit, result, selection } = await putPath(session, plan.path, { ...plan.put, encrypt, title })
  const run = runOf(plan, selection)
  await writeRecord(home, 'pending', { name, title, savedMs: run.atMs, key, run })
  out.result(
    { title, root: result.cid, pending: true, skipped: run.skipped },
    () => `${safe(title)}  ${result.cid}`
  )
  out.warn(
    `backup saved, but the name ${safe(name)} has no quorum and is not updated yet.\n` +
      `  The node updates it once enough nodes are online. Until then, use: cairn get ${quoted(title)}`
  )
  return exit === EXIT.ok ? EXIT.underReplicated : exit
}

async function hasNoFiles({ path, put }: Plan): Promise<boolean> {
  for await (const { type } of walkPath(path, selectFiles(put).how)) {
    if (type !== 'directory') return false
  }
  return true
}
