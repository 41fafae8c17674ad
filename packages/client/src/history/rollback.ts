/** The rollback of a name to a state in its history. */
import { parseCid, type TrashEntry } from '@cairn/blocks'
import { CairnError, facetsOf, isUnreadable, lastEdit, operand, withoutFields } from '@cairn/core'
import type { FetchBlock } from '../download/fetch-blocks.ts'
import type { RefState, Refs } from '../names/ref-types.ts'
import type { Signalled } from '../nodes/types.ts'
import type { Trash } from '../upload/trash.ts'
import { digestsFor } from './digest-order.ts'
import { stateBeforeEdit } from './last-edit.ts'
import type { Rollback, RollbackOptions } from './types.ts'

export interface RollbackDependencies {
  refs: Pick<Refs, 'get' | 'set' | 'resolve'>
  trash: Pick<Trash, 'list' | 'restore'>
  /** Returns blocks as they are stored. */
  fetchBlock: FetchBlock
}

/** @throws CairnError NOT_FOUND */
export async function rollBack(
  { refs, trash, fetchBlock }: RollbackDependencies,
  name: string,
  { sequence, onProgress, signal }: RollbackOptions
): Promise<Rollback> {
  if (sequence !== undefined && !Number.isInteger(sequence))
    throw new TypeError('the option sequence of refs.rollback must be a whole number')
  const now = await refs.get(name, { signal })
  // The trash has the files of a deletion even when the state before it has been collected.
  const hasEdits = facetsOf(now.metadata).bucket?.dedup !== undefined
  const entries = sequence === undefined && hasEdits ? await trashOf(trash, now, { signal }) : []
  const entry = entries.find(({ id }) => id === lastEdit(now).step)
  if (entry !== undefined) {
    const onFiles = (files: number): void => onProgress?.(files, entry.objects)
    return { type: 'trash', entry, result: await trash.restore(entry, { onProgress: onFiles, signal }) }
  }
  const to =
    sequence === undefined ? stateBeforeEdit(now) : now.history.find((past) => past.sequence === sequence)
  if (to?.root === undefined) {
    throw new CairnError(
      'NOT_FOUND',
      `${name} has no earlier state${sequence ? ` at sequence ${sequence}` : ''}`,
      {
        hint:
          entries.length > 0
            ? 'cairn trash ls lists deletions that can be undone'
            : `cairn ref log ${operand(name)}`
      }
    )
  }
  // A name that has ended passes nothing on by itself, and a rollback is meant to bring it back as it was.
  const { replicas, lifetimeMs, keep } = now
  const hide = now.hiddenAs !== undefined
  const settings = (now.root === undefined || now.expired) && { replicas, lifetimeMs, keep, hide }
  const { lacksDigests, ...metadata } = await rollbackMetadata({ fetchBlock, signal }, now, to.root)
  const ref = await refs.set(name, to.root, { ...settings, ...metadata, ifSequence: now.sequence, signal })
  return { type: 'state', ref, restoredSequence: to.sequence, lacksDigests, trashEntries: entries.length }
}

async function trashOf(trash: Pick<Trash, 'list'>, ref: RefState, options: Signalled): Promise<TrashEntry[]> {
  try {
    return (await trash.list(options)).filter(({ name }) => name === (ref.hiddenAs ?? ref.name))
  } catch (error) {
    // A token for one name cannot list the trash.
    if (CairnError.is(error, 'FORBIDDEN')) return []
    throw error
  }
}

/**
 * The metadata of a rollback. A pin or a link can retain a state whose digest record has been collected. A
 * name that made that record its current one would be LOST for good, although all its files can be read.
 */
async function rollbackMetadata(
  { fetchBlock, signal }: Signalled & { fetchBlock: FetchBlock },
  now: RefState,
  root: NonNullable<RefState['root']>
): Promise<{ metadata?: Record<string, string>; lacksDigests: boolean }> {
  const isLive = now.root !== undefined && !now.expired
  // A name that was removed or has expired passes nothing on by itself.
  const update = { ...(!isLive && { metadata: now.metadata }), ...digestsFor(now, root) }
  const [current] = facetsOf(update.metadata).digests ?? []
  try {
    if (current !== undefined) await fetchBlock(parseCid(current), { signal })
    return { ...update, lacksDigests: false }
  } catch (error) {
    if (!isUnreadable(error)) throw error
  }
  // A live name goes on listing the record in its place, because its holders may only be offline.
  const withoutDigests = withoutFields(now.metadata, 'digests')
  return { ...(!isLive && { metadata: withoutDigests }), lacksDigests: true }
}
