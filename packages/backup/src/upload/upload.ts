/**
 * Upload of files, folders or a stream, for a backup and for `cairn put`. Under a name it is incremental: it
 * reads and sends only what the name does not retain yet.
 */

import { stat } from 'node:fs/promises'
import { basename, resolve } from 'node:path'
import { textOfCid } from '@cairn/blocks'
import type { WalkPathOptions } from '@cairn/blocks/fs'
import type { Client, Kept, Pin, Put, PutOptions, PutResult, Ref, RefUpdate, TreeCache } from '@cairn/client'
import { CairnError, omitUndefined } from '@cairn/core'
import { safe } from '@cairn/core/internal'
import type { Context, Reporter } from '../api/context.ts'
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
import { meter } from '../progress/meter.ts'
import { encryptionFor } from './encryption-choice.ts'
import { warnOfNameCollisions } from './name-collisions.ts'
import { warnOfReadableStates } from './readable-states.ts'

/** The longest interval between progress events, ms. Confirmations are far apart on a slow line. */
const PROGRESS_MS = 1_000

type Passed = Pick<PutOptions, 'chunker' | 'digests' | 'expect' | 'hash' | 'onReceipt'>

export interface UploadOptions extends SelectionOptions, Passed {
  ack: Exclude<PutOptions['ack'], 'strict' | undefined>
  isBackup?: boolean
  /** With a name: the earlier roots that it retains, and its lifetime in ms. */
  keep?: number
  lifetime?: number
  cache?: boolean
  encrypt?: boolean
  name?: string
  /** Without a name: the earlier root whose fixed chunks are reused. */
  parent?: PutResult['cid'] | undefined
  replicas?: number
  /** Without a name: the pin's label, instead of the file name. */
  title?: string
  /** Replaces the entries that cannot be read. */
  lastVersions?: LastVersions
  /** Without a name: the name whose caches are used, because the pin is a state that it will get. */
  pendingName?: string
  /** A state that is later than the name's, and whose files need not be read again. */
  pendingState?: Pin | undefined
  /** The content, if the path is `-`. */
  input?: AsyncIterable<Uint8Array> | undefined
  /** Called before anything is sent, if the content will be encrypted. */
  onEncrypt?: (() => Promise<void>) | undefined
  /** Called once the content is stored, before the warnings about earlier states. */
  onStored?: ((uploaded: Uploaded) => void | Promise<void>) | undefined
  /** With a name: called if its previous state lacks blocks, which this put then sends again. */
  onMissingBlocks?(): void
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
}

/** Resolves only once the content is stored and its name is set. */
export async function uploadSources(
  context: Context,
  sources: Sources,
  requested: UploadOptions,
  limits = trackLimits()
): Promise<Uploaded> {
  const { home, reporter } = context
  const options = { ...omitUndefined({ replicas: context.defaults.replicas }), ...requested }
  const { encrypt, isNewlyEncrypted } = await encryptionFor(context, options)
  if (encrypt) await options.onEncrypt?.()
  const client = await context.client()
  const startedMs = performance.now()
  const selection = selectFiles(options, { home, root: sources.root })
  let title: string | undefined
  const fallbackTitle: UploadOptions['fallbackTitle'] = async (content) => {
    title = await options.fallbackTitle?.(content)
    return title
  }
  const { name, upload, total, cache, trees } = await begin({
    client,
    context,
    options: { ...options, fallbackTitle },
    sources,
    selection,
    encrypt,
    limits
  })
  const following = follow(upload, reporter, total)
  const result = await upload
  await following
  await cache?.save()
  await trees?.save()
  selection.report(reporter)
  options.lastVersions?.report(reporter)
  for (const warning of limitWarnings(limits)) reporter.warn(warning)
  if (result.ref !== undefined) await warnOfNameCollisions(client, result.ref, reporter)
  const elapsedMs = performance.now() - startedMs
  const files = sources.root === '-' ? 1 : selection.files()
  const uploaded = { result, name: title ?? name, elapsedMs, unchanged: cache?.unchanged, selection, files }
  await options.onStored?.(uploaded)
  if (isNewlyEncrypted && result.ref !== undefined) await warnOfReadableStates(context, client, result.ref)
  return uploaded
}

interface Begin {
  encrypt: boolean
  client: Client
  context: Context
  options: UploadOptions
  sources: Sources
  selection: FileSelection
  limits: LimitTracker
}

interface StartedPut {
  /** The pin's label. A directory's ends with a slash. */
  name: string | undefined
  upload: Put
  total: Promise<number | undefined>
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
  limits
}: Begin): Promise<StartedPut> {
  const { signal, reporter } = context
  const { ack, digests, hash, name: refName, expect, replicas, keep, lifetime, isBackup: backup } = options
  const path = sources.root
  const { amend: hook, fallbackTitle, chunker, parent, onReceipt } = options
  const amend = hook && ((metadata: Ref['metadata'], update: RefUpdate) => hook(metadata, update, selection))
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
            ...omitUndefined({ replicas, keep, lifetimeMs: lifetime, amend, backup, fallbackTitle })
          }
        }),
    ...(replicas === undefined ? {} : { replicas })
  }
  if (path === '-') {
    if (options.input === undefined) throw new CairnError('BAD_REQUEST', 'the path - needs an input stream')
    const named = refName === undefined ? putOptions : { ...putOptions, name: refName }
    return {
      name: refName,
      upload: client.put(options.input, named),
      total: Promise.resolve(undefined)
    }
  }
  const isDirectory = (await stat(path)).isDirectory()
  const name = refName ?? options.title ?? basename(resolve(path)) + (isDirectory ? '/' : '')
  const cacheName = refName ?? options.pendingName
  const cache = await cacheFor(
    context,
    { ...options, ...omitUndefined({ name: cacheName }), encrypt },
    sources,
    limits
  )
  const trees = cacheName === undefined ? undefined : await openTreeCache(context.home, cacheName, limits)
  const retained = await reusableContent({ client, context, options, limits }, trees)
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
  const counted = selection.counting(walk)
  const tree = wantsMetadata(options)
    ? withMetadata(counted, path, options, reporter.warn, lastVersions?.metadata)
    : counted
  const update = omitUndefined({ onFile: cache?.onFile, kept: retained, cache: trees })
  const { hidden = false, ignores } = selectFiles(options, { home: context.home }).how
  // Runs concurrently: measuring a large tree is slow, and only the progress events need it.
  const total = reporter.showsProgress
    ? measureAll(sources, { hidden, ignores, signal }).catch(() => undefined)
    : Promise.resolve(undefined)
  const preview = () =>
    walkSources(sources, {
      ...selectFiles(options, { home: context.home }).how,
      atOnce: true,
      known: (...file) => cache && known && retainedFile(cache, known, ...file)
    })
  const upload = client.putDir(tree, { ...putOptions, ...update, name, preview })
  return { name, upload, total, cache, trees }
}

/** What the put need not read or send, because its name retains it. */
async function reusableContent(
  { client, context, options, limits }: Pick<Begin, 'client' | 'context' | 'options' | 'limits'>,
  cache: TreeCache | undefined
): Promise<Kept | undefined> {
  const { replicas = 0, pendingState } = options
  const name = options.name ?? (pendingState && options.pendingName)
  // A backup must learn of missing blocks even if it reuses nothing.
  if (name === undefined || (options.cache === false && options.onMissingBlocks === undefined))
    return undefined
  const onTooLarge = () => limits.exceeded.add('entries')
  const kept = await client.kept(name, {
    signal: context.signal,
    cache,
    pin: pendingState,
    entriesMax: limits.max.entries,
    onTooLarge
  })
  if (kept?.copies?.isMissing === true) {
    options.onMissingBlocks?.()
    context.reporter.warn(
      `the previous state of ${safe(name)} has lost blocks, or has them only on offline nodes.\n` +
        '  The files that lack copies are read and sent again.'
    )
  }
  if (options.cache === false) return undefined
  // A higher replication factor needs a further copy of every block.
  return replicas > (kept?.copies?.wanted ?? 0) ? undefined : kept
}

async function measureAll({ paths }: Sources, options: Parameters<typeof measure>[1]): Promise<number> {
  let bytes = 0
  for (const { onDisk } of paths) bytes += await measure(onDisk, options)
  return bytes
}

/**
 * The stat cache, used only with a name, which retains the blocks that are not sent again. `--expect`
 * disables it, because digests must then be computed.
 */
async function cacheFor(
  context: Context,
  options: UploadOptions,
  sources: Sources,
  limits: LimitTracker
): Promise<StatCache | undefined> {
  const { name, expect, encrypt } = options
  const { digests = 'all', hash = 'sha2-256', preserve = false, chunker = 'fixed' } = options
  if (name === undefined || expect !== undefined) return undefined
  const settings = { hash, digests, preserve, chunker, encrypt }
  return openStatCache(
    context.home,
    { path: sources.root, name, settings, ignoreInode: options.ignoreInode },
    limits
  )
}

async function follow(upload: Put, reporter: Reporter, measured: Promise<number | undefined>): Promise<void> {
  const speed = meter()
  const startedMs = performance.now()
  let stored = 0
  let total: number | undefined
  measured.then((bytes) => {
    total ??= bytes
  })
  const report = (): void => {
    const nowMs = performance.now()
    speed.add(stored, nowMs)
    reporter.emit({
      type: 'uploading',
      storedBytes: stored,
      totalBytes: total,
      bytesPerSecond: speed.perSecond(),
      elapsedMs: nowMs - startedMs
    })
  }
  const timer = setInterval(report, PROGRESS_MS).unref()
  for await (const progress of upload.progress()) {
    stored = progress.storedBytes
    total = progress.total ?? total // exact, without the files that were unchanged
    report()
  }
  clearInterval(timer)
}
