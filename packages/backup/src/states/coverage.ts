/**
 * The coverage of a state: the entries of a folder that its run would have stored, and that a run would still
 * store today. A comparison with the state must not report the others, and a restore must not delete them,
 * because no state may have a copy of them.
 */

import { join, resolve } from 'node:path'
import type { GetBlock } from '@cairn/blocks'
import { parseStateTitle } from '@cairn/blocks'
import type { Ignores, WalkPathOptions } from '@cairn/blocks/fs'
import { pathBelow } from '@cairn/blocks/node'
import type { Client, Ref } from '@cairn/client'
import { facetsOf } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { selectFiles } from '../files/file-selection.ts'
import { excludingPaths, ignoringAsRecorded, type RecordedRules } from '../files/ignore-rules.ts'
import { isListedIncomplete, recordedSources } from '../migrations/undescribed.ts'
import type { BackupSettings } from '../policy/settings.ts'
import type { Found } from './dag.ts'
import { readDescription, type StateDescription } from './description.ts'
import { descriptionIfReadable } from './descriptions.ts'
import { backupRef, readBackupRecord } from './record.ts'
import { type BackupState, findState, latestState, statesOf } from './states.ts'

type Path = readonly string[]
export type IgnoreRules = NonNullable<WalkPathOptions['ignores']>

export interface Coverage {
  /** Undefined for a state of an earlier Cairn version. */
  readonly description: StateDescription | undefined
  /** The settings of the backup today. */
  readonly settings: BackupSettings
  /** The root of the backup's latest state, or of this one if it was given by its CID. */
  readonly latestRoot: string
  /** Those of the latest state. An earlier restore may have reverted the `.cairnignore` files on the disk. */
  readonly latestRules: readonly RecordedRules[]
  /** The paths of the state within its tree. Undefined if they are not known. */
  readonly sources: readonly Path[] | undefined
  /** The path of the part that is compared or restored. */
  readonly part: Path
  readonly hasHidden: boolean
  /** The state lacks entries that it does not name. */
  readonly hasUnknownGaps: boolean
}

/** Undefined if `what` is not in a backup. */
export async function coverageOf(
  context: Context,
  what: string,
  { root, path: part }: Pick<Found, 'root' | 'path'>,
  getBlock: GetBlock
): Promise<Coverage | undefined> {
  const description = await readDescription(root, getBlock)
  const { ref, states = [] } = what.startsWith(`${root}`) ? {} : await backupOf(context, what)
  const record = await readBackupRecord(ref?.metadata, await context.secret())
  const { settings } = record
  const latest = latestState(states, Date.now())
  const ofLatest = ref && latest && (await descriptionIfReadable(context, ref.name, latest.root))
  const today = {
    settings,
    latestRoot: `${latest?.root ?? root}`,
    latestRules: movedRules(ofLatest, description)
  }
  if (description !== undefined) {
    const { selection, omissions, unread, isPartial } = description
    const sources = description.sources.map(({ path }) => namesOf(path))
    const hasHidden = selection.hidden === true && settings.hidden !== false
    const hasUnknownGaps = isPartial || (omissions === undefined && unread.count > unread.paths.length)
    return { ...today, description, sources, part, hasHidden, hasUnknownGaps }
  }
  if (ref === undefined || !facetsOf(ref.metadata).hasBackupReport || record.isUnreadable === true)
    return undefined
  const sources = await recordedSources(root, record, getBlock)
  const hasUnknownGaps = isListedIncomplete(root, ref.metadata)
  return { ...today, description, sources, part, hasHidden: false, hasUnknownGaps }
}

/** Relative to the top of the restored state, which may be another than that of the latest. */
function movedRules(
  latest: StateDescription | undefined,
  restored: StateDescription | undefined
): RecordedRules[] {
  if (latest?.omissions === undefined) return []
  // If one top is not below the other, the folder itself has moved, as a snapshot does.
  const { folder: top = latest.folder } = restored ?? {}
  const hasMoved = (pathBelow(top, latest.folder) ?? pathBelow(latest.folder, top)) === undefined
  return latest.omissions.rules.flatMap((rules) => {
    const folder = hasMoved ? rules.folder : pathBelow(top, join(latest.folder, rules.folder))?.join('/')
    return folder === undefined ? [] : [{ ...rules, folder }]
  })
}

async function backupOf(context: Context, what: string): Promise<{ ref?: Ref; states?: BackupState[] }> {
  const client = await context.client()
  const ref = await refOf(client, what, context.signal)
  return ref === undefined ? {} : { ref, states: await statesOf(client, ref.name, context.signal) }
}

async function refOf(client: Client, what: string, signal: AbortSignal): Promise<Ref | undefined> {
  const dated = parseStateTitle((await findState(what, client, signal))?.state.name)
  if (dated !== undefined) return await backupRef(client, dated.name, signal)
  const { ref } = await client.content.resolve(what, { signal })
  return ref && (await client.refs.get(ref.name, { owner: ref.owner, signal }))
}

const namesOf = (path: string): string[] => (path === '' ? [] : path.split('/'))

export const startsWith = (path: Path, start: Path): boolean => start.every((name, i) => path[i] === name)

/** The rules for one walk of a folder that stands for the part. They leave hidden entries to the caller. */
export function uncoveredEntries(coverage: Coverage, home: string): IgnoreRules {
  const { description, sources = [[]], part } = coverage
  const leftOutToday = ignoredToday(coverage, home)
  const leftOutThen = description && ignoredByState(description)
  return async (path, onDisk) => {
    const inTree = [...part, ...path]
    const source = sources.find((one) => startsWith(inTree, one))
    if (source === undefined) return (name) => !sources.some((one) => startsWith(one, [...inTree, name]))
    const today = await leftOutToday(inTree, { source, onDisk, isTop: path.length === 0 })
    const then = leftOutThen?.(inTree)
    return (name, isDirectory) => then?.(name, isDirectory) === true || today(name, isDirectory)
  }
}

/** By the backup's settings, its latest state, and the `.cairnignore` files that are on the disk now. */
function ignoredToday({ settings, description, latestRules }: Coverage, home: string) {
  const rules = selectFiles(settings, { home }).how.ignores as IgnoreRules
  const rulesOfLatest = ignoringAsRecorded(latestRules)
  const isPurged = excludingPaths(settings.purged ?? [], description?.folder ?? '')
  return async (inTree: Path, at: { source: Path; onDisk: string; isTop: boolean }): Promise<Ignores> => {
    const below = inTree.slice(at.source.length)
    // The rules of the folders above the part apply too.
    for (let depth = 0; at.isTop && depth < below.length; depth++)
      await rules(below.slice(0, depth), resolve(at.onDisk, ...below.slice(depth).map(() => '..')))
    const isIgnored = await rules(below, at.onDisk)
    const wasIgnored = rulesOfLatest(inTree)
    return (name, isDirectory) =>
      isIgnored(name, isDirectory) ||
      wasIgnored(name, isDirectory) ||
      isPurged([...inTree, name], isDirectory)
  }
}

/** By the state's own description: what its run has ignored, not entered, or failed to read. */
function ignoredByState({
  folder,
  selection,
  omissions,
  unread
}: StateDescription): (inTree: Path) => Ignores {
  const rulesOf = ignoringAsRecorded(omissions?.rules ?? [])
  const isPurged = excludingPaths(selection.purged ?? [], folder)
  const gaps = new Set([...unread.paths, ...(omissions?.folders ?? [])])
  return (inTree) => {
    const isInGap = gaps.has('') || inTree.some((_, i) => gaps.has(inTree.slice(0, i + 1).join('/')))
    if (isInGap) return () => true
    const isIgnored = rulesOf(inTree)
    return (name, isDirectory) => {
      const path = [...inTree, name]
      return gaps.has(path.join('/')) || isIgnored(name, isDirectory) || isPurged(path, isDirectory)
    }
  }
}
