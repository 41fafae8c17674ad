/**
 * Upload of files, folders or a stream, for a backup and for `cairn put`. Under a name it is incremental: it
 * reads and sends only what the name does not retain yet.
 */

import { basename, resolve } from 'node:path'
import type { PutResult } from '@cairn/client'
import { CairnError, omitUndefined, quoted, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { type IncrementalLimits, limitWarnings, trackLimits } from '../caches/incremental-limits.ts'
import { openStatCache, type StatCache } from '../caches/stat-cache.ts'
import { type OpenTreeCache, openTreeCache } from '../caches/tree-cache.ts'
import { type FileSelection, selectFiles } from '../files/file-selection.ts'
import { metadataOptions } from '../files/posix-metadata.ts'
import type { Sources } from '../files/sources.ts'
import { measure } from '../files/tree-size.ts'
import { type PartialTree, partialNameOf, partialText, savePartial } from '../states/partial.ts'
import { encryptionFor } from './encryption-choice.ts'
import { warnOfNameCollisions } from './name-collisions.ts'
import { type Pass, startPass } from './passes.ts'
import { type FollowPut, trackProgress } from './progress.ts'
import {
  cacheIdOf,
  hasWalkCache,
  type Job,
  type PutSourcesOptions,
  putOptionsOf,
  type RefHooks,
  startPut
} from './put.ts'
import { warnOfReadableStates } from './readable-states.ts'
import { findUnchangedTree } from './unchanged.ts'

export interface UploadOptions extends PutSourcesOptions {
  /** Called once the content is stored, before the warnings about earlier states. */
  onStored?: ((uploaded: Uploaded) => void | Promise<void>) | undefined
  /** Overrides the limits of the caches. */
  limits?: Partial<IncrementalLimits>
}

export interface Uploaded {
  result: PutResult
  /** The name, or the label of the pin. */
  name: string | undefined
  elapsedMs: number
  /** The files that were not read again. Undefined without a cache. */
  unchanged: StatCache['unchanged'] | undefined
  selection: FileSelection
  /** The number of files and symlinks. */
  files: number
  /** Whether the name has a partial state, which is now obsolete. */
  hasPartial: boolean
  /** A sentence with the command that restores it. */
  restoreHint: string
}

/** Ends a put before it updates the name, because its walk has ended early. */
class EndOfPass extends Error {
  /** Undefined if the name has no quorum. */
  readonly tree: (PartialTree & { sentBytes: number }) | undefined

  constructor(tree?: EndOfPass['tree']) {
    super('the pass has ended before the last entry')
    this.tree = tree
  }
}

/** Resolves only once the content is stored and its name is set. */
export async function uploadSources(
  context: Context,
  sources: Sources,
  requested: UploadOptions
): Promise<Uploaded> {
  const { reporter } = context
  const options = { ...omitUndefined({ replicas: context.defaults.replicas }), ...requested }
  const { encrypt, isNewlyEncrypted } = await encryptionFor(context, options)
  if (encrypt) await options.onEncrypt?.()
  const startedMs = performance.now()
  const limits = trackLimits(options.limits)
  const job = { context, sources, options, encrypt, limits }
  const stored = (await storeUnchanged(job)) ?? (await storeInPasses(job))
  const { result, selection } = stored
  const client = await context.client()
  selection.report(reporter)
  options.lastVersions?.report(reporter)
  for (const warning of limitWarnings(limits)) reporter.warn(warning)
  if (result.ref !== undefined) await warnOfNameCollisions(client, result.ref, reporter)
  const files = sources.root === '-' ? 1 : selection.files()
  const restoreHint = restoreHintOf(job, stored)
  const uploaded = { ...stored, elapsedMs: performance.now() - startedMs, files, restoreHint }
  await options.onStored?.(uploaded)
  if (isNewlyEncrypted && result.ref !== undefined) await warnOfReadableStates(context, client, result.ref)
  return uploaded
}

type Stored = Omit<Uploaded, 'elapsedMs' | 'files' | 'restoreHint'>

/** The target differs from the source, so that the command does not write into it. */
function restoreHintOf({ sources, options }: Job, { name, result: { ref, cid } }: Stored): string {
  // Fall back to the CID: a leading dash looks like an option, and some shells cannot quote a newline.
  const what = ref === undefined || name === undefined || /^-|\p{Cc}/u.test(name) ? `${cid}` : quoted(name)
  const target = quoted(`restored-${basename(resolve(sources.root)) || 'root'}`)
  const how =
    sources.root === '-' ? `cat ${what}` : `${options.isBackup ? 'restore' : 'get'} ${what} -o ${target}`
  return `Restore with: ${['cairn', how, ...metadataOptions(options)].join(' ')}`
}

/** Commits the name's own tree again. Undefined unless that is known to equal the folder. */
async function storeUnchanged(job: Job): Promise<Stored | undefined> {
  const { context, options } = job
  const id = options.name === undefined ? undefined : await cacheIdOf(job)
  const found = id !== undefined && hasWalkCache(options, id) ? await findUnchangedTree(job, id) : undefined
  if (id === undefined || found === undefined) return undefined
  const { kept, selection, unchanged } = found
  const { hooks, title } = refHooks(options, selection, () => true)
  const upload = (await context.client()).putDir([], { ...putOptionsOf(job, hooks), kept, name: id.name })
  const following = trackProgress(context.reporter, Promise.resolve(0))(upload, () => true)
  const result = await upload
  await following
  return { result, name: title() ?? id.name, unchanged, selection, hasPartial: false }
}

async function storeInPasses(job: Job): Promise<Stored> {
  const { context, sources, options } = job
  const follow = trackProgress(context.reporter, measureAll(context, sources, options))
  const { name = '' } = options
  let { passMs, hasPartial = false } = options
  let [startsAt, sentBytes] = [0, 0]
  for (;;) {
    const pass = passMs === undefined ? undefined : startPass({ interrupt: context.signal, passMs, startsAt })
    const signal = pass?.signal ?? context.signal
    try {
      const outcome = await store(
        { ...job, context: { ...context, signal }, options: { ...options, hasPartial } },
        { pass, follow }
      )
      if (!(outcome instanceof EndOfPass)) {
        const result = { ...outcome.result, sentBytes: sentBytes + outcome.result.sentBytes }
        return { ...outcome, result, hasPartial }
      }
      sentBytes += outcome.tree?.sentBytes ?? 0
      startsAt = pass?.stoppedAt() ?? 0
      if (await saveTree({ ...context, signal }, name, outcome.tree)) hasPartial = true
      else passMs = undefined
    } finally {
      pass?.close()
    }
    if (hasPartial && context.signal.aborted) context.reporter.warn(partialText(name))
    context.signal.throwIfAborted()
  }
}

/** A backup is not lost for the lack of a partial state, so a failure only ends the passes. */
async function saveTree(context: Context, name: string, tree: PartialTree | undefined): Promise<boolean> {
  const { reporter, signal } = context
  try {
    if (tree === undefined) throw new CairnError('TOO_FEW_REPLICAS', `${safe(name)} has no quorum`)
    await savePartial(await context.client(), name, tree, signal)
    reporter.emit({ type: 'partial', title: partialNameOf(name), root: tree.root })
    return true
  } catch (error) {
    if (!CairnError.is(error)) throw error
    reporter.warn(`this run saves no partial states: ${safe(error.message)}`)
    return false
  }
}

/** `title` returns that of the pin, if the name had no quorum. */
function refHooks(options: UploadOptions, selection: FileSelection, isLast: () => boolean) {
  let title: string | undefined
  const hooks: RefHooks = {
    async amend(metadata, update) {
      if (isLast()) return (await options.amend?.(metadata, update, selection)) ?? metadata
      const { root, encrypted: isEncrypted, sentBytes } = update
      throw new EndOfPass({ root, metadata, isEncrypted, replicas: options.replicas, sentBytes })
    },
    async fallbackTitle(content) {
      if (!isLast()) throw new EndOfPass()
      title = await options.fallbackTitle?.(content)
      return title
    }
  }
  return { hooks, title: () => title }
}

/** One put. It updates the name only if its walk reaches the last entry. */
async function store(
  job: Job,
  { pass, follow }: { pass: Pass | undefined; follow: FollowPut }
): Promise<Omit<Stored, 'hasPartial'> | EndOfPass> {
  const { context, sources, options } = job
  const isLast = (): boolean => pass?.stoppedAt() === undefined
  const selection = selectFiles(options, { home: context.home, root: sources.root })
  const { hooks, title } = refHooks(options, selection, isLast)
  const id = await cacheIdOf(job)
  const cache = id && (await openStatCache(context.home, id, job.limits))
  let trees: OpenTreeCache | undefined
  try {
    const cacheName = sources.root === '-' ? undefined : (options.name ?? options.pendingName)
    if (cacheName !== undefined && !context.isReadOnly)
      trees = await openTreeCache(context.home, cacheName, job.limits)
    const { name, upload, saveWalk } = await startPut(job, { selection, hooks, pass, id, cache, trees })
    const following = follow(upload, isLast)
    const result = await upload.catch((error: unknown) => {
      if (!(error instanceof EndOfPass)) throw error
      return error
    })
    await following
    // Together, because each waits for the disk. None depends on another.
    const saves = [
      cache?.save({ retainsUnvisited: !isLast() }),
      trees?.save(),
      result instanceof EndOfPass ? undefined : saveWalk?.(result)
    ]
    await Promise.all(saves).finally(() => Promise.allSettled(saves))
    if (result instanceof EndOfPass) return result
    return { result, name: title() ?? name, unchanged: cache?.unchanged, selection }
  } finally {
    cache?.close()
    trees?.close()
  }
}

/** Runs beside the upload: measuring a large tree is slow, and only the progress events need it. */
async function measureAll(
  { home, reporter, signal }: Context,
  sources: Sources,
  options: UploadOptions
): Promise<number | undefined> {
  const { root } = sources
  if (root === '-' || !reporter.showsProgress) return undefined
  try {
    return await measure(sources, selectFiles(options, { home, root }).how, { signal })
  } catch {
    return undefined // the upload reports what cannot be read
  }
}
