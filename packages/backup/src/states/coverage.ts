/**
 * The coverage of a backup: the entries of a folder that a run would store. A comparison with a state must
 * not report the others, and a restore must not delete them. The record has only the paths and settings of
 * the last run, so they stand for those of earlier states too.
 */

import { resolve } from 'node:path'
import type { WalkPathOptions } from '@cairn/blocks/fs'
import { parseStateTitle } from '@cairn/blocks/internal'
import type { Client, Ref } from '@cairn/client'
import { BACKUP_REPORT } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { selectFiles } from '../files/file-selection.ts'
import { commonParent, pathBelow } from '../files/sources.ts'
import type { BackupSettings } from '../policy/settings.ts'
import type { Found } from './dag.ts'
import { backupRef, isIncomplete, readBackupRecord } from './record.ts'
import { findState } from './states.ts'

type Path = readonly string[]
type IgnoreRules = NonNullable<WalkPathOptions['ignores']>

export interface Coverage {
  readonly settings: BackupSettings
  /** The paths of the backup within its tree. Undefined if they are not recorded. */
  readonly sources: readonly Path[] | undefined
  /** The path of the part that is compared or restored. */
  readonly part: Path
  readonly isIncomplete: boolean
}

/** Undefined if `what` is not in a backup, or if the backup's record cannot be read. */
export async function coverageOf(
  context: Context,
  what: string,
  { root, path: part }: Pick<Found, 'root' | 'path'>
): Promise<Coverage | undefined> {
  if (what.startsWith(`${root}`)) return undefined
  const ref = await refOf(await context.client(), what, context.signal)
  if (ref === undefined || !(BACKUP_REPORT in ref.metadata)) return undefined
  const { settings, sources, isUnreadable } = await readBackupRecord(ref.metadata, await context.secret())
  if (isUnreadable === true) return undefined
  const inTree = sources?.flatMap((path) => [pathBelow(commonParent(sources), resolve(path)) ?? []])
  return { settings, sources: inTree, part, isIncomplete: isIncomplete(root, ref.metadata) }
}

async function refOf(client: Client, what: string, signal: AbortSignal): Promise<Ref | undefined> {
  const dated = parseStateTitle((await findState(what, client, signal))?.state.name)
  if (dated !== undefined) return await backupRef(client, dated.name, signal)
  const { ref } = await client.meant(what, { signal })
  return ref && (await client.refs.get(ref.name, { owner: ref.owner, signal }))
}

export const startsWith = (path: Path, start: Path): boolean => start.every((name, i) => path[i] === name)

/** The rules for one walk of a folder that stands for the part. They leave hidden entries to the caller. */
export function uncoveredEntries({ settings, sources = [[]], part }: Coverage, home: string): IgnoreRules {
  const rules = selectFiles(settings, { home }).how.ignores as IgnoreRules
  return async (path, onDisk) => {
    const inTree = [...part, ...path]
    const source = sources.find((one) => startsWith(inTree, one))
    if (source === undefined) return (name) => !sources.some((one) => startsWith(one, [...inTree, name]))
    const below = inTree.slice(source.length)
    // The rules of the folders above the part apply too.
    for (let depth = 0; path.length === 0 && depth < below.length; depth++)
      await rules(below.slice(0, depth), resolve(onDisk, ...below.slice(depth).map(() => '..')))
    return await rules(below, onDisk)
  }
}
