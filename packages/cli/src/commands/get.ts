/** `cairn get`: resumable, verified download of a file or directory. */
import { lstat, realpath, stat as statOf } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { folderOf, type GetBlock, stat } from '@cairn/blocks'
import { type WriteProgress, type Written, writeTree } from '@cairn/blocks/fs'
import type { Client } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { sleepingBlockOf } from '@cairn/core/internal'
import type { Command } from 'commander'
import { duration, operand, plural, quoted, rate, safe, size } from '../output/format.ts'
import { getLine, meter } from '../output/progress.ts'
import { type ByteRange, parseRange } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { resolveSource } from '../session/source.ts'
import { checkFiles } from '../trees/check.ts'
import { blocksOf, find, withRetainedNodes, withRoot } from '../trees/dag.ts'
import { existingTarget } from '../trees/existing-target.ts'
import { type MetadataFlags, metadataRestore } from '../trees/posix-metadata.ts'
import { type SleeperWait, sleeperWait } from '../trees/sleeper-wait.ts'
import { createSleepers, type Sleepers } from '../trees/sleepers.ts'
import { unreadableParts } from '../trees/unreadable-parts.ts'
import { writeContent } from './cat.ts'
import { warnOfState } from './state-warnings.ts'

export interface GetFlags extends MetadataFlags {
  output?: string
  range?: ByteRange
  force?: boolean
  check?: boolean
  /** Only `cairn restore` has this option. It is undefined for `cairn get`. */
  wait?: boolean
}

const toStdout = (flags: GetFlags): boolean => flags.output === '-' || flags.range !== undefined

export function addGet(root: Command, program: Program): void {
  const command = root
    .command('get')
    .argument('<NAME|CID[/PATH]|LINK>')
    .summary('download a file or directory')
    .description(
      'Download a file or directory. Every block is verified, and nothing is written outside the target. ' +
        'Run the command again to resume. With --range or -o -, the file goes to stdout. ' +
        'NAME@2026-01-31T120000 is a backup or a versioned bucket at that time, in UTC.'
    )
    .option(
      '-o, --output <PATH>',
      'target path (default: ./NAME or ./CID); a file can go into an existing directory'
    )
    .option('--range <A-B>', 'write this byte range to stdout, inclusive; -N for the last N bytes', (text) =>
      parseRange(text)
    )
  writeFlags(command).action(
    act(program, get, {
      stdoutIsContent: (command) => toStdout(command.opts<GetFlags>()),
      again: 'run the same command again to resume'
    })
  )
}

/** The options of `toDisk`, except for the target. */
export function writeFlags(command: Command): Command {
  return command
    .option('--check', 'read the written files back and compare them with their stored digests')
    .option('--force', 'overwrite existing files that differ')
    .option('--hard-links', 'restore the hard links that a backup recorded')
    .option('--owners', 'restore the owners that a backup recorded (usually needs root)')
    .option('--xattrs', 'restore the extended attributes that a backup recorded')
}

async function get(session: Session, what: string, command: Command): Promise<void> {
  const flags = command.opts<GetFlags>()
  await (toStdout(flags) ? printContent : toDisk)(session, what, flags)
  await warnOfState(session, what)
}

async function printContent(session: Session, what: string, flags: GetFlags): Promise<void> {
  if (flags.check === true) {
    throw new CairnError('BAD_REQUEST', '--check cannot be used with output to stdout', {
      hint: `blocks are verified anyway; to see the digests: cairn stat ${operand(what)}`
    })
  }
  if (flags.range !== undefined && flags.output !== undefined && flags.output !== '-') {
    throw new CairnError('BAD_REQUEST', '--range writes to stdout and cannot be combined with -o', {
      hint: `cairn get --range … ${operand(what)} > ${quoted(flags.output)}`
    })
  }
  await writeContent(session, what, flags.range)
}

interface Download {
  client: Client
  /** The name or CID with its path. */
  what: string
  flags: GetFlags
  sleepers: Sleepers
  /** Set with `--wait`. */
  waiting: SleeperWait | undefined
}

type Top = Awaited<ReturnType<typeof readTop>>

export async function toDisk(session: Session, text: string, flags: GetFlags): Promise<void> {
  const { out, signal } = session
  const startedMs = performance.now()
  const { client, what, name: called } = await resolveSource(session, text)
  const sleepers = createSleepers()
  const waiting = flags.wait
    ? sleeperWait(session, sleepers, (cid) => client.getBlock(cid, { signal }))
    : undefined
  const until = waiting?.until ?? ((task) => task())
  const download = { client, what, flags, sleepers, waiting }
  const retaining = waiting === undefined ? client : withRetainedNodes(client)
  const top = await until(() => readTop(session, { ...download, client: retaining }))
  const target = await targetOf(flags.output, called ?? top.name, top.type)
  const written = await until(() => writeAll(session, download, top, target))
  const elapsedMs = performance.now() - startedMs
  const checked = flags.check ? await checkFiles(session, client, { what, target }) : undefined
  const { files, directories, symlinks, bytes, kept } = written
  const value = { cid: top.cid, path: target, ...written, ...checked, tookMs: Math.round(elapsedMs) }
  out.result(value, () => {
    const parts = [size(bytes), plural(files, 'file')]
    if (directories > 0) parts.push(plural(directories, 'directory', 'directories'))
    if (symlinks > 0) parts.push(plural(symlinks, 'symlink'))
    return `${safe(target)}  ${parts.join(', ')}`
  })
  const fetched = bytes - kept
  const before = kept === 0 ? [] : [`${size(kept)} already present and correct`]
  const speed = `${size(fetched)} verified in ${duration(elapsedMs)}, ${rate((1_000 * fetched) / elapsedMs)}`
  out.info(out.prose('dim', [...before, ...(fetched === 0 && kept > 0 ? [] : [speed])].join('; ')))
}

/** Reads the top file or folder, without which nothing can be written. */
async function readTop({ signal }: Session, { client, what, flags }: Download) {
  const { cid, name } = await find(what, client, signal)
  if (flags.check === true && folderOf(cid)?.past !== undefined) {
    throw new CairnError('BAD_REQUEST', '--check cannot be used with an earlier state of a bucket', {
      hint: 'omit it: every block is verified anyway'
    })
  }
  const getTop = withRoot(cid, blocksOf(client, signal, what))
  const { dagSize, type } = await stat(cid, getTop)
  return { cid, name, getTop, dagSize, type }
}

/** Writes all that can be read, and then fails if anything could not. */
async function writeAll(session: Session, download: Download, top: Top, target: string): Promise<Written> {
  const { out, signal } = session
  const { client, what, flags, sleepers, waiting } = download
  const { cid, type, getTop } = top
  const getBelow = blocksOf(client, signal, what)
  // A file reports only its first error, but its other blocks may be on other machines.
  const getBlock: GetBlock = (of) =>
    (of.equals(cid) ? getTop : getBelow)(of).catch((error: unknown) => {
      sleepers.add(error)
      throw error
    })
  const metadata = metadataRestore(target, flags)
  const unreadable = unreadableParts(
    out,
    sleepers,
    `run the command again${flags.wait === false ? ', or add --wait' : ''}`
  )
  const showProgress = progressOf(session, top.dagSize)
  const existing = await existingTarget(
    target,
    type === 'symlink' || (type === 'file' && flags.force === true),
    out
  )
  const written = await writeTree(cid, getBlock, target, {
    ...metadata.options,
    ...existing,
    ...(waiting && { retry: (errors) => waiting.round(errors, errors.length) }),
    overwrite: flags.force === true,
    atOnce: true,
    done: client.done,
    onProgress(progress) {
      metadata.record(progress)
      showProgress(progress)
    },
    onUnreadable: unreadable.add
  }).catch((error: unknown) => {
    throw sleepingBlockOf(error) === undefined ? error : unreadable.ofSingleFile(target, error)
  })
  const isResumed = existing.targetAttributes !== undefined
  await metadata.finish(out).finally(() => unreadable.check({ target, files: written.files, isResumed }))
  return written
}

/**
 * Resolves the target path. As with `cp`, a file goes into an existing directory; a directory becomes the
 * target itself. A link to a folder is followed only if the user named it.
 * @throws CairnError NOT_FOUND if the parent folder does not exist
 */
export async function targetOf(output: string | undefined, name: string, type: string): Promise<string> {
  if (output === undefined) return resolve(name)
  const isInto = type !== 'directory' && (/\/$/.test(output) || (await isDirectoryAt(output)))
  const target = isInto ? resolve(output, name) : resolve(output)
  if (!isInto && (await isDirectoryAt(target)) && (await lstat(target)).isSymbolicLink())
    return realpath(target)
  const folder = dirname(target)
  if (await isDirectoryAt(folder)) return target
  throw new CairnError('NOT_FOUND', `there is no folder ${folder} to write to`, {
    hint: `create it first: mkdir -p ${quoted(folder)}`
  })
}

async function isDirectoryAt(path: string): Promise<boolean> {
  try {
    return (await statOf(path)).isDirectory()
  } catch {
    return false // any other error shows when the file is written
  }
}

function progressOf({ out }: Session, total: number): (progress: WriteProgress) => void {
  const speed = meter()
  let done = 0
  let resumed = 0
  return ({ bytes, kept }) => {
    done += bytes
    resumed += kept
    speed.add(done - resumed, performance.now())
    out.live.show(() => getLine({ done, total, resumed, perSecond: speed.perSecond() }))
  }
}
