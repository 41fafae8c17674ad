/**
 * The walk of a backup, in which an entry that cannot be read, or whose disk is absent, is replaced by its
 * last stored version. A new state thus lacks only what was deleted or excluded, and retention may remove
 * the earlier ones. If a last version cannot be fetched, `hasAll` is false, and no state may be removed.
 */
import { join } from 'node:path'
import type { GetBlock, TreeEntry } from '@cairn/blocks'
import type { Ignores, WalkPathOptions } from '@cairn/blocks/fs'
import { pathBelow } from '@cairn/blocks/node'
import { CairnError, grouped, safe } from '@cairn/core'
import type { Reporter } from '../api/context.ts'
import { earlierTree, type Reuse, type Versions } from './earlier-tree.ts'
import type { SystemMounts } from './mount-tables.ts'
import { type Identify, type ListedDirectory, type Mount, trackMounts } from './mounts.ts'
import { type InheritedEntry, METADATA_FILE } from './posix-metadata.ts'
import { type Sources, walkSources } from './sources.ts'

type Path = readonly string[]
type AffectedDirectory = ListedDirectory & { absent: string | undefined }

const NOT_MOUNTED = 'its disk is not mounted; if it is gone for good, run the backup once with --allow-shrink'
/** The most that is read of an earlier metadata file: just below the longest string of V8. */
const METADATA_BYTES_MAX = 500 * 1024 * 1024

export interface EarlierState {
  root: Versions[number]
  /** The folder on disk that its root stands for. It moves when a path is added to the backup. */
  folder: string
  /** Its mount points, relative to that folder. */
  mounts: readonly Mount[]
}

export interface EarlierStates {
  /** The states that may have the last version of an entry, newest first. */
  states: readonly EarlierState[]
  /** Set if one of them could not be read, so that it may have a disk that nobody expects. */
  failure: CairnError | undefined
}

export interface LastVersions {
  /** Like `walkSources`. The content of each entry must be read before the next entry is requested. */
  walk(options: WalkPathOptions, reuse?: Reuse): AsyncGenerator<InheritedEntry, void>
  /** The text of the newest earlier metadata file. */
  metadata(): Promise<string | undefined>
  /** Call these after the walk. */
  mounts(): Mount[]
  hasAll(): boolean
  report(reporter: Reporter): void
}

export function lastVersions(
  sources: Sources & SystemMounts & { identify: Identify },
  { states, failure: unreadState }: EarlierStates,
  getBlock: GetBlock
): LastVersions {
  const { root } = sources
  let failure: CairnError | undefined
  const earlier = earlierTree(getBlock, (error) => {
    failure ??= error
  })
  const recorded = states.flatMap(({ folder, mounts }) =>
    mounts.map((mount) => ({ ...mount, path: pathBelow(root, join(folder, mount.path))?.join('/') ?? '' }))
  )
  const expected = [
    ...recorded.filter(({ path }) => path !== ''),
    ...sources.absent.map((path) => ({ path }))
  ]
  const tracker = trackMounts(expected, sources.mounted, sources.identify)
  const pathIn = ({ folder }: EarlierState, path: Path) => pathBelow(folder, join(root, ...path))
  const versionsAt = async (path: Path): Promise<Versions> => {
    const versions: Versions[number][] = []
    for (const state of states) {
      const earlierPath = pathIn(state, path)
      const [cid] = earlierPath === undefined ? [] : await earlier.versionsAt(state.root, earlierPath)
      if (cid !== undefined && !versions.some((one) => one.equals(cid))) versions.push(cid)
    }
    return versions
  }
  /** The unreadable entries and absent disks of which the state has a last version. */
  let replaced = 0

  async function* walk(options: WalkPathOptions, reuse?: Reuse): AsyncGenerator<InheritedEntry, void> {
    replaced = 0
    const unread: Path[] = []
    const absentDisks = new Set<string>()
    /** The listed directories at, in or above a disk's mount point, by path, until they are yielded. */
    const affected = new Map<string, AffectedDirectory>()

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
        yield {
          ...entry,
          earlierPath: (pathIn(states[0] as EarlierState, entry.path) ?? entry.path).join('/')
        }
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
    async function* withAbsentDisks(entry: TreeEntry, directory: AffectedDirectory) {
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
        const path = directory.path.join('/')
        if (absent !== undefined || tracker.recordedBelow(path).length > 0)
          affected.set(path, { ...directory, absent })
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
      const directory = entry.type === 'directory' ? affected.get(entry.path.join('/')) : undefined
      if (directory === undefined) yield entry
      else {
        affected.delete(entry.path.join('/'))
        yield* withAbsentDisks(entry, directory)
      }
    }
    yield* replaceUnread()
  }

  return {
    walk,
    async metadata() {
      for (const state of states) {
        const [cid] = await earlier.versionsAt(state.root, [METADATA_FILE])
        if (cid !== undefined) return await earlier.textOf(cid, METADATA_BYTES_MAX)
      }
      return undefined
    },
    mounts: tracker.mounts,
    hasAll: () => (failure ?? unreadState) === undefined,
    report(reporter) {
      if (replaced > 0)
        reporter.info(`The state has the last stored version of ${grouped(replaced)} of them.`)
      if (failure === undefined && unreadState !== undefined) {
        reporter.warn(
          'could not read the previous state, so an absent disk may go unnoticed: ' +
            `${safe(unreadState.message)}\n` +
            '  No old states are removed until it can be read. If it is lost, run once with --allow-shrink.'
        )
      }
      if (failure === undefined) return
      reporter.warn(
        `could not fetch the last stored version of every unreadable entry: ${safe(failure.message)}\n` +
          '  No old states are removed until those entries or their versions can be read, or are excluded.'
      )
    }
  }
}
