/**
 * Upload of files, folders or a stream, for a backup and for `cairn put`. Under a name it is incremental: it
 * reads and sends only what the name does not retain yet.
 */

import { stat } from 'node:fs/promises'
import { basename, resolve } from 'node:path'
import { textOfCid } from '@cairn/blocks'
import type { WalkPathOptions } from '@cairn/blocks/fs'
import type { Client, Put, PutOptions, PutResult, Ref, RefUpdate } from '@cairn/client'
import { CairnError, omitUndefined } from '@cairn/core'
import { safe } from '@cairn/core/internal'
import type { Context } from '../api/context.ts'
import {
  type LimitTracker,
  limitWarnings,
  PARENT_TOO_LARGE,
  trackLimits
} from '../caches/incremental-limits.ts'
import { knownIn, openStatCache, retainedFile, type StatCache } from '../caches/stat-cache.ts'
import { openTreeCache } from '../caches/tree-cache.ts'
import type { Reuse } from '../files/earlier-tree.ts'
import { type FileSelection, type SelectionOptions, selectFiles } from '../files/file-selection.ts'
import type { LastVersions } from '../files/last-versions.ts'
import { wantsMetadata, withMetadata } from '../files/posix-metadata.ts'
import { type Sources, walkSources } from '../files/sources.ts'
import { measure } from '../files/tree-size.ts'
import { type PartialTree, partialNameOf, partialText, savePartial } from '../states/partial.ts'
import { encryptionFor } from './encryption-choice.ts'
import { warnOfNameCollisions } from './name-collisions.ts'
import { type Pass, startPass } from './passes.ts'
import { type FollowPut, trackProgress } from './progress.ts'
import { warnOfReadableStates } from './readable-states.ts'
import { type ReuseOptions, retainedContent } from './retained.ts'

type RefHooks = Pick<NonNullable<PutOptions['ref']>, 'amend' | 'fallbackTitle'>
type Passed = Pick<PutOptions, 'chunker' | 'digests' | 'expect' | 'hash' | 'onReceipt'>

export interface UploadOptions extends SelectionOptions, ReuseOptions, Passed {
  ack: Exclude<PutOptions['ack'], 'strict' | undefined>
  isBackup?: boolean
  /** With a name: the earlier roots that it retains, and its lifetime in ms. */
  keep?: number
  lifetime?: number
  encrypt?: boolean
  /** With a name: the time between partial states. Without it, there are none. */
  passMs?: number | undefined
  /** Without a name: the earlier root whose fixed chunks are reused. */
  parent?: PutResult['cid'] | undefined
  /** Without a name: the pin's label, instead of the file name. */
  title?: string
  /** Replaces the entries that cannot be read. */
  lastVersions?: LastVersions
  /** The content, if the path is `-`. */
  input?: AsyncIterable<Uint8Array> | undefined
  /** Called before anything is sent, if the content will be encrypted. */
  onEncrypt?: (() => Promise<void>) | undefined
  /** Called once the content is stored, before the warnings about earlier states. */
  onStored?: ((uploaded: Uploaded) => void | Promise<void>) | undefined
  /** With a name: the title under which the root is pinned if the name has no quorum. */
  fallbackTitle?: (content: Pick<RefUpdate, 'root' | 'encrypted'>) => Promise<string | undefined>
  /** With a name: returns its final metadata, once the content is stored. */
  amend?(metadata: Ref['metadata'], update: RefUpdate, selection: FileSelection): Promise<Ref['metadata']>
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

interface Job {
  context: Context
  sources: Sources
  options: UploadOptions
  encrypt: boolean
  limits: LimitTracker
  follow: FollowPut
}

/** Resolves only once the content is stored and its name is set. */
export async function uploadSources(
  context: Context,
  sources: Sources,
  requested: UploadOptions,
  limits = trackLimits()
): Promise<Uploaded> {
  const { reporter } = context
  const options = { ...omitUndefined({ replicas: context.defaults.replicas }), ...requested }
  const { encrypt, isNewlyEncrypted } = await encryptionFor(context, options)
  if (encrypt) await options.onEncrypt?.()
  const startedMs = performance.now()
  const follow = trackProgress(reporter, measureAll(context, sources, options))
  const stored = await storeInPasses({ context, sources, options, encrypt, limits, follow })
  const { result, selection } = stored
  const client = await context.client()
  selection.report(reporter)
  options.lastVersions?.report(reporter)
  for (const warning of limitWarnings(limits)) reporter.warn(warning)
  if (result.ref !== undefined) await warnOfNameCollisions(client, result.ref, reporter)
  const files = sources.root === '-' ? 1 : selection.files()
  const uploaded = { ...stored, elapsedMs: performance.now() - startedMs, files }
  await options.onStored?.(uploaded)
  if (isNewlyEncrypted && result.ref !== undefined) await warnOfReadableStates(context, client, result.ref)
  return uploaded
}

type Stored = Omit<Uploaded, 'elapsedMs' | 'files'>

async function storeInPasses(job: Job): Promise<Stored> {
  const { context, options } = job
  const { name = '' } = options
  let { passMs, hasPartial = false } = options
  let [startsAt, sentBytes] = [0, 0]
  for (;;) {
    const pass = passMs === undefined ? undefined : startPass({ interrupt: context.signal, passMs, startsAt })
    const signal = pass?.signal ?? context.signal
    try {
      const outcome = await store(
        { ...job, context: { ...context, signal }, options: { ...options, hasPartial } },
        pass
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

/** One put. It updates the name only if its walk reaches the last entry. */
async function store(job: Job, pass: Pass | undefined): Promise<Omit<Stored, 'hasPartial'> | EndOfPass> {
  const { context, sources, options, follow } = job
  const isLast = (): boolean => pass?.stoppedAt() === undefined
  const selection = selectFiles(options, { home: context.home, root: sources.root })
  let title: string | undefined
  const hooks: RefHooks = {
    async amend(metadata, update) {
      if (isLast()) return (await options.amend?.(metadata, update, selection)) ?? metadata
      const { root, encrypted: isEncrypted, sentBytes = 0 } = update
      throw new EndOfPass({ root, metadata, isEncrypted, replicas: options.replicas, sentBytes })
    },
    async fallbackTitle(content) {
      if (!isLast()) throw new EndOfPass()
      title = await options.fallbackTitle?.(content)
      return title
    }
  }
  const client = await context.client()
  const { name, upload, cache, trees } = await begin({ ...job, client, selection, hooks, pass })
  const following = follow(upload, isLast)
  const result = await upload.catch((error: unknown) => {
    if (!(error instanceof EndOfPass)) throw error
    return error
  })
  await following
  await cache?.save({ retainsUnvisited: !isLast() })
  await trees?.save()
  if (result instanceof EndOfPass) return result
  return { result, name: title ?? name, unchanged: cache?.unchanged, selection }
}

interface Begin extends Job {
  client: Client
  selection: FileSelection
  hooks: RefHooks
  pass: Pass | undefined
}

interface StartedPut {
  /** The pin's label. A directory's ends with a slash. */
  name: string | undefined
  upload: Put
  /** Only for an update of a name. */
  cache?: StatCache | undefined
  trees?: { save(): Promise<void> } | undefined
}

async function begin({
  client,
  context,
  options,
  sources,
  selection,
  encrypt,
  limits,
  hooks,
  pass
}: Begin): Promise<StartedPut> {
  const { signal, reporter } = context
  const { ack, digests, hash, name: refName, expect, replicas, keep, lifetime, isBackup: backup } = options
  const path = sources.root
  const { chunker, parent, onReceipt } = options
  const putOptions = {
    ack,
    signal,
    encrypt,
    ...omitUndefined({ hash, chunker, parent, digests, expect, onReceipt }),
    onParentTooLarge: () => reporter.warn(PARENT_TOO_LARGE),
    ...(refName === undefined
      ? {}
      : {
          ref: {
            name: refName,
            ...omitUndefined({ replicas, keep, lifetimeMs: lifetime, backup }),
            ...hooks
          }
        }),
    ...(replicas === undefined ? {} : { replicas })
  }
  if (path === '-') {
    if (options.input === undefined) throw new CairnError('BAD_REQUEST', 'the path - needs an input stream')
    const named = refName === undefined ? putOptions : { ...putOptions, name: refName }
    return {
      name: refName,
      upload: client.put(options.input, named)
    }
  }
  const isDirectory = (await stat(path)).isDirectory()
  const name = refName ?? options.title ?? basename(resolve(path)) + (isDirectory ? '/' : '')
  const cacheName = refName ?? options.pendingName
  const cache = await cacheFor(
    context,
    { ...options, ...omitUndefined({ name: cacheName }), encrypt },
    { path, isFile: !isDirectory },
    limits
  )
  const trees = cacheName === undefined ? undefined : await openTreeCache(context.home, cacheName, limits)
  const retained = await retainedContent({ client, context, options, limits }, trees)
  const files = retained?.encrypted
  const known = putOptions.encrypt
    ? files && { has: (cid: PutResult['cid']) => files.has(textOfCid(cid.bytes)) }
    : retained
  const how: WalkPathOptions = {
    ...selection.how,
    reuse: true,
    atOnce: true,
    ...omitUndefined({ shouldFlush: cache?.shouldFlush }),
    onRead(...read) {
      selection.how.onRead?.(...read)
      cache?.onRead(...read)
    },
    ...(cache === undefined || known === undefined ? {} : { known: knownIn(cache, known) })
  }
  const { lastVersions } = options
  const reuse: Reuse = (file, cid) => {
    const cached = cache?.inherited(file, cid)
    return cached !== undefined && known?.has(cid) === true ? cached : undefined
  }
  const walk = lastVersions?.walk(how, reuse) ?? walkSources(sources, how)
  const counted = selection.counting(pass?.limit(walk) ?? walk)
  const tree = wantsMetadata(options)
    ? withMetadata(counted, path, options, reporter.warn, lastVersions?.metadata)
    : counted
  const update = omitUndefined({ onFile: cache?.onFile, kept: retained, cache: trees })
  const preview = () =>
    walkSources(sources, {
      ...selectFiles(options, { home: context.home }).how,
      atOnce: true,
      known: (...file) => cache && known && retainedFile(cache, known, ...file)
    })
  // An earlier pass has checked the quota, or an earlier run has used some of it for the same files.
  const check = options.hasPartial === true ? {} : { preview }
  return { name, upload: client.putDir(tree, { ...putOptions, ...update, ...check, name }), cache, trees }
}

/** Runs beside the upload: measuring a large tree is slow, and only the progress events need it. */
async function measureAll(
  { home, reporter, signal }: Context,
  { root, paths }: Sources,
  options: UploadOptions
): Promise<number | undefined> {
  if (root === '-' || !reporter.showsProgress) return undefined
  try {
    const { hidden = false, ignores } = selectFiles(options, { home }).how
    let bytes = 0
    for (const { onDisk } of paths) bytes += await measure(onDisk, { hidden, ignores, signal })
    return bytes
  } catch {
    return undefined // the upload reports what cannot be read
  }
}

/**
 * The stat cache, used only with a name, which retains the blocks that are not sent again. `--expect`
 * disables it, because digests must then be computed.
 */
async function cacheFor(
  context: Context,
  options: UploadOptions,
  source: { path: string; isFile: boolean },
  limits: LimitTracker
): Promise<StatCache | undefined> {
  const { name, expect, encrypt } = options
  const { digests = 'all', hash = 'sha2-256', preserve = false, chunker = 'fixed' } = options
  if (name === undefined || expect !== undefined) return undefined
  const settings = { hash, digests, preserve, chunker, encrypt }
  return openStatCache(context.home, { ...source, name, settings, ignoreInode: options.ignoreInode }, limits)
}
