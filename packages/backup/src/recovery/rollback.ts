/** The rollback of a name to a state in its history. */
import { parseCid } from '@cairn/blocks'
import type { Client, RefState, TrashEntry } from '@cairn/client'
import { CairnError, facetsOf, isUnreadable, lastEdit, operand, withoutFields } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { stateBeforeEdit } from '../inspect/diff.ts'
import { digestsFor } from './digest-order.ts'

export type Rollback =
  /** Nothing was changed. Restoring this entry undoes the last edit. */
  | { type: 'in-trash'; entry: TrashEntry }
  | {
      type: 'done'
      ref: Awaited<ReturnType<Client['refs']['set']>>
      restoredSequence: number
      lacksDigests: boolean
    }

/** @param sequence by default, that of the state before the last edit. @throws CairnError NOT_FOUND */
export async function rollBack(
  context: Context,
  name: string,
  sequence: number | undefined
): Promise<Rollback> {
  const { signal, reporter } = context
  const client = await context.client()
  const { refs } = client
  const now = await refs.get(name, { signal })
  // The trash has the files of a deletion even when the state before it has been collected.
  const hasEdits = facetsOf(now.metadata).bucket?.dedup !== undefined
  const entries = sequence === undefined && hasEdits ? await trashOf(client, now, signal) : []
  const entry = entries.find(({ id }) => id === lastEdit(now).step)
  if (entry !== undefined) return { type: 'in-trash', entry }
  if (entries.length > 0)
    reporter.warn(`earlier deletions are not undone by this; list them: cairn trash ls ${operand(name)}`)
  const to =
    sequence === undefined ? stateBeforeEdit(now) : now.history.find((past) => past.sequence === sequence)
  if (to?.root === undefined) {
    throw new CairnError(
      'NOT_FOUND',
      `${name} has no earlier state${sequence ? ` at sequence ${sequence}` : ''}`,
      {
        hint: `cairn ref log ${operand(name)}`
      }
    )
  }
  // A name that has ended passes nothing on by itself, and a rollback is meant to bring it back as it was.
  const { replicas, lifetimeMs, keep } = now
  const hide = now.hiddenAs !== undefined
  const settings = (now.root === undefined || now.expired) && { replicas, lifetimeMs, keep, hide }
  const { lacksDigests, ...metadata } = await rollbackMetadata({ client, signal }, now, to.root)
  const ref = await refs.set(name, to.root, { ...settings, ...metadata, ifSequence: now.sequence, signal })
  return { type: 'done', ref, restoredSequence: to.sequence, lacksDigests }
}

async function trashOf(client: Client, ref: RefState, signal: AbortSignal): Promise<TrashEntry[]> {
  try {
    return (await client.trash.list({ signal })).filter(({ name }) => name === (ref.hiddenAs ?? ref.name))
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
  { client, signal }: { client: Pick<Client, 'getBlock'>; signal: AbortSignal },
  now: RefState,
  root: NonNullable<RefState['root']>
): Promise<{ metadata?: Record<string, string>; lacksDigests: boolean }> {
  const isLive = now.root !== undefined && !now.expired
  // A name that was removed or has expired passes nothing on by itself.
  const update = { ...(!isLive && { metadata: now.metadata }), ...digestsFor(now, root) }
  const [current] = facetsOf(update.metadata).digests ?? []
  try {
    if (current !== undefined) await client.getBlock(parseCid(current), { signal })
    return { ...update, lacksDigests: false }
  } catch (error) {
    if (!isUnreadable(error)) throw error
  }
  // A live name goes on listing the record in its place, because its holders may only be offline.
  const withoutDigests = withoutFields(now.metadata, 'digests')
  return { ...(!isLive && { metadata: withoutDigests }), lacksDigests: true }
}
