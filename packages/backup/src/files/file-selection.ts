/** File selection for a put (hidden, excluded, unreadable and Cairn's own entries), and its report. */

import type { BigIntStats } from 'node:fs'
import { basename, join, relative } from 'node:path'
import type { TreeEntry } from '@cairn/blocks'
import type { LeftOut, WalkPathOptions } from '@cairn/blocks/fs'
import { pathBelow } from '@cairn/blocks/node'
import { counted, quoted, safe } from '@cairn/core'
import type { Reporter } from '../api/context.ts'
import type { RememberedOptions } from '../api/options.ts'
import type { Skipped } from '../api/results.ts'
import { type Boundary, boundaryTest, CACHE_TAG } from './boundaries.ts'
import { excludingPaths, IGNORE_FILE, ignoring, type RecordedRules } from './ignore-rules.ts'
import { type OwnKind, ownDirectories } from './own-directories.ts'
import { METADATA_FILE, type MetadataRecording } from './posix-metadata.ts'
import { losesXattrs } from './xattrs.ts'

export interface SelectionOptions
  extends Omit<RememberedOptions, 'retention' | 'timeZone'>,
    MetadataRecording {
  strict?: boolean
  /** Gitignore lines for the top of the tree. They need `root`. */
  purged?: string[]
}

export interface Unread {
  readonly path: string
  readonly why: string
}

export interface FileSelection {
  readonly how: WalkPathOptions
  /** Entries that vanished or could not be read, up to a limit. */
  readonly unread: readonly Unread[]
  /** The data directories that were left out, as paths on disk. */
  dataDirectories(): string[]
  /** The unreadable and the hidden entries so far, with paths relative to the root. */
  skipped(): Skipped
  /** The rules that the walk has applied so far, and the folders whose content it has left out. */
  omissions(): { rules: RecordedRules[]; folders: string[] }
  /** The path of an entry in the tree, joined by slashes. */
  treePathOf(onDisk: string): string
  /** Passes a walk through. `files` is then the number of its files and symlinks that could be read. */
  counting(walk: AsyncIterable<TreeEntry>): AsyncIterable<TreeEntry>
  files(): number
  /** The number of entries that were left out, other than by an ignore rule. */
  skippedCount(): number
  /** Reports skipped and unreadable entries, and dropped modes. Call it after the walk. */
  report(reporter: Reporter): void
}

/** The most entries listed by name. The rest are counted. */
const LEFT_OUT_NAMED_MAX = 5
const UNREAD_NAMED_MAX = 20
const OWN_NAMED_MAX = 20
/** The most unreadable entries recorded for `--json`, at about 200 bytes each. */
const UNREAD_MAX = 100_000

/**
 * @param home the data directory in use
 * @param root the top of the tree, on disk
 */
export function selectFiles(
  {
    hidden = false,
    exclude = [],
    purged = [],
    preserve = false,
    strict = false,
    ...options
  }: SelectionOptions,
  { home, root }: { home: string; root?: string }
): FileSelection {
  const recorded = { ...options.impliedMetadata, ...options }
  const leftOut: LeftOut[] = []
  const unread: Unread[] = []
  const unmatched = new Set<string>()
  const own: { path: string; why: OwnKind }[] = []
  const { kindOf, isKey } = ownDirectories(home)
  const rules: RecordedRules[] = []
  const namesOf = (onDisk: string): string[] => pathBelow(root ?? '', onDisk) ?? []
  const treePathOf = (onDisk: string): string => namesOf(onDisk).join('/')
  const rulesOf = ignoring(exclude, {
    unmatched,
    onRules: (onDisk, found) => rules.push({ folder: treePathOf(onDisk), ...found })
  })
  const isPurged = purged.length === 0 || root === undefined ? undefined : excludingPaths(purged, root)
  const boundaryAt = boundaryTest(recorded)
  const boundaries: { path: string; why: Boundary }[] = []
  let files = 0
  let modes = 0
  let specialBits = 0
  let hardLinks = 0
  let foreignOwners = 0
  let xattrs = 0
  const dropsXattrs = preserve && recorded.xattrs !== true && root !== undefined
  const uid = process.getuid?.()
  const onUnread = (path: string, { message }: Error): void => {
    if (unread.length < UNREAD_MAX)
      unread.push({ path, why: message.replace(`${path}: `, '').replace(`${path} `, '') })
  }
  return {
    how: {
      hidden,
      preserve,
      async ignores(path, onDisk) {
        const why = boundaryAt(path, onDisk)
        if (why !== undefined) {
          boundaries.push({ path: onDisk, why })
          return (name) => why !== 'a cache' || name !== CACHE_TAG
        }
        const isIgnored = await rulesOf(path, onDisk)
        if (isKey === undefined && isPurged === undefined) return isIgnored
        const folder = namesOf(onDisk)
        return (name, isDirectory) => {
          if (isIgnored(name, isDirectory) || isPurged?.([...folder, name], isDirectory)) return true
          if (isDirectory || isKey?.(join(onDisk, name)) !== true) return false
          own.push({ path: join(onDisk, name), why: 'keys' })
          return true
        }
      },
      async enters({ onDisk, names, stats }) {
        const why = await kindOf(onDisk, names, stats)
        if (why !== undefined) own.push({ path: onDisk, why })
        return why === undefined
      },
      onLeftOut(item) {
        if (basename(item.path) !== IGNORE_FILE) leftOut.push(item)
      },
      onRead(path, stats) {
        if (dropsXattrs && losesXattrs(join(root, ...path))) xattrs++
        if (hasModeOfItsOwn(stats)) modes++
        if ((stats.mode & 0o7000n) !== 0n) specialBits++
        if (stats.nlink > 1n) hardLinks++
        if (uid !== undefined && stats.uid !== BigInt(uid)) foreignOwners++
      },
      ...(strict ? {} : { onUnread })
    },
    unread,
    dataDirectories: () => own.filter(({ why }) => why === 'data directory').map(({ path }) => path),
    skipped() {
      const summary = (entries: readonly { path: string }[]) => ({
        count: entries.length,
        paths: entries.slice(0, LEFT_OUT_NAMED_MAX).map(({ path }) => relative(root ?? '', path))
      })
      return { unread: summary(unread), hidden: summary(leftOut.filter(({ why }) => why === 'hidden')) }
    },
    omissions: () => ({ rules, folders: [...boundaries, ...own].map(({ path }) => treePathOf(path)) }),
    treePathOf,
    async *counting(walk) {
      for await (const entry of walk) {
        const unreadBefore = unread.length
        if (isUserFile(entry)) files++
        yield entry // its content is read before the walk continues
        files -= unread.length - unreadBefore
      }
    },
    files: () => files,
    skippedCount: () => leftOut.length + own.length + unread.length,
    report(reporter) {
      reportExcluded(reporter, leftOut)
      if (own.length > 0) reporter.info(listText("left out Cairn's own keys and blocks:", own, OWN_NAMED_MAX))
      if (boundaries.length > 0)
        reporter.info(listText('left out the content of these folders:', boundaries, OWN_NAMED_MAX))
      reportUnmatched(reporter, [...unmatched])
      if (modes > 0 && !preserve) {
        reporter.info(
          `the modes of ${counted(modes, 'file')} (private or executable) are not kept; --preserve keeps them`
        )
      }
      if (preserve && specialBits > 0 && recorded.owners !== true) {
        reporter.info(
          `setuid, setgid and sticky bits are not stored: ${counted(specialBits, 'file')} will lose them`
        )
      }
      if (preserve && hardLinks > 0 && recorded.hardLinks !== true) {
        reporter.info(
          `hard links are not stored: ${counted(hardLinks, 'file')} will be restored as separate copies`
        )
      }
      if (preserve && foreignOwners > 0 && recorded.owners !== true) {
        reporter.info(
          `owners are not stored: ${counted(foreignOwners, 'file')} will belong to the restoring user`
        )
      }
      if (xattrs > 0)
        reporter.info(`extended attributes are not stored: ${counted(xattrs, 'file')} will lose them`)
      if (unread.length > 0) reporter.warn(unreadText(unread))
    }
  }
}

/** A file or symlink, other than the backup's own metadata file. */
export function isUserFile({ type, path }: Pick<TreeEntry, 'type' | 'path'>): boolean {
  return type !== 'directory' && (path.length !== 1 || path[0] !== METADATA_FILE)
}

/** True if losing the mode matters: the file is executable or private. */
function hasModeOfItsOwn({ mode }: BigIntStats): boolean {
  return process.platform !== 'win32' && ((mode & 0o111n) !== 0n || (mode & 0o077n) === 0n)
}

/** `*.tmp` may have nothing to exclude today, but a path that matches nothing is probably a mistake. */
function reportUnmatched(reporter: Reporter, patterns: readonly string[]): void {
  const text = (some: string[]) => {
    const more = some.length - LEFT_OUT_NAMED_MAX
    const named = some.slice(0, LEFT_OUT_NAMED_MAX).map(quoted).join(', ')
    return `nothing matches the exclusion ${named}${more > 0 ? ` and ${more} more` : ''}`
  }
  const { path, name } = Object.groupBy(patterns, (one) => (/(?<!^\*\*)[/\\]./.test(one) ? 'path' : 'name'))
  if (name) reporter.info(text(name))
  if (path) reporter.warn(`${text(path)}; write a path from the top of the folder, such as /cache`)
}

function reportExcluded(reporter: Reporter, leftOut: readonly LeftOut[]): void {
  if (leftOut.length === 0) return
  const hidden = leftOut.some(({ why }) => why === 'hidden')
  const advice = hidden ? '; --hidden includes hidden files' : ''
  const title = `left out ${counted(leftOut.length, 'entry', 'entries')}${advice}:`
  reporter.info(listText(title, leftOut, LEFT_OUT_NAMED_MAX))
}

function listText(
  title: string,
  entries: readonly { path: string; why: string }[],
  namedMax: number
): string {
  const named = entries.slice(0, namedMax).map(({ path, why }) => `  ${safe(path)} (${why})`)
  const more = entries.length - named.length
  return [title, ...named, ...(more > 0 ? [`  and ${more} more`] : [])].join('\n')
}

function unreadText(unread: readonly Unread[]): string {
  const named = unread.slice(0, UNREAD_NAMED_MAX).map(({ path, why }) => `  ${safe(path)}: ${safe(why)}`)
  const more = unread.length - named.length
  const what = `left out ${counted(unread.length, 'entry', 'entries')} that could not be read:`
  return [what, ...named, ...(more > 0 ? [`  and ${more} more`] : [])].join('\n')
}
