/** `cairn backup`: subcommands, options, and the foreground loop of `--every`. */

import { existsSync } from 'node:fs'
import { setTimeout as wait } from 'node:timers/promises'
import {
  createBackups,
  DEFAULT_RETENTION,
  delayAfter,
  parseTimeZone,
  RETAINED_MAX,
  settingsText
} from '@cairn/backup'
import { CairnError, LIFETIME_MAX_MS } from '@cairn/core'
import type { Command } from 'commander'
import { BACKUP_COMMAND_HINTS } from '../output/command-hints.ts'
import { EXIT, SAVED } from '../output/failure.ts'
import { duration, plural, safe } from '../output/format.ts'
import { confirm } from '../session/confirm.ts'
import { collect, isWebhookUrl, parseCount, parseDuration, parseName } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { printBackups, printDifferences, printMatches, printStates, printVersions } from './backup-list.ts'
import { unlock } from './backup-locks.ts'
import { remove, rewriteStates } from './backup-removal.ts'
import { flagsOf, runBackup, runDry } from './backup-run.ts'
import { schedule, unschedule } from './backup-schedule.ts'
import { replicasOption } from './options.ts'
import { addRestore } from './restore.ts'
import { collectUnset } from './schedule-change.ts'

const EVERY_MIN_MS = 1_000
/** The interval between checks for a due backup, ms. A machine that slept catches up within this time. */
const POLL_MS = 60_000

export function addBackup(root: Command, program: Program): void {
  const backup = root
    .command('backup')
    .summary('back up a folder and keep its earlier states')
    .description(
      'Back up one or more folders: cairn backup ~/Photos --name photos. Restore it with cairn restore ' +
        'photos --target DIR, or as it was on a given day (UTC) with photos@2026-12-25.'
    )
    .helpCommand(false)
    .hook('preSubcommand', ({ args: [first = ''] }) => {
      // Without this, the default command takes the word for a path.
      const hint = BACKUP_COMMAND_HINTS.get(first)
      if (hint === undefined || existsSync(first)) return
      throw new CairnError('BAD_REQUEST', `there is no command or folder '${first}'`, { hint })
    })
  const once = backup
    .command('run', { isDefault: true })
    .argument('<PATH...>')
    .summary('back up a folder (the default command)')
    .description(
      'Back up folders or files. Several paths are stored as they lie below their common parent. ' +
        'Unchanged files are not read again. Retention and file selection are remembered ' +
        'for later backups of the name. Exit codes 0, 6 and 10 mean that the backup was saved.'
    )
    .option('-n, --dry-run', 'list what would be added, changed and removed, and save nothing')
    .option('--every <TIME>', 'stay in the foreground and repeat at this interval, e.g. 1d', parseEvery)
  backupFlags(once).action(act(program, run))
  backup.addHelpText('after', () => {
    const help = once.createHelp()
    help.prepareContext({ helpWidth: process.stdout.columns })
    const width = help.longestOptionTermLength(once, help)
    const lines = once.options.map((one) => help.formatItem(one.flags, width, one.description, help))
    return ['', 'Options of cairn backup PATH:', ...lines].join('\n')
  })
  const scheduled = backup
    .command('schedule')
    .argument('<PATH...>')
    .summary('have the node back up a folder regularly')
    .description(
      'Have the node back up a folder at an interval, or at a time of day. The schedule survives ' +
        'restarts, and a missed backup runs as soon as possible. A failed or overdue backup ' +
        'triggers an alert (see cairn config show). Repeat the command to change a schedule; the options ' +
        'that it omits stay.'
    )
    .option('--every <TIME>', 'interval between backups, e.g. 6h (default with --at: 1d)', parseEvery)
    .option('--at <HH:MM>', "time of day, in the backup's time zone or else this machine's", parseTimeOfDay)
    .option('--before <COMMAND>', 'shell command to run first; if it fails, so does the backup')
    .option('--after <COMMAND>', 'shell command to run afterwards, also after a failure')
    .option('--ping <URL>', 'URL to request after each success that left no file unread', parsePing)
    .option(
      '--unset <OPTION>',
      'drop an option of the earlier schedule, e.g. before (repeatable)',
      collectUnset
    )
  backupFlags(scheduled).action(act(program, schedule))
  backup
    .command('unschedule')
    .argument('<NAME>', '', parseName)
    .summary('stop a scheduled backup, keeping its states')
    .action(act(program, unschedule))
  backup.command('publish', { hidden: true }).argument('<NAME>').action(act(program, publishPending))
  backup.command('confirm', { hidden: true }).argument('<NAME>').action(act(program, confirmLatest))
  backup.command('sample', { hidden: true }).argument('<NAME>').action(act(program, sample))
  backup
    .command('ls')
    .argument('[NAME]', '', parseName)
    .summary('list all backups, or the states of one')
    .action(
      act(program, (session, name: string | undefined) =>
        name === undefined ? printBackups(session) : printStates(session, name)
      )
    )
  backup
    .command('versions')
    .argument('<NAME/PATH>')
    .summary('list the versions of one file')
    .action(act(program, printVersions))
  backup
    .command('find')
    .argument('<PATTERN>', 'a part of a path, or a pattern such as *.pdf; case is ignored')
    .argument('[NAME]', 'the backup to search (default: all)', parseName)
    .summary('find files by name in all states')
    .description('List each version of the matching files, with the newest state that has it.')
    .action(act(program, printMatches))
  backup
    .command('rewrite')
    .argument('<NAME>', '', parseName)
    .summary('remove files or folders from all states')
    .requiredOption(
      '--exclude <PATTERN>',
      'what to remove, as a .gitignore pattern (repeatable)',
      collectPattern
    )
    .option('-n, --dry-run', 'list the files that would be removed, and change nothing')
    .option('--yes', 'do not ask for confirmation')
    .action(act(program, rewriteStates))
  backup
    .command('diff')
    .argument('<NAME[@TIME]>')
    .argument('[NAME@TIME]', 'state to compare with (default: the latest)')
    .summary('list the files that differ between two states (default: the last two)')
    .action(act(program, printDifferences))
  addRestore(backup, program)
  backup
    .command('rm')
    .argument('<NAME>', '', parseName)
    .summary('remove a backup and all its states')
    .option('--permanent', 'do not put it in the trash')
    .action(act(program, remove))
  backup
    .command('unlock')
    .argument('<NODE>', "one of that person's machines")
    .summary("lift the locks on a friend's backups, so that their space can be freed")
    .description(
      'Among friends, about one state a day is locked for 14 days, so that a thief or ransomware cannot ' +
        'delete it. Only another person can lift those locks.'
    )
    .option('--yes', 'do not ask for confirmation')
    .action(act(program, unlock))
  backup
    .command('redate')
    .argument('<NAME>', '', parseName)
    .summary('correct dates from a wrong clock, and resume retention')
    .option('--yes', 'do not ask for confirmation')
    .action(act(program, redateStates))
}

function backupFlags(command: Command): Command {
  const count = (text: string) => parseCount(text, 'a number of states', { least: 1, most: RETAINED_MAX })
  return command
    .requiredOption('--name <NAME>', 'name of the backup (required)', parseName)
    .option(
      '--keep <N>',
      `keep the last N states (a new backup has ${settingsText({ retention: DEFAULT_RETENTION })})`,
      count
    )
    .option('--keep-last <N>', 'same as --keep', count)
    .option('--keep-daily <N>', 'keep the newest state of each of N days', count)
    .option('--keep-weekly <N>', 'keep the newest state of each of N weeks', count)
    .option('--keep-monthly <N>', 'keep the newest state of each of N months', count)
    .option('--keep-yearly <N>', 'keep the newest state of each of N years', count)
    .option(
      '--time-zone <ZONE>',
      'zone of those periods, e.g. Europe/Berlin or local (default: UTC)',
      parseTimeZone
    )
    .option(
      '--allow-shrink',
      'accept empty input, a much smaller folder or an absent disk, and let larger states expire'
    )
    .option('--stdin-from-command', 'run the arguments as a command, and save its output if it exits with 0')
    .option('--no-cache', 'also read files that look unchanged')
    .option('--encrypt', 'encrypt on this machine (default for a new backup after cairn key phrase)')
    .option('--no-encrypt', 'store unencrypted, even if the last backup was encrypted')
    .option('--hidden', 'include hidden files (default)')
    .option('--no-hidden', 'leave out hidden files')
    .option(
      '--exclude <PATTERN>',
      'exclude paths that match a .gitignore pattern (repeatable)',
      collectPattern
    )
    .option('--no-exclude', 'forget the remembered patterns, also those of a rewrite')
    .option('-x, --one-file-system', 'store the mount points of other file systems as empty folders')
    .option('--no-one-file-system', 'include other file systems (default)')
    .option('--exclude-caches', 'leave out the content of folders that have a CACHEDIR.TAG')
    .option('--no-exclude-caches', 'include such folders (default)')
    .option('--ignore-inode', 'take a file for unchanged by its size and modification time alone')
    .option('--no-ignore-inode', 'also compare its inode and change time (default)')
    .option('--preserve', 'store modes and modification times (default)')
    .option('--no-preserve', 'store file contents only')
    .option('--hard-links', 'record hard links (default for root)')
    .option('--no-hard-links', 'stop recording hard links')
    .option('--owners', 'record numeric owners (default for root)')
    .option('--no-owners', 'stop recording owners')
    .option('--xattrs', 'record extended attributes (default for root)')
    .option('--no-xattrs', 'stop recording extended attributes')
    .addOption(replicasOption())
}

/** @throws CairnError BAD_REQUEST */
export function parseEvery(text: string): number {
  const ms = parseDuration(text, 'a time between backups', LIFETIME_MAX_MS)
  if (ms >= EVERY_MIN_MS) return ms
  throw new CairnError('BAD_REQUEST', `--every ${text} is too often`, { hint: 'use 1s or more' })
}

/** The minutes since midnight of `3:00`, `15:30`, `3am` or `3:30 pm`. @throws CairnError BAD_REQUEST */
export function parseTimeOfDay(text: string): number {
  const [, hours, minutes = 0, half] = /^(\d\d?)(?:[:.]([0-5]\d)(?::00)?)? ?(?:([ap])m)?$/i.exec(text) ?? []
  const hour = Number(hours)
  if (half === undefined && hour < 24) return 60 * hour + Number(minutes)
  if (half !== undefined && hour >= 1 && hour <= 12)
    return 60 * ((hour % 12) + (/p/i.test(half) ? 12 : 0)) + Number(minutes)
  throw new CairnError('BAD_REQUEST', `'${text}' is not a time of day`, {
    hint: 'write it like 03:00 or 22:30'
  })
}

async function run(session: Session, paths: string[], command: Command): Promise<number> {
  const { out, signal } = session
  const { every, ...flags } = flagsOf(command)
  if (flags.dryRun === true) return runDry(session, paths, flags)
  if (every === undefined) return runBackup(session, paths, flags)
  for (let failures = 0; ;) {
    const started = now()
    failures = SAVED.includes(await runBackup(session.renewed(), paths, flags)) ? 0 : failures + 1
    const since = failures === 0 ? started : now()
    const nextMs = delayAfter(failures, every)
    out.info(`${failures === 0 ? 'next backup' : 'retrying'} in ${duration(leftOf(nextMs, since, now()))}`)
    for (let leftMs = 1; leftMs > 0;) {
      leftMs = leftOf(nextMs, since, now())
      await wait(Math.min(leftMs, POLL_MS), undefined, { signal })
    }
  }
}

function parsePing(text: string): string {
  if (isWebhookUrl(text)) return text
  throw new CairnError('BAD_REQUEST', 'the value of --ping is not a URL', {
    hint: 'write it like https://example.org/ping'
  })
}

/** For the scheduler. */
const publishPending = (session: Session, name: string) => createBackups(session).publish(name)

/** For the scheduler. It exits with 6 while the latest state is only on this machine. */
async function confirmLatest(session: Session, name: string): Promise<number> {
  return (await createBackups(session).isLatestSafe(name)) ? EXIT.ok : EXIT.underReplicated
}

/** For the scheduler. It exits with 6 if no file could be tested. */
async function sample(session: Session, name: string): Promise<number> {
  const files = await createBackups(session).testRestore(name)
  session.out.result({ files }, () => `${plural(files, 'file')} restored and checked`)
  return files > 0 ? EXIT.ok : EXIT.underReplicated
}

function redateStates(session: Session, name: string, command: Command): Promise<void> {
  return createBackups(session).redate(name, {
    confirm: async (cost) => (command.opts().yes === true ? undefined : await confirm(session, cost)),
    onRedated: (change) =>
      session.out.result(change, () => `${safe(change.previous)} is now ${safe(change.title)}`)
  })
}

/** Readings of the wall clock and the monotonic clock. */
interface Clocks {
  dayMs: number
  runMs: number
}

const now = (): Clocks => ({ dayMs: Date.now(), runMs: performance.now() })

/**
 * The remainder of an interval, by whichever clock has advanced further: the monotonic clock stops while the
 * machine sleeps, and the wall clock can be set back.
 */
export function leftOf(ms: number, { dayMs, runMs }: Clocks, at: Clocks): number {
  return Math.max(0, ms - Math.max(at.dayMs - dayMs, at.runMs - runMs))
}

/** An empty pattern, as from an unset variable, would replace the remembered ones. */
function collectPattern(pattern: string, earlier: string[] | undefined): string[] {
  if (pattern.trim() !== '') return collect(pattern, earlier)
  throw new CairnError('BAD_REQUEST', 'the value of --exclude is empty', {
    hint: 'give a pattern, or forget the remembered ones with --no-exclude'
  })
}
