/**
 * One backup: put the folder under its name, pin the result as a dated state, then apply retention.
 * Exit codes 0, 6 and 10 always mean that the state was saved; no state is removed before that.
 */

import { provenRoot } from '@cairn/client/internal'
import { CairnError, DAMAGED_MARK } from '@cairn/core'
import { writeRecord } from '../local/backup-schedule.ts'
import { type BackupRun, type BackupSettings, settingsText } from '../local/backup-settings.ts'
import { describeFailure, EXIT, printFailure, SAVED } from '../output/failure.ts'
import { quoted, safe } from '../output/format.ts'
import { encryptionFor } from '../session/encryption-choice.ts'
import { hasNode } from '../session/home.ts'
import { readSecret } from '../session/secret.ts'
import type { Session } from '../session/session.ts'
import { readBackupRecord, withBackupRecord } from '../trees/backup-record.ts'
import {
  addState,
  type BackupState,
  latestState,
  nextStateMs,
  originalOf,
  statesOf,
  titleAt
} from '../trees/backup-states.ts'
import { countChanges, summaryOf, summaryText } from '../trees/backup-summary.ts'
import { blocksOf } from '../trees/dag.ts'
import type { FileSelection } from '../trees/file-selection.ts'
import type { LastVersions } from '../trees/last-versions.ts'
import { absolutePaths, isForeignPlainName, nameTakenError } from '../trees/plain-backup-name.ts'
import { checkClock } from './backup-clock.ts'
import { confirmPhrase, remindOfPhrase } from './backup-phrase.ts'
import {
  type BackupFlags,
  checkHasFiles,
  defaultRetention,
  lastVersionsFor,
  nonEmpty,
  type Plan,
  planRun,
  unpublishedState
} from './backup-plan.ts'
import { type Pruning, prune, pruneRepetition } from './backup-prune.ts'
import { warnOfExposedKeys } from './exposed-keys.ts'
import { type PutFlags, type PutOutcome, putSources } from './put.ts'
import { restoreHint } from './put-report.ts'

/** Prints the outcome, failures included, and returns the exit code. */
export async function backUp(
  session: Session,
  paths: readonly string[],
  flags: BackupFlags
): Promise<number> {
  let outcome = 'backup NOT saved'
  try {
    await checkClock(session)
    const plan = await planRun(session, paths, flags)
    await checkHasFiles(session, plan)
    await remindOfPhrase(session)
    const put: PutFlags = { ...plan.put, onEncrypt: () => confirmPhrase(session) }
    if (plan.sources.root === '-' && flags.allowShrink !== true)
      put.input = nonEmpty(session.out.streams.stdin)
    const { exit, pruning } = await save(session, { ...plan, put })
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

function runOf(
  { changes, flags, sources }: Plan,
  selection: FileSelection,
  lastVersions: LastVersions
): BackupRun {
  const allowShrink = flags.allowShrink === true
  const [mounts, hasLastVersions] = [lastVersions.mounts(), lastVersions.hasAll()]
  return {
    changes,
    skipped: selection.skipped(),
    sources: absolutePaths(sources),
    mounts,
    hasLastVersions,
    allowShrink,
    atMs: Date.now()
  }
}

/** What a put has done before the update of its name, which may then fail. */
interface Attempt {
  sentBytes: number
  hadMissingBlocks: boolean
  /** Set if the put has gone on to pin its root instead. */
  pending?: PendingState
}

async function save(session: Session, plan: Plan): Promise<{ exit: number; pruning?: Pruning }> {
  const { home, out, signal } = session
  const { sources, flags } = plan
  const { name, allowShrink = false } = flags
  const attempt: Attempt = { sentBytes: 0, hadMissingBlocks: false }
  const lastVersions = await lastVersionsFor(session, plan)
  // Stdin cannot be read twice, and only a local node can update the name later.
  const mayBePending = sources.root !== '-' && (await hasNode(home))
  const put = await putWithRecord(session, plan, attempt, { lastVersions, mayBePending }).catch(
    (error: unknown) => {
      // A pin that has failed would fail again, after another timeout.
      const mayPin = mayBePending && attempt.pending === undefined
      if (!CairnError.is(error, 'TOO_FEW_REPLICAS') || !mayPin) throw error
    }
  )
  if (put === undefined) {
    const pending = await planPendingState(session, plan)
    const again = await lastVersionsFor(session, plan)
    const pinned = await putWithoutName(session, plan, pending, again)
    const run = { put: pinned, attempt, lastVersions: again }
    return { exit: await recordPendingState(session, plan, pending, run) }
  }
  if (attempt.pending !== undefined)
    return { exit: await recordPendingState(session, plan, attempt.pending, { put, attempt, lastVersions }) }
  const { exit, result, selection } = put
  const { cid: root, ref } = result
  const client = await session.client() // the put may have created the encryption key
  const states = await statesOf(client, name, signal)
  const latest = latestState(states, Date.now())
  const skipped = selection.skipped()
  const { settings, mounts } = await readBackupRecord(ref?.metadata, await readSecret(home))
  const isUnchanged = latest?.root.equals(root) === true
  const terms = { hide: ref?.hiddenAs !== undefined, replicas: result.wanted }
  const atMs = isUnchanged
    ? latest.atMs
    : await addState(client, { ...terms, name, root, atMs: nextStateMs(states, Date.now()) }, signal)
  const title = titleAt(name, atMs)
  // An existing state must claim the lost blocks that this run has stored again.
  if (isUnchanged && ref?.metadata[DAMAGED_MARK] !== undefined)
    await client.pins.add(root, { ...terms, name: title, signal })
  reportSettings(session, plan, settings)
  if (mounts === undefined && lastVersions.mounts().length > 0) {
    out.warn(
      'this backup has too many mount points to remember, so an absent disk will count as deleted.\n' +
        '  Exclude those that you do not need, or give each disk a backup of its own.'
    )
  }
  out.info(restoreHint({ name, root }, sources, plan.put))
  const summary = await summarize(session, put, latest)
  if (isUnchanged) {
    if (out.json) out.result({ latest: title, skipped, summary }, () => '')
    out.info(`nothing has changed since ${safe(title)}: ${summaryText(summary)} added`)
  } else out.result({ title, root, skipped, summary }, () => `${safe(title)}  ${summaryText(summary)} added`)
  await warnOfExposedKeys(session, states, { root: sources.root, found: selection.dataDirectories() })
  if (!lastVersions.hasAll()) return { exit }
  const { retention, timeZone, gapMs } = { ...settings, ...plan.changes }
  const added = isUnchanged ? undefined : { name: title, atMs, bytes: result.size }
  const receipts = ref?.receipts ?? []
  const shortage = result.complete
    ? undefined
    : { root, replicas: result.replicas, completeRoot: ref && provenRoot(ref)?.root }
  return {
    exit,
    pruning: { name, states, added, shortage, receipts, retention, timeZone, gapMs, allowShrink }
  }
}

async function summarize(session: Session, put: PutOutcome, previous: BackupState | undefined) {
  const { result, files, selection } = put
  const getBlock = blocksOf(await session.client(), session.signal)
  const counts = await countChanges(
    { before: previous?.root, after: result.cid, files },
    getBlock,
    session.out
  )
  // A put without changes still sends one block.
  const addedBytes = previous?.root.equals(result.cid) === true ? 0 : result.sentBytes
  return summaryOf(counts, { files, skippedEntries: selection.skippedCount(), addedBytes })
}

/** Stores the folder, and commits the backup's record together with the root. */
async function putWithRecord(
  session: Session,
  plan: Plan,
  attempt: Attempt,
  { lastVersions, mayBePending }: { lastVersions: LastVersions; mayBePending: boolean }
): Promise<PutOutcome> {
  const { name } = plan.flags
  const amend: PutFlags['amend'] = async (metadata, update, selection) => {
    const { before, root, encrypted: encrypt, sentBytes = 0 } = update
    attempt.sentBytes = sentBytes
    // Another person may have created the plain name during this run.
    const isHidden = plan.ref === undefined ? encrypt : plan.ref.hiddenAs !== undefined
    if (isHidden && (await isForeignPlainName(session, { ref: before, paths: absolutePaths(plan.sources) })))
      throw nameTakenError(name)
    // Another run may have changed the settings meanwhile. A name that was removed starts without any.
    const isNewer = before?.root !== undefined && before.sequence >= (plan.ref?.sequence ?? 0)
    const previous = (isNewer ? before : plan.ref)?.metadata
    const run = {
      ...runOf(plan, selection, lastVersions),
      defaultRetention: await defaultRetention(session, plan)
    }
    return await withBackupRecord(metadata, {
      previous,
      root,
      encrypt,
      secret: await readSecret(session.home),
      run
    })
  }
  const onMissingBlocks = (): void => {
    attempt.hadMissingBlocks = true
  }
  const fallbackTitle: PutFlags['fallbackTitle'] = async ({ encrypted }) => {
    if (!mayBePending) return undefined
    const pending = await planPendingState(session, plan)
    if (pending.encrypt === true && !encrypted) return undefined
    attempt.pending = pending
    return pending.title
  }
  // Each state has its own pin, so the name need not retain earlier roots.
  return await putSources(session, plan.sources, {
    ...plan.put,
    name,
    pendingState: await unpublishedState(session, plan),
    keep: 0,
    amend,
    fallbackTitle,
    onMissingBlocks,
    lastVersions
  })
}

function reportSettings({ out }: Session, plan: Plan, stored: BackupSettings): void {
  if (settingsText(stored) !== '') out.info(`Later backups also use: ${settingsText(stored)}`)
  if ((plan.settings.exclude?.length ?? 0) > 0 && stored.exclude === undefined) {
    out.warn('the --exclude patterns are too long to be remembered; move them to a .cairnignore file')
  }
}

/** A state that is saved while its name has no quorum. */
interface PendingState {
  title: string
  /** The states before it, newest first. */
  states: BackupState[]
  latest: BackupState | undefined
  /** Undefined if the name or the settings decide. */
  encrypt: boolean | undefined
}

async function planPendingState(session: Session, plan: Plan): Promise<PendingState> {
  const { signal } = session
  const { name } = plan.flags
  const client = await session.client()
  const states = await statesOf(client, name, signal)
  const latest = latestState(states, Date.now()) ?? states[0]
  // The name may be unreadable without a quorum, so an encrypted latest state decides too.
  const wasEncrypted = latest !== undefined && (await client.isEncrypted(latest.root, { signal }))
  const encrypt = plan.put.encrypt ?? (wasEncrypted || undefined)
  return { title: titleAt(name, nextStateMs(states, Date.now())), states, latest, encrypt }
}

/** Reads and pins the folder, after a put under the name has failed before it could pin a root. */
async function putWithoutName(
  session: Session,
  plan: Plan,
  { title, latest, encrypt: requested }: PendingState,
  lastVersions: LastVersions
): Promise<PutOutcome> {
  const { encrypt } = await encryptionFor(session, {
    name: requested === undefined ? plan.flags.name : undefined,
    encrypt: requested
  })
  return await putSources(session, plan.sources, {
    ...plan.put,
    lastVersions,
    encrypt,
    title,
    pendingName: plan.flags.name,
    pendingState: await unpublishedState(session, plan),
    parent: latest?.root
  })
}

/** Reports a state that was pinned without its name, and leaves the name's update to the node. */
async function recordPendingState(
  session: Session,
  plan: Plan,
  { title, states, latest }: PendingState,
  { put, attempt, lastVersions }: { put: PutOutcome; attempt: Attempt; lastVersions: LastVersions }
): Promise<number> {
  const { home, out } = session
  const { name, key } = plan.flags
  const { exit, result, selection } = put
  // The new state stays even then, because the latest one may have been removed on the other nodes.
  const isUnchanged = latest?.root.equals(result.cid) === true && !attempt.hadMissingBlocks
  const run = runOf(plan, selection, lastVersions)
  await writeRecord(home, 'pending', { name, title, savedMs: run.atMs, key, run })
  if (isUnchanged && latest.name !== title) await pruneRepetition(session, states)
  // After two puts, the second has sent only the small blocks again.
  const sentBytes = Math.max(attempt.sentBytes, result.sentBytes)
  const summary = await summarize(session, { ...put, result: { ...result, sentBytes } }, latest)
  if (isUnchanged) out.info(`nothing has changed since ${safe(originalOf(latest, states).name)}`)
  out.result(
    { title, root: result.cid, pending: true, skipped: run.skipped, summary },
    () => `${safe(title)}  ${summaryText(summary)} added`
  )
  out.warn(
    `backup saved, but the name ${safe(name)} has no quorum and is not updated yet.\n` +
      `  The node updates it once enough nodes are online. Until then, use: cairn get ${quoted(title)}`
  )
  return exit === EXIT.ok ? EXIT.underReplicated : exit
}
