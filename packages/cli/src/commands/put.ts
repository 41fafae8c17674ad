/** `cairn put`: a file, a directory or stdin is kept on N members, and the command says when it is. */

import { stat } from 'node:fs/promises'
import { basename, resolve } from 'node:path'
import { type DigestName, parseDigestNames } from '@cairn/blocks'
import { walkPath } from '@cairn/blocks/fs'
import type { Client, Put, PutResult, RefWithReceipts } from '@cairn/client'
import { given } from '@cairn/core'
import { type Command, Option } from 'commander'
import { type ReceiptFile, writeReceipts } from '../local/receipts.ts'
import { knownIn, openStatCache, type StatCache } from '../local/stat-cache.ts'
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
import { noteNamesakes } from './name-collisions.ts'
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
}

/** How many different reasons are told for blocks that are short. */
const REASONS_MAX = 3
const WAITING = 'waiting for a member'

export function addPut(root: Command, program: Program): void {
  const command = root
    .command('put')
    .argument('<PATH|->', 'a file, a directory, or - for stdin')
    .summary('keep a file, a directory or stdin on N members')
    .description(
      'Keeps a file, a directory or stdin on N members and waits for their receipts. Prints the CID that ' +
        'gets it back. The same command again resumes: what is held already is not sent again.'
    )
    .addOption(replicasOption())
    .addOption(
      new Option('--ack <WHOM>', 'wait for the receipts of: all, quorum, one')
        .default('all', 'all')
        .argParser((text) => parseAck(text))
    )
    .option('--hash <NAME>', 'sha2-256 (default), sha2-512 or blake3', (text) => parseHash(text))
    .option(
      '--digests <LIST>',
      'kept of every file: all (default), none, or some of md5,sha1,sha256,sha512',
      (text) => parseDigestNames(text)
    )
    .option(
      '--expect <DIGEST|@SUMS>',
      'pin nothing unless it is that: sha256:…, md5:…, or a file of checksums'
    )
    .option('--encrypt', 'no node can read it: only who has the secret of this home (see cairn key phrase)')
    .option('--no-encrypt', 'every member can read it, whatever cairn.toml says; strangers, too')
    .option('--receipts <FILE>', 'add what the holders signed to FILE (see cairn receipts check)')
    .option('--name <NAME>', 'this name points to it and keeps it, in the place of a pin', parseName)
    .option('--no-cache', 'with --name: read and offer every file, also those that look unchanged')
    .addOption(keepOption())
    .addOption(lifetimeOption())
    .option('-Q, --only-cid', 'print the CID and nothing else')
    .option('--strict', 'keep nothing if a file vanishes, changes or can not be read (else: exit code 10)')
  treeFlags(command).action(act(program, put, { again: 'the same command goes on from here' }))
}

async function put(session: Session, path: string, command: Command): Promise<number> {
  return (await putPath(session, path, command.opts<PutFlags>())).exit
}

/** Stores a path and prints the result. Returns only once the content is stored and its name is set. */
export async function putPath(
  session: Session,
  path: string,
  asked: PutFlags
): Promise<{ exit: number; result: PutResult }> {
  const { out } = session
  const flags = { ...given({ replicas: session.settings.replicas }), ...asked }
  const { encrypt, turnsOn } = await encryptionFor(session, flags)
  const client = await session.client()
  const startedMs = performance.now()
  const taken = selectFiles(flags)
  const receipts = flags.receipts === undefined ? undefined : await writeReceipts(flags.receipts)
  const { name, upload, total, cache } = await begin({
    client,
    session,
    flags,
    path,
    taken,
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
  out.live.clear()
  taken.tell(out)
  if (result.ref !== undefined) await noteNamesakes(client, result.ref, out)
  const tookMs = performance.now() - startedMs
  const exit = report(out, flags, { path, name, result, tookMs, named: result.ref, cache, taken })
  if (turnsOn && result.ref !== undefined) await warnOfReadableStates(session, client, result.ref)
  return { exit, result }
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

interface Begun {
  /** The name of the pin. That of a directory ends with a slash. */
  name: string | undefined
  upload: Put
  total: Promise<number | undefined>
  /** Only for an update of a name. */
  cache?: StatCache | undefined
}

async function begin({ client, session, flags, path, taken, receipts, encrypt }: Begin): Promise<Begun> {
  const { signal, out } = session
  const { ack, digests, hash, name: refName, expect, replicas, keep, lifetime } = flags
  const noCache = flags.cache === false
  const about = {
    ack,
    signal,
    encrypt,
    ...(hash === undefined ? {} : { hash }),
    ...(digests === undefined ? {} : { digests }),
    ...(expect === undefined ? {} : { expect: await expectedOf(expect, path) }),
    ...(receipts === undefined ? {} : { onReceipt: receipts.add }),
    ...(refName === undefined
      ? {}
      : { ref: { name: refName, ...given({ replicas, keep, lifetimeMs: lifetime }) } }),
    ...(replicas === undefined ? {} : { replicas })
  }
  if (path === '-') {
    const named = refName === undefined ? about : { ...about, name: refName }
    return { name: refName, upload: client.put(out.streams.stdin, named), total: Promise.resolve(undefined) }
  }
  const isDirectory = (await stat(path)).isDirectory()
  const name = refName ?? basename(resolve(path)) + (isDirectory ? '/' : '')
  const cache = await cacheFor(session, flags, path)
  const kept = refName === undefined || noCache ? undefined : await client.kept(refName, { signal })
  const files = kept?.encrypted
  const known = about.encrypt ? files && { has: (cid: PutResult['cid']) => files.has(`${cid}`) } : kept
  const tree = walkPath(path, {
    ...taken.how,
    reuse: true,
    atOnce: true,
    onRead(...read) {
      taken.how.onRead?.(...read)
      cache?.onRead(...read)
    },
    ...(cache === undefined || known === undefined ? {} : { known: knownIn(cache, known) })
  })
  const update = given({ onFile: cache?.onFile, kept })
  const { hidden = false, exclude = [] } = flags
  // measured beside the upload: on a large tree that takes a while, and nothing waits for it
  const total = session.out.live.isSeen
    ? measure(path, { hidden, ignores: ignoring(exclude), signal }).catch(() => undefined)
    : Promise.resolve(undefined)
  return { name, upload: client.putDir(tree, { ...about, ...update, name }), total, cache }
}

/**
 * The cache of a name's files: the name keeps what is not sent again. There is none if digests are expected,
 * because these are computed.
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
    const whole = known ?? progress.total
    out.live.show(() =>
      putLine({ hashed, sent, total: whole, replicas, wanted, perSecond: speed.perSecond() })
    )
  }
}

interface Report {
  path: string
  name: string | undefined
  result: PutResult
  tookMs: number
  /** The ref that points to it now. */
  named: RefWithReceipts | undefined
  cache: StatCache | undefined
  taken: FileSelection
}

function report(out: Output, { ack, onlyCid, lifetime, keep }: PutFlags, about: Report): number {
  const { path, name, result, tookMs, named, cache, taken } = about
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
    ...(taken.unread.length === 0 ? {} : { unread: taken.unread }),
    tookMs: Math.round(tookMs)
  }
  out.result(value, () => (onlyCid === true ? cid : resultLine(out, result, name)))
  if (named !== undefined && replaced !== undefined) out.warn(replacedText(named.name, replaced))
  if (named === undefined) warnOfNames(out, cid, given({ lifetime, keep }))
  const isShort = replicas < wanted
  if (isShort) out.warn(shortText(result, ack))
  if (onlyCid !== true) {
    const same = cache?.unchanged ?? { files: 0, bytes: 0 }
    const perSecond = (1_000 * (bytes - same.bytes)) / tookMs
    const pace = `${plural(blocks, 'block')} in ${duration(tookMs)}, ${rate(perSecond)}`
    if (blocks > 0) out.note(out.prose('dim', pace))
    if (same.files > 0) out.note(`${plural(same.files, 'file')} unchanged (${size(same.bytes)})`)
    if (named !== undefined) out.note(`${refLine(named)}\n${acknowledgedBy(named.receipts)}`)
    // a name that begins with a dash would be taken for an option, and not all shells can write a line break
    const what = named === undefined || name === undefined || /^-|\p{Cc}/u.test(name) ? cid : quoted(name)
    const how = path === '-' ? `cat ${what}` : `get ${what} -o ${quoted(basename(resolve(path)))}`
    out.note(`Get it back: cairn ${how}`)
  }
  if (taken.unread.length > 0) return EXIT.incomplete
  // With --ack, fewer receipts were asked for: so a short put is no failure.
  return isShort && ack === 'all' ? EXIT.underReplicated : EXIT.ok
}

/** Says that what only names have was asked for in vain. */
function warnOfNames(
  out: Output,
  cid: string,
  { lifetime, keep }: Pick<PutFlags, 'lifetime' | 'keep'>
): void {
  if (lifetime !== undefined && lifetime > 0) {
    const how = `for a time only: cairn pin add ${cid} --lifetime TIME`
    out.warn(`--lifetime is of names: without --name this is kept without end\n  ${how}`)
  }
  if (keep !== undefined) out.warn('--keep is of names: without --name there are no earlier states')
}

/** `bafy…  photos/  1.2 GB  3/3 replicas (amber-fox, iron-owl, salt-elk)`. */
function resultLine(out: Output, result: PutResult, name: string | undefined): string {
  const { cid, replicas, wanted, holders } = result
  const kept = `${replicas}/${wanted} replicas`
  const names = holders.map((holder) => safe(holder.name)).join(', ')
  const parts = [
    cid.toString(),
    ...(name === undefined ? [] : [safe(name)]),
    size(result.size),
    `${out.style(replicas < wanted ? 'yellow' : 'green', kept)}${names === '' ? '' : ` (${names})`}`
  ]
  return parts.join('  ')
}

function shortText({ replicas, wanted, short }: PutResult, ack: string): string {
  if (ack !== 'all')
    return `${replicas} of ${wanted} copies confirmed, as --ack ${ack} asked; the rest follows by itself`
  const reasons = [...new Set(short.map(({ reason }) => reason))]
    .filter((reason) => reason !== WAITING)
    .slice(0, REASONS_MAX)
  const why = reasons.length === 0 ? '' : ` (${safe(reasons.join('; '))})`
  return `${replicas} of ${wanted}, ${WAITING}${why}\n  it heals by itself when one comes: cairn invite`
}
