/** One put of an upload: its options, its walk, and the caches that spare it unchanged files. */
import { stat } from 'node:fs/promises'
import { basename, resolve } from 'node:path'
import { DEFAULT_DIGESTS, type DigestName, inOrder, textOfCid } from '@cairn/blocks'
import type { WalkPathOptions } from '@cairn/blocks/fs'
import type { Put, PutOptions, PutResult, Ref, RefUpdate, TreeCache } from '@cairn/client'
import { CairnError, omitUndefined } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { type LimitTracker, PARENT_TOO_LARGE } from '../caches/incremental-limits.ts'
import type { StatCacheId } from '../caches/stat-cache.ts'
import { knownIn, retainedFile, type StatCache } from '../caches/stat-cache.ts'
import { createFingerprint, openWalkCache } from '../caches/walk-cache.ts'
import type { Reuse } from '../files/earlier-tree.ts'
import { type FileSelection, type SelectionOptions, selectFiles } from '../files/file-selection.ts'
import { type Sources, walkSources } from '../files/sources.ts'
import { addingTo, type BackupEntries, entriesOf } from './entries.ts'
import type { Pass } from './passes.ts'
import { type ReuseOptions, retainedContent } from './retained.ts'

export type RefHooks = Pick<NonNullable<PutOptions['ref']>, 'amend' | 'fallbackTitle'>
type Passed = Pick<PutOptions, 'chunker' | 'digests' | 'expect' | 'hash' | 'onReceipt'>

export interface PutSourcesOptions extends SelectionOptions, ReuseOptions, BackupEntries, Passed {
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
  /** The content, if the path is `-`. */
  input?: AsyncIterable<Uint8Array> | undefined
  /** Called before anything is sent, if the content will be encrypted. */
  onEncrypt?: (() => Promise<void>) | undefined
  /** With a name: the title under which the root is pinned if the name has no quorum. */
  fallbackTitle?: (content: Pick<RefUpdate, 'root' | 'encrypted'>) => Promise<string | undefined>
  /** With a name: returns its final metadata, once the content is stored. */
  amend?(metadata: Ref['metadata'], update: RefUpdate, selection: FileSelection): Promise<Ref['metadata']>
}

export interface Job {
  context: Context
  sources: Sources
  options: PutSourcesOptions
  encrypt: boolean
  limits: LimitTracker
}

export interface StartedPut {
  /** The pin's label. A directory's ends with a slash. */
  name: string | undefined
  upload: Put
  /** Call it if the walk has reached its last entry. */
  saveWalk?: ((result: PutResult) => Promise<void>) | undefined
}

export function putOptionsOf({ context, options, encrypt }: Job, hooks: RefHooks): PutOptions {
  const { ack, digests, hash, name, expect, replicas, keep, lifetime, isBackup: backup } = options
  const { chunker, parent, onReceipt } = options
  const pendingRoot = options.pendingState?.root
  const terms = omitUndefined({ replicas, keep, lifetimeMs: lifetime, backup, pendingRoot })
  return {
    ack,
    signal: context.signal,
    encrypt,
    ...omitUndefined({ hash, chunker, parent, digests, expect, onReceipt, replicas }),
    onParentTooLarge: () => context.reporter.warn(PARENT_TOO_LARGE),
    ...(name !== undefined && { ref: { name, ...terms, ...hooks } })
  }
}

/** The SHA-256 of a small file also gives the CID of its block, unless that has another hash. */
export function digestsToReadAhead(stored: readonly DigestName[], hash: Passed['hash'] = 'sha2-256') {
  return inOrder(hash === 'sha2-256' ? [...stored, 'sha256'] : stored)
}

interface Start {
  selection: FileSelection
  hooks: RefHooks
  pass: Pass | undefined
  id: StatCacheId | undefined
  cache: StatCache | undefined
  trees: TreeCache | undefined
}

export async function startPut(
  job: Job,
  { selection, hooks, pass, id, cache, trees }: Start
): Promise<StartedPut> {
  const { context, options, sources, encrypt, limits } = job
  const { home, reporter } = context
  const { root: path } = sources
  const client = await context.client()
  const putOptions = putOptionsOf(job, hooks)
  if (path === '-') {
    const { name, input } = options
    if (input === undefined) throw new CairnError('BAD_REQUEST', 'the path - needs an input stream')
    return { name, upload: client.put(input, { ...putOptions, ...omitUndefined({ name }) }) }
  }
  const isDirectory = (await stat(path)).isDirectory()
  const name = options.name ?? options.title ?? basename(resolve(path)) + (isDirectory ? '/' : '')
  const retained = await retainedContent({ client, context, options, limits }, trees)
  const files = retained?.encrypted
  const known = encrypt
    ? files && { has: (cid: PutResult['cid']) => files.has(textOfCid(cid.bytes)) }
    : retained
  const { digests = DEFAULT_DIGESTS } = options
  const how: WalkPathOptions = {
    readAhead: digestsToReadAhead(digests, options.hash),
    ...omitUndefined({ shouldFlush: cache?.shouldFlush }),
    onRead(...read) {
      selection.how.onRead?.(...read)
      cache?.onRead(...read)
    },
    ...(cache === undefined || known === undefined ? {} : { known: knownIn(cache, known) })
  }
  const reuse: Reuse = (file, cid) => {
    const cached = cache?.inherited(file, cid)
    return cached !== undefined && known?.has(cid) === true ? cached : undefined
  }
  const fingerprint = id !== undefined && hasWalkCache(options, id) ? createFingerprint(id) : undefined
  const entries = entriesOf(sources, options, {
    selection,
    warn: reporter.warn,
    how,
    reuse,
    pass
  })
  const update = omitUndefined({ onFile: cache?.onFile, kept: retained, cache: trees })
  const preview = () =>
    walkSources(sources, {
      ...selectFiles(options, { home, root: path }).how,
      atOnce: true,
      known: (...file) => cache && known && retainedFile(cache, known, ...file)
    })
  // An earlier pass has checked the quota, or an earlier run has used some of it for the same files.
  const check = options.hasPartial === true ? {} : { preview }
  const tree = fingerprint === undefined ? entries : addingTo(fingerprint, entries)
  const saveWalk = async (result: PutResult): Promise<void> => {
    if (id === undefined || fingerprint === undefined) return
    // The next run must try an unreadable entry again, and must read a recent file again.
    const settled = selection.unread.length === 0 ? cache?.settled() : undefined
    await openWalkCache(home, id, limits).write(
      settled && { ...settled, hashes: fingerprint.end(), tree: result }
    )
  }
  const upload = client.putDir(tree, { ...putOptions, ...update, ...check, name })
  return { name, upload, saveWalk }
}

/**
 * The stat cache is used only with a name, which retains the blocks that are not sent again. `--expect`
 * disables it, because digests must then be computed.
 */
export async function cacheIdOf({
  context,
  sources: { root: path },
  options,
  encrypt
}: Job): Promise<StatCacheId | undefined> {
  const { name = options.pendingName, expect, ignoreInode } = options
  const { digests = 'all', hash = 'sha2-256', preserve = false, chunker = 'fixed' } = options
  if (context.isReadOnly || path === '-' || name === undefined || expect !== undefined) return undefined
  const settings = { hash, digests, preserve, chunker, encrypt }
  return { path, name, settings, ignoreInode, isFile: !(await stat(path)).isDirectory() }
}

/** Only the backup of a folder is repeated often enough, and has enough entries, to gain from one. */
export const hasWalkCache = ({ isBackup }: PutSourcesOptions, { isFile }: StatCacheId): boolean =>
  isBackup === true && isFile !== true
