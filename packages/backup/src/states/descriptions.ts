/** The descriptions of a backup's states, from this machine's cache or from the nodes. */
import { CairnError, isUnreadable } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { descriptionCache } from '../caches/description-cache.ts'
import { commonParent } from '../files/sources.ts'
import { recordedSources } from '../migrations/undescribed.ts'
import { blocksOf } from './dag.ts'
import {
  decodeDescription,
  encodeDescription,
  readDescription,
  type StateDescription,
  sourcePathsOf
} from './description.ts'
import { lastRunOf, recordOf } from './record.ts'
import type { BackupState } from './states.ts'

type Root = BackupState['root']

/** Undefined if the state has none. @throws CairnError if its top folder cannot be read */
export async function descriptionOf(
  context: Context,
  name: string,
  root: Root
): Promise<StateDescription | undefined> {
  const cached = decodeDescription(await descriptionCache(context.home, name, root).read())
  return cached ?? (await readDescription(root, blocksOf(await context.client(), context.signal, `${root}`)))
}

/** For a listing, which must work while states are unreadable, and decides nothing by the result. */
export function descriptionIfReadable(
  context: Context,
  name: string,
  root: Root
): Promise<StateDescription | undefined> {
  return descriptionOf(context, name, root).catch((error: unknown) => {
    if (!isUnreadable(error) && !CairnError.is(error, 'WRONG_SECRET')) throw error
    return undefined
  })
}

/** Absolute paths, which may be those of another system. */
export interface Origin {
  /** The path for which the top of the state stands. */
  folder: string
  paths: string[]
  /** They are those of the backup's last run. */
  isGuess?: true
}

/** Where a state was made from. For one without a description, the paths of its backup are the best guess. */
export async function originOf(
  context: Context,
  name: string,
  { root }: Pick<BackupState, 'root'>
): Promise<Origin | undefined> {
  const description = await descriptionIfReadable(context, name, root)
  if (description !== undefined) return { folder: description.folder, paths: sourcePathsOf(description) }
  const { sources: paths } = await recordOf(context, name)
  return paths && { folder: commonParent(paths), paths, isGuess: true }
}

/** Like `originOf`, but undefined where the backup's paths may have been others when the state was made. */
export async function knownOriginOf(
  context: Context,
  name: string,
  { root }: Pick<BackupState, 'root'>
): Promise<Origin | undefined> {
  const origin = await originOf(context, name, { root })
  if (origin?.isGuess !== true) return origin
  const { ref, ...record } = await recordOf(context, name)
  if (ref !== undefined && lastRunOf(ref)?.root === `${root}`) return origin
  const client = await context.client()
  try {
    const inTree = await recordedSources(root, record, blocksOf(client, context.signal, `${root}`))
    return inTree && origin
  } catch (error) {
    if (!isUnreadable(error)) throw error
    return undefined
  }
}

export async function cacheDescription(
  { home }: Context,
  { name, root }: { name: string; root: Root },
  description: StateDescription
): Promise<void> {
  const cache = descriptionCache(home, name, root)
  if ((await cache.read()).length === 0) await cache.write([encodeDescription(description)])
}
