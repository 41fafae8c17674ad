/**
 * The walk of a backup, in which an entry that cannot be read, or whose disk is absent, is replaced by its
 * last stored version. A new state thus lacks only what was deleted or excluded, and retention may remove
 * the earlier ones. If a last version cannot be fetched, `hasAll` is false, and no state may be removed.
 */
import { join } from 'node:path'
import type { GetBlock, TreeEntry } from '@cairn/blocks'
import type { Ignores, WalkPathOptions } from '@cairn/blocks/fs'
import { CairnError, grouped } from '@cairn/core'
import { safe } from '@cairn/core/internal'
import type { Reporter } from '../api/context.ts'
import { earlierTree, type Reuse, type Versions } from './earlier-tree.ts'
import type { SystemMounts } from './mount-tables.ts'
import { type ListedDirectory, trackMounts } from './mounts.ts'
import { type InheritedEntry, METADATA_FILE } from './posix-metadata.ts'
import { pathBelow, type Sources, walkSources } from './sources.ts'

type Path = readonly string[]

const NOT_MOUNTED = 'its disk is not mounted; if it is gone for good, run the backup once with --allow-shrink'
/** The most that is read of an earlier metadata file: just below the longest string of V8. */
const METADATA_BYTES_MAX = 500 * 1024 * 1024

export interface EarlierStates {
  /** The states that may have the last version of an entry, newest first. */
  roots(): Promise<Versions>
  /** The folder on disk that their roots stand for. It moves when a path is added to the backup. */
  folder: string
  /** The recorded mount points, relative to that folder. */
  mounts: readonly string[]
}

export interface LastVersions {
  /** Like `walkSources`. The content of each entry must be read before the next entry is requested. */
  walk(options: WalkPathOptions, reuse?: Reuse): AsyncGenerator<InheritedEntry, void>
  /** The text of the newest earlier metadata file. */
  metadata(): Promise<string | undefined>
  /** Call these after the walk. */
  mounts(): string[]
  hasAll(): boolean
  report(reporter: Reporter): void
}

export function lastVersions(
  sources: Sources & SystemMounts,
  states: EarlierStates,
  getBlock: GetBlock
): LastVersions {
  const { root } = sources
  let failure: CairnError | undefined
  const onFailure = (error: CairnError): void => {
    failure ??= error
  }
  const earlier = earlierTree(states.roots, getBlock, onFailure)
  const recorded = states.mounts.map((mount) => pathBelow(root, join(states.folder, mount))?.join('/') ?? '')
  const expected = new Set([...recorded.filter((mount) => mount !== ''), ...sources.absent])
  const tracker = trackMounts([...expected], sources.mounted)
  const earlierPathOf = (path: Path) => pathBelow(states.folder, join(root, ...path))
  const versionsAt = async (path: Path): Promise<Versions> => {
    const earlierPath = earlierPathOf(path)
    return earlierPath === undefined ? [] : await earlier.versionsAt(earlierPath)
  }
  /** The unreadable entries and absent disks of which the state has a last version. */
  let replaced = 0

  async function* walk(options: WalkPathOptions, reuse?: Reuse): AsyncGenerator<InheritedEntry, void> {
    replaced = 0
    const unread: Path[] = []
    const absentDisks = new Set<string>()
    let listed: (ListedDirectory & { absent: string | undefined }) | undefined

    /** @param mount the absent disk that had the path. It is reported unless it had no file to miss. */
    async function* inherit(
      path: Path,
      mount?: string,
      ignores?: Ignores
    ): AsyncGenerator<InheritedEntry, boolean> {
      let [hasEntries, hasFiles] = [false, false]
      for await (const entry of earlier.entriesOf(await versionsAt(path), path, reuse)) {
        if (!hasEntries && ignores?.(path.at(-1) as string, entry.type === 'directory')) return false
        hasEntries = true
        hasFiles ||= entry.type !== 'directory'
        yield { ...entry, earlierPath: earlierPathOf(entry.path)?.join('/') }
      }
      if (mount !== undefined && (hasFiles || failure !== undefined)) reportAbsent(mount, hasFiles)
      return hasEntries
    }

    function reportAbsent(mount: string, isReplaced: boolean): void {
      if (absentDisks.has(mount)) return
      absentDisks.add(mount)
      tracker.retain(mount)
      if (isReplaced) replaced++
      options.onUnread?.(join(root, mount), new CairnError('NOT_FOUND', NOT_MOUNTED))
    }

    async function* replaceUnread(): AsyncGenerator<InheritedEntry, void> {
      for (const path of unread.splice(0)) {
        tracker.retain(path.join('/'))
        if (yield* inherit(path)) replaced++
      }
    }

    /** Yields a directory, and whatever it lacks because a disk is absent. */
    async function* withAbsentDisks(entry: TreeEntry, directory: NonNullable<typeof listed>) {
      const { path, names, ignores, absent } = directory
      // An empty mount point has neither the mode nor the owner of the disk's root.
      if (absent !== undefined && names.length === 0 && (yield* inherit(path, absent))) return
      yield entry
      const present = new Set(names)
      const isMissing = (name: string): boolean =>
        !present.has(name) && (options.hidden === true || !name.startsWith('.'))
      if (absent !== undefined) {
        for (const name of (await earlier.childrenOf(await versionsAt(path))).keys())
          if (isMissing(name)) yield* inherit([...path, name], absent, ignores)
        if (failure !== undefined) reportAbsent(absent, false)
        return
      }
      const outer: string[] = []
      for (const mount of tracker.recordedBelow(path.join('/'))) {
        const below = mount.split('/')
        const name = below[path.length] as string
        if (!isMissing(name) || ignores?.(name, true) || outer.some((one) => mount.startsWith(one))) continue
        outer.push(`${mount}/`)
        yield* inherit(below, mount)
      }
    }

    const entries = walkSources(sources, {
      ...options,
      async enters(directory) {
        if ((await options.enters?.(directory)) === false) return false
        const absent = tracker.enter(directory)
        const isAffected = absent !== undefined || tracker.recordedBelow(directory.path.join('/')).length > 0
        listed = isAffected ? { ...directory, absent } : undefined
        return true
      },
      onUnread(path, cause) {
        options.onUnread?.(path, cause)
        unread.push(pathBelow(root, path) as Path)
      }
    })
    for await (const entry of entries) {
      // The importer has not left their directory yet, because it has not seen this entry.
      if (unread.length > 0) yield* replaceUnread()
      if (entry.type === 'directory' && listed !== undefined) yield* withAbsentDisks(entry, listed)
      else yield entry
    }
    yield* replaceUnread()
  }

  return {
    walk,
    async metadata() {
      const [cid] = await earlier.versionsAt([METADATA_FILE])
      return cid && (await earlier.textOf(cid, METADATA_BYTES_MAX))
    },
    mounts: tracker.mounts,
    hasAll: () => failure === undefined,
    report(reporter) {
      if (replaced > 0)
        reporter.info(`The state has the last stored version of ${grouped(replaced)} of them.`)
      if (failure === undefined) return
      reporter.warn(
        `could not fetch the last stored version of every unreadable entry: ${safe(failure.message)}\n` +
          '  No old states are removed until those entries or their versions can be read, or are excluded.'
      )
    }
  }
}
