/** Removal of a whole backup: its name, its states, its partial state and its schedule. */
import type { TrashEntry } from '@cairn/client'
import { CairnError, LOCK_MS, networkKind } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { removeRecord } from '../policy/schedules.ts'
import { foreignPartialText } from '../states/partial.ts'
import { rivalBackup, rivalError, rivalText } from '../states/rivals.ts'
import { PARTIAL, removeSideName, STAGING, sideNamesOf } from '../states/side-names.ts'
import { backupToRemove, isDecrypted, removeState } from '../states/states.ts'
import { plainStatesText } from './prune.ts'

export interface RemovalOptions {
  /** Bypasses the trash. */
  isPermanent: boolean
  onProgress(removed: number, total: number): void
  /** Called before the remarks on what is left. */
  onRemoved(states: number): void
}

/** States that may be another person's stay. Returns the entry in the trash, if there is one. */
export async function removeBackup(
  context: Context,
  name: string,
  { isPermanent, onProgress, onRemoved }: RemovalOptions
): Promise<TrashEntry | undefined> {
  const { reporter, signal } = context
  const client = await context.client()
  const { names, states: found, left } = await backupToRemove(context, name)
  const backup = { name, isEncrypted: [...names, ...found].some(isDecrypted) }
  const partials = await sideNamesOf(client, backup, PARTIAL, signal)
  const staged = await sideNamesOf(client, backup, STAGING, signal)
  if (found.length + partials.own.length + staged.own.length === 0) {
    throw new CairnError('NOT_FOUND', `there is no backup of ${name}`, {
      hint: 'list backups with cairn backup ls; remove other data with cairn rm NAME'
    })
  }
  const rival = await rivalBackup(context, name, found)
  if (rival !== undefined && names.length === 0)
    throw rivalError(rival, 'remove single states with cairn rm TITLE')
  const states = rival === undefined ? found.toReversed() : [] // an interruption leaves the newest
  const { network } = await client.node()
  const isAmongFriends = networkKind(network) === 'friends'
  // Without a state, the name is no backup's.
  const trashed = { names: [...(found.length > 0 ? names : []), ...partials.own], pins: states }
  const isTrashed = !isPermanent && trashed.names.length + states.length > 0
  // Among friends the locks retain the blocks for that long anyway.
  const terms = { signal, ...(isAmongFriends && { lifetimeMs: LOCK_MS }) }
  const entry = isTrashed ? await client.trash.remove(trashed, terms) : undefined
  if (await removeRecord(context.home, 'schedule', name))
    reporter.info('Its schedule is removed too, and does not return from the trash.')
  for (const kind of ['runs', 'pending'] as const) await removeRecord(context.home, kind, name)
  for (const ref of [...staged.own, ...(entry === undefined ? partials.own : [])])
    await removeSideName(client, ref, signal)
  if (partials.foreign.length > 0) reporter.warn(foreignPartialText(name))
  if (entry === undefined && found.length > 0) {
    // The states go last: as long as one is left, an interrupted removal can be repeated.
    if (names.length > 0) await client.refs.rm(name, { signal })
    for (const [done, state] of states.entries()) {
      onProgress(done, states.length)
      await removeState(client, state)
    }
  }
  onRemoved(states.length)
  if (partials.own.length > 0) reporter.info('Its partial state is removed too.')
  if (rival !== undefined)
    reporter.warn(`no states were removed: ${rivalText(rival)}.\n  To remove a state: cairn rm TITLE`)
  if (left > 0) reporter.info(plainStatesText(name, left))
  return entry
}
