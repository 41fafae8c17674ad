/** `cairn put`: store a file, a directory or stdin, and wait for the holders' receipts. */

import { stat } from 'node:fs/promises'
import { basename, resolve } from 'node:path'
import { type DigestName, parseDigestNames } from '@cairn/blocks'
import { walkPath } from '@cairn/blocks/fs'
import type { Client, Put, PutResult, Ref, RefUpdate, RefWithReceipts } from '@cairn/client'
import { EXCLUDED_MARK, omitUndefined } from '@cairn/core'
import { type Command, Option } from 'commander'
import { type ReceiptFile, writeReceipts } from '../local/receipts.ts'
import { knownIn, openStatCache, type StatCache } from '../local/stat-cache.ts'
import { openTreeCache } from '../local/tree-cache.ts'
import { measure } from '../local/tree-size.ts'
import { EXIT } from '../output/failure.ts'
import { duration, plural, quoted, rate, safe, size } from '../output/format.ts'
import type { Output } from '../output/output.ts'
import { meter, putLine } from '../output/progress.ts'
import { acknowledgedBy, refLine, replacedText } from '../output/refs.ts'
import { encryptionFor } from '../session/encryption-choice.ts'
import { expectedOf } from '../session/expected-digests.ts'
import { parseAck, parseHash, parseName } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { type FileSelection, type SelectionFlags, selectFiles } from '../trees/file-selection.ts'
import { ignoring } from '../trees/ignore-rules.ts'
import { metadataOptions, wantsMetadata, withMetadata } from '../trees/posix-metadata.ts'
import { warnOfNameCollisions } from './name-collisions.ts'
import { keepOption, lifetimeOption, replicasOption, treeFlags } from './options.ts'
import { warnOfReadableStates } from './readable-states.ts'

export interface PutFlags extends SelectionFlags {
  ack: ReturnType<typeof parseAck>
  cache?: boolean
  digests?: DigestName[]
  encrypt?: boolean
  expect?: string
  hash?: ReturnType<typeof parseHash>
  keep?: number
  lifetime?: number
  name?: string
  onlyCid?: boolean
  receipts?: string
  replicas?: number
  /** Without a name: the pin's label, instead of the file name. */
  title?: string
  /** With a name: returns its final metadata, once the content is stored. */
  amend?(metadata: Ref['metadata'], update: RefUpdate, selection: FileSelection): Promise<Ref['metadata']>
}

/** The most distinct reasons printed for under-replicated blocks. */
const REASONS_MAX = 3
/** The node's generic reason, which adds nothing to the warning. */
const WAITING = 'waiting for a member'
const CATCH_UP = 'The missing copies are made automatically once more nodes are available; see cairn status.'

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
    .addOption(lifetimeOption())
    .option('-Q, --only-cid', 'print only the CID')
    .option(
      '--strict',
      'fail if a file vanishes, changes or is unreadable (default: skip it and exit with 10)'
    )
  treeFlags(command).action(act(program, put, { again: 'run the same command again to resume' }))
}

async function put(session: Session, path: string, command: Command): Promise<number> {
  return (await putPath(session, path, command.opts<PutFlags>())).exit
}

/** Stores a path and prints the result. Returns only once the content is stored and its name is set. */
export async function putPath(
  session: Session,
  path: string,
  putFlags: PutFlags
): Promise<{ exit: number; result: PutResult; selection: FileSelection }> {
  const { out } = session
  const flags = { ...omitUndefined({ replicas: session.settings.replicas }), ...putFlags }
  const { encrypt, isNewlyEncrypted } = await encryptionFor(session, flags)
  const client = await session.client()
  const startedMs = performance.now()
  const selected = selectFiles(flags, path)
  const receipts = flags.receipts === undefined ? undefined : await writeReceipts(flags.receipts)
  const { name, upload, total, cache, trees } = await begin({
    client,
    session,
    flags,
    path,
    taken: selected,
    receipts,
    encrypt
  })
  const following = follow(upload, { out, total, wanted: flags.replicas ?? 3 })
  const result = await upload.then(undefined, async (error) => {
    await receipts?.close() // receipts that came before the failure stay valid
    throw error
  })
  await receipts?.close()
  await following
  await cache?.save()
  await trees?.save()
  out.live.clear()
  selected.report(out)
  if (result.ref !== undefined) await warnOfNameCollisions(client, result.ref, out)
  const elapsedMs = performance.now() - startedMs
  const exit = report(out, flags, {
    path,
    name,
    result,
    tookMs: elapsedMs,
    named: result.ref,
    cache,
    taken: selected
  })
  if (isNewlyEncrypted && result.ref !== undefined) await warnOfReadableStates(session, client, result.ref)
  return { exit, result, selection: selected }
}

interface Begin {
  encrypt: boolean
  client: Client
  session: Session
  flags: PutFlags
  path: string
  taken: FileSelection
  receipts: ReceiptFile | undefined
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
  path,
  taken: selected,
  receipts,
  encrypt
}: Begin): Promise<StartedPut> {
  const { signal, out } = session
  const { ack, digests, hash, name: refName, expect, replicas, keep, lifetime } = flags
  const hook = flags.amend
  const amend = hook && ((metadata: Ref['metadata'], update: RefUpdate) => hook(metadata, update, selected))
  const noCache = flags.cache === false
  const options = {
    ack,
    signal,
    encrypt,
    ...(hash === undefined ? {} : { hash }),
    ...(digests === undefined ? {} : { digests }),
    ...(expect === undefined ? {} : { expect: await expectedOf(expect, path) }),
    ...(receipts === undefined ? {} : { onReceipt: receipts.add }),
    ...(refName === undefined
      ? {}
      : { ref: { name: refName, ...omitUndefined({ replicas, keep, lifetimeMs: lifetime, amend }) } }),
    ...(replicas === undefined ? {} : { replicas })
  }
  if (path === '-') {
    const named = refName === undefined ? options : { ...options, name: refName }
    return { name: refName, upload: client.put(out.streams.stdin, named), total: Promise.resolve(undefined) }
  }
  const isDirectory = (await stat(path)).isDirectory()
  const name = refName ?? flags.title ?? basename(resolve(path)) + (isDirectory ? '/' : '')
  const cache = await cacheFor(session, flags, path)
  const trees = refName === undefined ? undefined : await openTreeCache(session.home, path, refName)
  const retained =
    refName === undefined || noCache ? undefined : await client.kept(refName, { signal, cache: trees })
  const files = retained?.encrypted
  const known = options.encrypt ? files && { has: (cid: PutResult['cid']) => files.has(`${cid}`) } : retained
  const walk = walkPath(path, {
    ...selected.how,
    reuse: true,
    atOnce: true,
    onRead(...read) {
      selected.how.onRead?.(...read)
      cache?.onRead(...read)
    },
    ...(cache === undefined || known === undefined ? {} : { known: knownIn(cache, known) })
  })
  const tree = wantsMetadata(flags) ? withMetadata(walk, path, flags, session.out.warn) : walk
  const update = omitUndefined({ onFile: cache?.onFile, kept: retained, cache: trees })
  const { hidden = false, exclude = [] } = flags
  // Runs concurrently: measuring a large tree is slow, and only the progress bar needs it.
  const total = session.out.live.isSeen
    ? measure(path, { hidden, ignores: ignoring(exclude), signal }).catch(() => undefined)
    : Promise.resolve(undefined)
  return { name, upload: client.putDir(tree, { ...options, ...update, name }), total, cache, trees }
}

/**
 * The stat cache, used only with a name, which retains the blocks that are not sent again. `--expect`
 * disables it, because digests must then be computed.
 */
async function cacheFor(session: Session, flags: PutFlags, path: string): Promise<StatCache | undefined> {
  const { name, expect, digests = ['all'], hash = 'sha2-256', preserve } = flags
  if (name === undefined || expect !== undefined) return undefined
  return openStatCache(session.home, path, [hash, ...digests, ...(preserve === true ? ['preserve'] : [])])
}

interface Follow {
  out: Output
  total: Promise<number | undefined>
  wanted: number
}

async function follow(upload: Put, { out, total, wanted }: Follow): Promise<void> {
  const speed = meter()
  let known: number | undefined
  total.then((bytes) => {
    known = bytes
  })
  let hashed = 0
  let sent = 0
  let replicas = 0
  for await (const progress of upload.progress()) {
    if (progress.phase === 'hashing') hashed = progress.bytes
    else sent = progress.bytes
    replicas = progress.replicas
    speed.add(sent, performance.now())
    const total = known ?? progress.total
    out.live.show(() =>
      putLine({ hashed, sent, total: total, replicas, wanted, perSecond: speed.perSecond() })
    )
  }
}

interface Report {
  path: string
  name: string | undefined
  result: PutResult
  tookMs: number
  /** The updated ref. */
  named: RefWithReceipts | undefined
  cache: StatCache | undefined
  taken: FileSelection
}

function report(out: Output, flags: PutFlags, options: Report): number {
  const { ack, onlyCid, lifetime, keep } = flags
  const { path, name, result, tookMs: elapsedMs, named, cache, taken: selected } = options
  const cid = result.cid.toString()
  const { replicas, wanted, holders, blocks, size: bytes, short, replaced } = result
  const value = {
    cid,
    name,
    size: bytes,
    blocks,
    replicas,
    wanted,
    holders,
    short,
    digests: result.digests,
    ...(named === undefined ? {} : { ref: named }),
    ...(replaced === undefined ? {} : { replaced }),
    ...(cache === undefined ? {} : { unchanged: cache.unchanged }),
    ...(selected.unread.length === 0 ? {} : { unread: selected.unread }),
    tookMs: Math.round(elapsedMs)
  }
  out.result(value, () => (onlyCid === true ? cid : resultLine(out, result, name)))
  if (named !== undefined && replaced !== undefined) out.warn(replacedText(named.name, replaced))
  if (named === undefined) warnOfNames(out, cid, omitUndefined({ lifetime, keep }))
  const isShort = replicas < wanted
  if (isShort) out.warn(shortText(result, ack))
  if (onlyCid !== true) {
    const same = cache?.unchanged ?? { files: 0, bytes: 0 }
    const perSecond = (1_000 * (bytes - same.bytes)) / elapsedMs
    const rateText = `${plural(blocks, 'block')} in ${duration(elapsedMs)}, ${rate(perSecond)}`
    if (blocks > 0) out.info(out.prose('dim', rateText))
    if (same.files > 0) out.info(`${plural(same.files, 'file')} unchanged (${size(same.bytes)})`)
    if (named !== undefined) out.info(`${refLine(named)}\n${acknowledgedBy(named.receipts)}`)
    // Fall back to the CID: a leading dash looks like an option, and some shells cannot quote a newline.
    const what = named === undefined || name === undefined || /^-|\p{Cc}/u.test(name) ? cid : quoted(name)
    const how = path === '-' ? `cat ${what}` : `get ${what} -o ${quoted(basename(resolve(path)))}`
    out.info(`Restore with: ${['cairn', how, ...metadataOptions(flags)].join(' ')}`)
  }
  if (selected.unread.length > 0) return EXIT.incomplete
  // With --ack quorum or one, missing replicas are expected and are not a failure.
  return isShort && ack === 'all' ? EXIT.underReplicated : EXIT.ok
}

/** Warns of options that have no effect without `--name`. */
function warnOfNames(
  out: Output,
  cid: string,
  { lifetime, keep }: Pick<PutFlags, 'lifetime' | 'keep'>
): void {
  if (lifetime !== undefined && lifetime > 0) {
    const how = `To make it expire: cairn pin add ${cid} --lifetime TIME`
    out.warn(`--lifetime has no effect without --name; this pin never expires\n  ${how}`)
  }
  if (keep !== undefined) out.warn('--keep has no effect without --name')
}

/** `bafy…  photos/  1.2 GB  3/3 replicas (amber-fox, iron-owl, salt-elk)`. */
function resultLine(out: Output, result: PutResult, name: string | undefined): string {
  const { cid, replicas, wanted, holders } = result
  const retained = `${replicas}/${wanted} replicas`
  const names = holders.map((holder) => safe(holder.name)).join(', ')
  const parts = [
    cid.toString(),
    ...(name === undefined ? [] : [safe(name)]),
    size(result.size),
    `${out.style(replicas < wanted ? 'yellow' : 'green', retained)}${names === '' ? '' : ` (${names})`}`
  ]
  return parts.join('  ')
}

function shortText({ replicas, wanted, short }: PutResult, ack: string): string {
  const excluded = short
    .find(({ reason }) => reason.startsWith(EXCLUDED_MARK))
    ?.reason.slice(EXCLUDED_MARK.length)
  if (excluded !== undefined) return `stored with only ${replicas} of ${wanted} copies: ${safe(excluded)}`
  if (ack !== 'all')
    return `${replicas} of ${wanted} copies confirmed (--ack ${ack}); the rest follow in the background`
  const reasons = [...new Set(short.map(({ reason }) => reason))]
    .filter((reason) => reason !== WAITING)
    .slice(0, REASONS_MAX)
  const why = reasons.length === 0 ? '' : ` (${safe(reasons.join('; '))})`
  return `stored with only ${replicas} of ${wanted} copies${why}\n  ${CATCH_UP}`
}
