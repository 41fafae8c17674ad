/** One walk of a run: the last versions of what it cannot read, and the description of its state. */
import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import type { Context } from '../api/context.ts'
import { type EarlierState, lastVersions } from '../files/last-versions.ts'
import { fileSystemUuids, systemMounts } from '../files/mount-tables.ts'
import { identifying } from '../files/mounts.ts'
import { commonParent, includesPath } from '../files/sources.ts'
import { recordedMounts } from '../migrations/undescribed.ts'
import { selectionOf } from '../policy/settings.ts'
import { blocksOf } from '../states/dag.ts'
import { type StateDescription, sourcePathsOf } from '../states/description.ts'
import type { BackupEntries } from '../upload/entries.ts'
import type { Plan } from './plan.ts'

export type RunWalk = Required<Pick<BackupEntries, 'lastVersions' | 'describe'>>

export async function startWalk(context: Context, plan: Plan): Promise<RunWalk> {
  const { sources, settings, options, predecessors } = plan
  const acceptsAbsence = options.allowShrink === true
  const oldMounts = await recordedMounts(plan.ref?.metadata, await context.secret())
  const states = predecessors.all.map(({ root, description }): EarlierState => {
    const paths = description === undefined ? (plan.record.sources ?? []) : sourcePathsOf(description)
    // If no path is as before, the folder itself has moved, as a snapshot does.
    const folder = paths.some((path) => includesPath(sources, path)) ? commonParent(paths) : sources.root
    return { root, folder, mounts: acceptsAbsence ? [] : (description?.mounts ?? oldMounts ?? []) }
  })
  const hasRecord = oldMounts !== undefined || predecessors.all.some((one) => one.description !== undefined)
  const { mounted, absent } = await systemMounts(sources, hasRecord)
  const identify = identifying(await fileSystemUuids(), settings.ignoreInode)
  const versions = lastVersions(
    { ...sources, mounted, absent: acceptsAbsence ? [] : absent, identify },
    { states, failure: acceptsAbsence ? undefined : predecessors.failure },
    blocksOf(await context.client(), context.signal)
  )
  const tops: StateDescription['sources'] = []
  for (const { onDisk, inTree } of sources.root === '-' ? [] : sources.paths) {
    const stats = await stat(onDisk, { bigint: true })
    tops.push({ path: inTree.join('/'), ...(stats.isDirectory() && identify(stats)) })
  }
  return {
    lastVersions: versions,
    describe(selection, isPartial) {
      const unread = [...new Set(selection.unread.map(({ path }) => selection.treePathOf(path)))]
      return {
        folder: resolve(sources.root),
        sources: tops,
        selection: selectionOf(settings),
        mounts: versions.mounts(),
        unread: { count: unread.length, paths: unread },
        omissions: selection.omissions(),
        hasLastVersions: versions.hasAll() && !isPartial,
        isPartial
      }
    }
  }
}
