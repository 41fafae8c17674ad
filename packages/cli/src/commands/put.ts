/** `cairn put`: store a file, a directory or stdin, and wait for the holders' receipts. */

import { stat } from 'node:fs/promises'
import { basename, resolve } from 'node:path'
import { type DigestName, parseDigestNames, textOfCid } from '@cairn/blocks'
import type { WalkPathOptions } from '@cairn/blocks/fs'
import type { Client, Kept, Pin, Put, PutResult, Ref, RefUpdate, TreeCache } from '@cairn/client'
import { omitUndefined } from '@cairn/core'
import { type Command, Option } from 'commander'
import {
  type LimitTracker,
  limitWarnings,
  PARENT_TOO_LARGE,
  trackLimits
} from '../local/incremental-limits.ts'
import { type ReceiptFile, writeReceipts } from '../local/receipts.ts'
import { knownIn, openStatCache, retainedFile, type StatCache } from '../local/stat-cache.ts'
import { openTreeCache } from '../local/tree-cache.ts'
import { measure } from '../local/tree-size.ts'
import { safe } from '../output/format.ts'
import type { Output } from '../output/output.ts'
import { meter, putLine, REDRAW_MS } from '../output/progress.ts'
import { encryptionFor } from '../session/encryption-choice.ts'
import { expectedOf } from '../session/expected-digests.ts'
import { parseAck, type parseChunker, parseHash, parseName } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import type { Reuse } from '../trees/earlier-tree.ts'
import { type FileSelection, type SelectionFlags, selectFiles } from '../trees/file-selection.ts'
import { ignoring } from '../trees/ignore-rules.ts'
import type { LastVersions } from '../trees/last-versions.ts'
import { checkNotOwn } from '../trees/own-directories.ts'
import { wantsMetadata, withMetadata } from '../trees/posix-metadata.ts'
import { type Sources, sourcesOf, walkSources } from '../trees/sources.ts'
import { retainedStates, warnOfExposedKeys } from './exposed-keys.ts'
import { warnOfNameCollisions } from './name-collisions.ts'
import { chunkerOption, keepOption, lifetimeOption, replicasOption, treeFlags } from './options.ts'
import { type ReportFlags, report } from './put-report.ts'
import { warnOfReadableStates } from './readable-states.ts'

export interface PutFlags extends SelectionFlags, ReportFlags {
  cache?: boolean
  chunker?: ReturnType<typeof parseChunker>
  digests?: DigestName[]
  encrypt?: boolean
  expect?: string
  hash?: ReturnType<typeof parseHash>
  name?: string
  /** Without a name: the earlier root whose fixed chunks are reused. */
  parent?: PutResult['cid'] | undefined
  receipts?: string
  replicas?: number
  /** Without a name: the pin's label, instead of the file name. */
  title?: string
  /** Replaces the entries that cannot be read. */
  lastVersions?: LastVersions
  /** Without a name: the name whose caches are used, because the pin is a state that it will get. */
  pendingName?: string
  /** A state that is later than the name's, and whose files need not be read again. */
  pendingState?: Pin | undefined
  /** Replaces stdin. */
  input?: AsyncIterable<Uint8Array>
  /** Called before anything is sent, if the content will be encrypted. */
  onEncrypt?(): Promise<void>
  /** With a name: called if its previous state lacks blocks, which this put then sends again. */
  onMissingBlocks?(): void
  /** With a name: the title under which the root is pinned if the name has no quorum. */
  fallbackTitle?: (content: Pick<RefUpdate, 'root' | 'encrypted'>) => Promise<string | undefined>
  /** With a name: returns its final metadata, once the content is stored. */
  amend?(metadata: Ref['metadata'], update: RefUpdate, selection: FileSelection): Promise<Ref['metadata']>
}

export function addPut(root: Command, program: Program): void {
  const command = root
    .command('put')
    .argument('<PATH|->', 'a file, a directory, or - for stdin')
    .summary('store a file, a directory or stdin')
    .description(
      'Store a file, a directory or stdin on N nodes, wait for their receipts, and print the CID. ' +
        'Run the command again to resume: blocks that are already stored are not sent again.'
    )
    .addOption(replicasOption())
    .addOption(
      new Option('--ack <WHOM>', 'copies to wait for: all, quorum or one')
        .default('all', 'all')
        .argParser((text) => parseAck(text))
    )
    .option('--hash <NAME>', 'sha2-256 (default), sha2-512 or blake3', (text) => parseHash(text))
    .addOption(chunkerOption())
    .option(
      '--digests <LIST>',
      'digests to store per file: all (default), none, or some of md5,sha1,sha256,sha512',
      (text) => parseDigestNames(text)
    )
    .option(
      '--expect <DIGEST|@SUMS>',
      'fail unless the data matches this digest (sha256:…, md5:…) or checksum file'
    )
    .option(
      '--encrypt',
      'encrypt on this machine; later puts under the name stay encrypted (see cairn key phrase)'
    )
    .option('--no-encrypt', 'store unencrypted, readable by every node, even if the name was encrypted')
    .option('--receipts <FILE>', 'append the signed receipts to FILE (see cairn receipts check)')
    .option('--name <NAME>', 'store under this name, which all nodes share, instead of a pin', parseName)
    .option('--no-cache', 'with --name: also read files that look unchanged')
    .addOption(keepOption())
    .addOption(lifetimeOption('with --name: expire this long after the last update, e.g. 30d; 0 for never'))
    .option('-v, --verbose', "also print the speed, the name's receipts and the command that restores it")
    .option('-Q, --only-cid', 'print only the CID')
    .option(
      '--strict',
      'fail if a file vanishes, changes or is unreadable (default: skip it and exit with 10)'
    )
  treeFlags(command).action(act(program, put, { again: 'run the same command again to resume' }))
}

async function put(session: Session, path: string, command: Command): Promise<number> {
  const sources = sourcesOf([path])
  await checkNotOwn(sources, session.home)
  const { exit, result, selection } = await putSources(session, sources, command.opts<PutFlags>())
  const states = result.ref === undefined ? [] : retainedStates(result.ref)
  await warnOfExposedKeys(session, states, { root: path, found: selection.dataDirectories() })
  return exit
}

export interface PutOutcome {
  exit: number
  result: PutResult
  selection: FileSelection
  /** The number of files and symlinks. */
  files: number
}

/** Stores paths and prints the result. Returns only once the content is stored and its name is set. */
export async function putSources(
  session: Session,
  sources: Sources,
  putFlags: PutFlags,
  limits = trackLimits()
): Promise<PutOutcome> {
  const { home, out } = session
  const flags = { ...omitUndefined({ replicas: session.settings.replicas }), ...putFlags }
  const { encrypt, isNewlyEncrypted } = await encryptionFor(session, flags)
  if (encrypt) await flags.onEncrypt?.()
  const client = await session.client()
  const startedMs = performance.now()
  const selection = selectFiles(flags, { home, root: sources.root })
  const receipts = flags.receipts === undefined ? undefined : await writeReceipts(flags.receipts)
  const fail = async (error: unknown): Promise<never> => {
    await receipts?.close() // receipts that came before the failure stay valid
    throw error
  }
  let title: string | undefined
  const fallbackTitle: PutFlags['fallbackTitle'] = async (content) => {
    title = await flags.fallbackTitle?.(content)
    return title
  }
  const { name, upload, total, cache, trees } = await begin({
    client,
    session,
    flags: { ...flags, fallbackTitle },
    sources,
    selection,
    receipts,
    encrypt,
    limits
  }).catch(fail)
  const following = follow(upload, out, total)
  const result = await upload.then(undefined, fail)
  await receipts?.close()
  await following
  await cache?.save()
  await trees?.save()
  out.live.clear()
  selection.report(out)
  flags.lastVersions?.report(out)
  for (const warning of limitWarnings(limits)) out.warn(warning)
  if (result.ref !== undefined) await warnOfNameCollisions(client, result.ref, out)
  const elapsedMs = performance.now() - startedMs
  const exit = report(out, flags, {
    sources,
    name: title ?? name,
    result,
    elapsedMs,
    named: result.ref,
    cache,
    selection
  })
  if (isNewlyEncrypted && result.ref !== undefined) await warnOfReadableStates(session, client, result.ref)
  return { exit, result, selection, files: sources.root === '-' ? 1 : selection.files() }
}

interface Begin {
  encrypt: boolean
  client: Client
  session: Session
  flags: PutFlags
  sources: Sources
  selection: FileSelection
  receipts: ReceiptFile | undefined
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
  session,
  flags,
  sources,
  selection,
  receipts,
  encrypt,
  limits
}: Begin): Promise<StartedPut> {
  const { signal, out } = session
  const { ack, digests, hash, name: refName, expect, replicas, keep, lifetime, isBackup: backup } = flags
  const path = sources.root
  const { amend: hook, fallbackTitle } = flags
  const amend = hook && ((metadata: Ref['metadata'], update: RefUpdate) => hook(metadata, update, selection))
  const options = {
    ack,
    signal,
    encrypt,
    ...omitUndefined({ hash, chunker: flags.chunker, parent: flags.parent }),
    onParentTooLarge: () => out.warn(PARENT_TOO_LARGE),
    ...(digests === undefined ? {} : { digests }),
    ...(expect === undefined ? {} : { expect: await expectedOf(expect, path) }),
    ...(receipts === undefined ? {} : { onReceipt: receipts.add }),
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
    const named = refName === undefined ? options : { ...options, name: refName }
    return {
      name: refName,
      upload: client.put(flags.input ?? out.streams.stdin, named),
      total: Promise.resolve(undefined)
    }
  }
  const isDirectory = (await stat(path)).isDirectory()
  const name = refName ?? flags.title ?? basename(resolve(path)) + (isDirectory ? '/' : '')
  const cacheName = refName ?? flags.pendingName
  const cache = await cacheFor(
    session,
    { ...flags, ...omitUndefined({ name: cacheName }), encrypt },
    sources,
    limits
  )
  const trees =
    cacheName === undefined ? undefined : await openTreeCache(session.home, path, cacheName, limits)
  const retained = await reusableContent({ client, session, flags, limits }, trees)
  const files = retained?.encrypted
  const known = options.encrypt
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
  const { lastVersions } = flags
  const reuse: Reuse = (file, cid) => {
    const cached = cache?.inherited(file, cid)
    return cached !== undefined && known?.has(cid) === true ? cached : undefined
  }
  const walk = lastVersions?.walk(how, reuse) ?? walkSources(sources, how)
  const counted = selection.counting(walk)
  const tree = wantsMetadata(flags)
    ? withMetadata(counted, path, flags, out.warn, lastVersions?.metadata)
    : counted
  const update = omitUndefined({ onFile: cache?.onFile, kept: retained, cache: trees })
  const { hidden = false, exclude = [] } = flags
  // Runs concurrently: measuring a large tree is slow, and only the progress bar needs it.
  const total = session.out.live.enabled
    ? measureAll(sources, { hidden, ignores: ignoring(exclude), signal }).catch(() => undefined)
    : Promise.resolve(undefined)
  const preview = () =>
    walkSources(sources, {
      ...selectFiles(flags, { home: session.home }).how,
      atOnce: true,
      known: (...file) => cache && known && retainedFile(cache, known, ...file)
    })
  const upload = client.putDir(tree, { ...options, ...update, name, preview })
  return { name, upload, total, cache, trees }
}

/** What the put need not read or send, because its name retains it. */
async function reusableContent(
  { client, session, flags, limits }: Pick<Begin, 'client' | 'session' | 'flags' | 'limits'>,
  cache: TreeCache | undefined
): Promise<Kept | undefined> {
  const { replicas = 0, pendingState } = flags
  const name = flags.name ?? (pendingState && flags.pendingName)
  // A backup must learn of missing blocks even if it reuses nothing.
  if (name === undefined || (flags.cache === false && flags.onMissingBlocks === undefined)) return undefined
  const onTooLarge = () => limits.exceeded.add('entries')
  const kept = await client.kept(name, {
    signal: session.signal,
    cache,
    pin: pendingState,
    entriesMax: limits.max.entries,
    onTooLarge
  })
  if (kept?.copies?.isMissing === true) {
    flags.onMissingBlocks?.()
    session.out.warn(
      `the previous state of ${safe(name)} has lost blocks, or has them only on offline nodes.\n` +
        '  The files that lack copies are read and sent again.'
    )
  }
  if (flags.cache === false) return undefined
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
  session: Session,
  flags: PutFlags,
  sources: Sources,
  limits: LimitTracker
): Promise<StatCache | undefined> {
  const { name, expect, encrypt } = flags
  const { digests = 'all', hash = 'sha2-256', preserve = false, chunker = 'fixed' } = flags
  if (name === undefined || expect !== undefined) return undefined
  const settings = { hash, digests, preserve, chunker, encrypt }
  return openStatCache(session.home, { path: sources.root, name, settings }, limits)
}

/** Draws the progress, also between confirmations, which are far apart on a slow line. */
async function follow(upload: Put, out: Output, measured: Promise<number | undefined>): Promise<void> {
  const speed = meter()
  const startedMs = performance.now()
  let stored = 0
  let total: number | undefined
  measured.then((bytes) => {
    total ??= bytes
  })
  const draw = (): void => {
    const nowMs = performance.now()
    speed.add(stored, nowMs)
    out.live.show(() =>
      putLine({ stored, total, perSecond: speed.perSecond(), elapsedMs: nowMs - startedMs })
    )
  }
  const timer = setInterval(draw, REDRAW_MS).unref()
  for await (const progress of upload.progress()) {
    stored = progress.storedBytes
    total = progress.total ?? total // exact, without the files that were unchanged
    draw()
  }
  clearInterval(timer)
}
