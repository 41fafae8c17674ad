/**
 * One backup: put the folder under its name, pin the result as a dated state, then apply retention.
 * No state is removed before the new one is saved, except expired ones that fill the quota.
 */

import { labelOfTitle } from '@cairn/blocks'
import type { NodeInfo } from '@cairn/client'
import { provenRoot } from '@cairn/client/internal'
import { CairnError, facetsOf, quoted, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import type { BackupResult, SavedState } from '../api/results.ts'
import type { FileSelection } from '../files/file-selection.ts'
import { sourcesOf } from '../files/sources.ts'
import { warnOfExposedKeys } from '../migrations/exposed-keys.ts'
import { writeRecord } from '../policy/schedules.ts'
import { type BackupRun, settingsText } from '../policy/settings.ts'
import { blocksOf } from '../states/dag.ts'
import { cacheDescription } from '../states/descriptions.ts'
import { removeObsoletePartial } from '../states/partial.ts'
import { absolutePaths, isForeignPlainName, nameTakenError } from '../states/plain-name.ts'
import { readBackupRecord, withBackupRecord } from '../states/record.ts'
import {
  addState,
  type BackupState,
  latestState,
  nextStateMs,
  originalOf,
  statesOf,
  titleAt
} from '../states/states.ts'
import { encryptionFor } from '../upload/encryption-choice.ts'
import { PASS_MS } from '../upload/passes.ts'
import { type Uploaded, type UploadOptions, uploadSources } from '../upload/upload.ts'
import { checkClock } from './clock.ts'
import { makeWay } from './make-way.ts'
import {
  checkHasFiles,
  defaultRetention,
  isKnownEncrypted,
  nonEmpty,
  type Plan,
  planRun,
  type RunOptions,
  unpublishedState
} from './plan.ts'
import { type Pruning, prune, pruneRepetition } from './prune.ts'
import { countChanges, summaryOf, summaryText } from './summary.ts'
import { type RunWalk, startWalk } from './walk.ts'

/** What a command adds to a run. */
export interface RunHooks extends Pick<UploadOptions, 'onEncrypt' | 'onStored' | 'passMs'> {
  /** Called first, if the path is `-`. */
  openInput?(): AsyncIterable<Uint8Array>
  /** Called once the run is known to have something to save. */
  onStart?(): Promise<void>
}

/** Rejects only if no state was saved, or if it is cancelled. */
export async function backUp(
  caller: Context,
  paths: readonly string[],
  options: RunOptions,
  { onStart, openInput, passMs = PASS_MS, ...hooks }: RunHooks = {}
): Promise<BackupResult> {
  const input = openInput !== undefined && sourcesOf(paths).root === '-' ? openInput() : undefined
  const context = withNodeInfo(caller)
  await checkClock(context)
  const plan = await planRun(context, paths, options)
  await checkHasFiles(context, plan)
  await onStart?.()
  const put = {
    ...plan.put,
    ...hooks,
    // Without the cache, each pass would read all files again.
    passMs: plan.sources.root === '-' || options.cache === false ? undefined : passMs,
    input: input && (options.allowShrink === true ? input : nonEmpty(input))
  }
  const { state, pruning, pruned = [] } = await saveWithinQuota(context, { ...plan, put })
  try {
    if (pruning !== undefined) await prune(context, pruning, pruned)
    return { ...state, pruned }
  } catch (retentionError) {
    context.signal.throwIfAborted()
    return { ...state, pruned, retentionError }
  }
}

/** Many steps of a run need the kind of network. The node is asked once, which saves ten round trips. */
function withNodeInfo(context: Context): Context {
  let info: NodeInfo | undefined
  return {
    ...context,
    async client() {
      const client = await context.client()
      return { ...client, node: async () => (info ??= await client.node()) }
    }
  }
}

interface Saved {
  state: SavedState
  /** Absent if no state may be removed. */
  pruning?: Pruning
  pruned?: string[]
}

/** The fields of a saved state that follow from its plan and its upload. */
function savedFields({ settings: all }: Plan, { result, selection }: Uploaded) {
  const { scheduleMs: _, gapMs: __, purged: ___, ...settings } = all
  const { cid: root, replicas: copies, wanted: wantedCopies } = result
  return { root, copies, wantedCopies, skipped: selection.skipped(), settings }
}

function runOf({ changes, options, sources, interval }: Plan, selection: FileSelection): BackupRun {
  return {
    changes,
    skipped: selection.skipped(),
    sources: absolutePaths(sources),
    interval,
    allowShrink: options.allowShrink === true,
    atMs: Date.now()
  }
}

/** Only the top folder of a state has a description. */
async function cacheOwnDescription(
  context: Context,
  plan: Plan,
  walk: RunWalk,
  put: Uploaded
): Promise<void> {
  if (!plan.isFolder) return
  const state = { name: plan.options.name, root: put.result.cid }
  await cacheDescription(context, state, walk.describe(put.selection, false))
}

/** What a put has done before the update of its name, which may then fail. */
interface Attempt {
  sentBytes: number
  hadMissingBlocks: boolean
  /** Set if the put has gone on to pin its root instead. */
  pending?: PendingState
}

/** Input that is not a file cannot be read again, so the run fails, and the next one finds the space. */
async function saveWithinQuota(context: Context, plan: Plan): Promise<Saved> {
  try {
    return await save(context, plan)
  } catch (error) {
    const removed = CairnError.is(error, 'QUOTA_EXCEEDED') ? await makeWay(context, plan) : []
    if (removed.length === 0 || plan.sources.root === '-') throw error
    const saved = await save(context, plan)
    return { ...saved, pruned: [...removed, ...(saved.pruned ?? [])] }
  }
}

async function save(context: Context, plan: Plan): Promise<Saved> {
  const { reporter, signal } = context
  const { sources, options } = plan
  const { name, allowShrink = false } = options
  const attempt: Attempt = { sentBytes: 0, hadMissingBlocks: false }
  const walk = await startWalk(context, plan)
  // Stdin cannot be read twice, and only a local node can update the name later.
  const mayBePending = sources.root !== '-' && (await context.hasNode())
  const put = await putWithRecord(context, plan, attempt, { walk, mayBePending }).catch((error: unknown) => {
    // A pin that has failed would fail again, after another timeout.
    const mayPin = mayBePending && attempt.pending === undefined
    if (!CairnError.is(error, 'TOO_FEW_REPLICAS') || !mayPin) throw error
  })
  if (put === undefined) {
    const pending = await planPendingState(context, plan)
    const again = await startWalk(context, plan)
    const pinned = await putWithoutName(context, plan, pending, again)
    const run = { put: pinned, attempt, walk: again }
    return await recordPendingState(context, plan, pending, run)
  }
  if (attempt.pending !== undefined)
    return await recordPendingState(context, plan, attempt.pending, { put, attempt, walk })
  const { result, selection } = put
  const { cid: root, ref } = result
  const client = await context.client() // the put may have created the encryption key
  const states = await statesOf(client, name, signal)
  const latest = latestState(states, Date.now())
  const { settings: recorded } = await readBackupRecord(ref?.metadata, await context.secret())
  const settings = { ...recorded, ...plan.changes }
  const isUnchanged = latest?.root.equals(root) === true
  const terms = { hide: ref?.hiddenAs !== undefined, replicas: result.wanted }
  const atMs = isUnchanged
    ? latest.atMs
    : await addState(client, { ...terms, name, root, atMs: nextStateMs(states, Date.now()) }, signal)
  const title = isUnchanged ? latest.name : titleAt(name, atMs)
  // An existing state must claim the lost blocks that this run has stored again.
  if (isUnchanged && facetsOf(ref?.metadata).isDamaged)
    await client.pins.add(root, { ...terms, name: labelOfTitle(title), signal })
  if (settingsText(settings) !== '') reporter.info(`Later backups also use: ${settingsText(settings)}`)
  const summary = await summarize(context, put, latest)
  const state = { ...savedFields(plan, put), title, isNew: !isUnchanged, isPending: false, summary }
  reporter.emit({ type: 'saved', state })
  await cacheOwnDescription(context, plan, walk, put)
  const hasLastVersions = walk.lastVersions.hasAll()
  if (put.hasPartial && hasLastVersions) await removeObsoletePartial(context, name, terms.hide)
  if (isUnchanged) reporter.info(`nothing has changed since ${safe(title)}: ${summaryText(summary)} added`)
  await warnOfExposedKeys(context, states, { root: sources.root, found: selection.dataDirectories() })
  if (!hasLastVersions) return { state }
  const { retention, timeZone, gapMs } = settings
  const added = isUnchanged ? undefined : { name: title, atMs, bytes: result.size }
  const receipts = ref?.receipts ?? []
  const shortage = result.complete
    ? undefined
    : { root, replicas: result.replicas, completeRoot: ref && provenRoot(ref)?.root }
  return {
    state,
    pruning: { name, states, added, shortage, receipts, retention, timeZone, gapMs, allowShrink }
  }
}

async function summarize(context: Context, put: Uploaded, previous: BackupState | undefined) {
  const { result, files, selection } = put
  const getBlock = blocksOf(await context.client(), context.signal)
  const counts = await countChanges(
    { before: previous?.root, after: result.cid, files },
    getBlock,
    context.reporter
  )
  // A put without changes still sends one block.
  const addedBytes = previous?.root.equals(result.cid) === true ? 0 : result.sentBytes
  return summaryOf(counts, { files, skippedEntries: selection.skippedCount(), addedBytes })
}

/** Stores the folder, and commits the backup's record together with the root. */
async function putWithRecord(
  context: Context,
  plan: Plan,
  attempt: Attempt,
  { walk, mayBePending }: { walk: RunWalk; mayBePending: boolean }
): Promise<Uploaded> {
  const { name } = plan.options
  const amend: UploadOptions['amend'] = async (metadata, update, selection) => {
    const { before, root, encrypted: encrypt, sentBytes } = update
    attempt.sentBytes = sentBytes
    // Another person may have created the plain name during this run.
    const isHidden = plan.ref === undefined ? encrypt : plan.ref.hiddenAs !== undefined
    if (isHidden && (await isForeignPlainName(context, { ref: before, paths: absolutePaths(plan.sources) })))
      throw nameTakenError(name)
    // Another run may have changed the settings meanwhile. A name that was removed starts without any.
    const isNewer = before?.root !== undefined && before.sequence >= (plan.ref?.sequence ?? 0)
    const previous = (isNewer ? before : plan.ref)?.metadata
    const run = {
      ...runOf(plan, selection),
      defaultRetention: await defaultRetention(context, plan)
    }
    return await withBackupRecord(metadata, {
      previous,
      root,
      encrypt,
      secret: await context.secret(),
      run
    })
  }
  const onMissingBlocks = (): void => {
    attempt.hadMissingBlocks = true
  }
  const fallbackTitle: UploadOptions['fallbackTitle'] = async ({ encrypted }) => {
    if (!mayBePending) return undefined
    const pending = await planPendingState(context, plan)
    if (pending.encrypt === true && !encrypted) return undefined
    attempt.pending = pending
    return pending.title
  }
  // Each state has its own pin, so the name need not retain earlier roots.
  return await uploadSources(context, plan.sources, {
    ...plan.put,
    name,
    pendingState: await unpublishedState(context, plan),
    hasPartial: plan.partial !== undefined,
    keep: 0,
    amend,
    fallbackTitle,
    onMissingBlocks,
    ...walk
  })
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

async function planPendingState(context: Context, plan: Plan): Promise<PendingState> {
  const { signal } = context
  const { name } = plan.options
  const client = await context.client()
  const states = await statesOf(client, name, signal)
  const latest = latestState(states, Date.now()) ?? states[0]
  // The name may be unreadable without a quorum, so an encrypted latest state decides too.
  const encrypt = plan.put.encrypt ?? ((latest && (await isKnownEncrypted(context, latest))) || undefined)
  return { title: titleAt(name, nextStateMs(states, Date.now())), states, latest, encrypt }
}

/** Reads and pins the folder, after a put under the name has failed before it could pin a root. */
async function putWithoutName(
  context: Context,
  plan: Plan,
  { title, latest, encrypt: requested }: PendingState,
  walk: RunWalk
): Promise<Uploaded> {
  const { encrypt } = await encryptionFor(context, {
    name: requested === undefined ? plan.options.name : undefined,
    encrypt: requested,
    isBackup: true
  })
  return await uploadSources(context, plan.sources, {
    ...plan.put,
    ...walk,
    encrypt,
    passMs: undefined,
    title,
    pendingName: plan.options.name,
    pendingState: await unpublishedState(context, plan),
    parent: latest?.root
  })
}

/** Reports a state that was pinned without its name, and leaves the name's update to the node. */
async function recordPendingState(
  context: Context,
  plan: Plan,
  { title, states, latest }: PendingState,
  { put, attempt, walk }: { put: Uploaded; attempt: Attempt; walk: RunWalk }
): Promise<Saved> {
  const { home, reporter, signingKey: key } = context
  const { name } = plan.options
  const { result, selection } = put
  // The new state stays even then, because the latest one may have been removed on the other nodes.
  const isUnchanged = latest?.root.equals(result.cid) === true && !attempt.hadMissingBlocks
  const run = runOf(plan, selection)
  await writeRecord(home, 'pending', { name, title, savedMs: run.atMs, key, run })
  await cacheOwnDescription(context, plan, walk, put)
  const pruned = isUnchanged && latest.name !== title ? await pruneRepetition(context, states) : []
  // After two puts, the second has sent only the small blocks again.
  const sentBytes = Math.max(attempt.sentBytes, result.sentBytes)
  const summary = await summarize(context, { ...put, result: { ...result, sentBytes } }, latest)
  if (isUnchanged) reporter.info(`nothing has changed since ${safe(originalOf(latest, states).name)}`)
  const state = { ...savedFields(plan, put), title, isNew: true, isPending: true, summary }
  reporter.emit({ type: 'saved', state })
  reporter.warn(
    `backup saved, but the name ${safe(name)} has no quorum and is not updated yet.\n` +
      `  The node updates it once enough nodes are online. Until then, use: cairn get ${quoted(title)}`
  )
  return { state, pruned }
}
