/** `cairn get`: resumable, verified download of a file or directory. */

import { createContent, type MetadataOptions, type RestoreResult } from '@cairn/backup'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { duration, operand, plural, quoted, rate, safe, size } from '../output/format.ts'
import type { Output } from '../output/output.ts'
import { type ByteRange, parseRange } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { writeContent } from './cat.ts'

interface GetFlags extends MetadataOptions {
  output?: string
  range?: ByteRange
  force?: boolean
  check?: boolean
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

/** The options of a download, except for the target. */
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
  if (toStdout(flags)) return await printContent(session, what, flags)
  const onWritten = (result: RestoreResult) => printWritten(session.out, result)
  await createContent(session).get(what, { ...flags, target: flags.output }, { onWritten })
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
  const file = await createContent(session).open(what)
  await writeContent(session, file, flags.range)
  await file.warnOfState()
}

export function printWritten(out: Output, result: RestoreResult): void {
  const { path, files, directories, symlinks, bytes, kept, tookMs } = result
  out.result(result, () => {
    const parts = [size(bytes), plural(files, 'file')]
    if (directories > 0) parts.push(plural(directories, 'directory', 'directories'))
    if (symlinks > 0) parts.push(plural(symlinks, 'symlink'))
    return `${safe(path)}  ${parts.join(', ')}`
  })
  const fetched = bytes - kept
  const before = kept === 0 ? [] : [`${size(kept)} already present and correct`]
  const perSecond = (1_000 * fetched) / Math.max(1, tookMs)
  const speed = `${size(fetched)} verified in ${duration(tookMs)}, ${rate(perSecond)}`
  out.info(out.prose('dim', [...before, ...(fetched === 0 && kept > 0 ? [] : [speed])].join('; ')))
}
