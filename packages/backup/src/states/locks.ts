/**
 * Locked states. Among friends the other machines retain about one state a day for 14 days, whatever the
 * owner's keys request. States are matched by their roots, because a title can be corrected.
 */
import type { Client } from '@cairn/client'
import { CairnError, isUnreadable, operand, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { type LockedState, lockedStates, type StateOfLock } from './own-locks.ts'
import { allBackups } from './states.ts'

export function isLocked({ root }: Pick<LockedState, 'root'>, locks: readonly LockedState[]): boolean {
  return locks.some((lock) => lock.root.equals(root))
}

/** The locked states that have lost their pins, by backup and oldest first. */
export async function removedLockedStates(
  client: Client,
  signal: AbortSignal
): Promise<Map<string, StateOfLock[]>> {
  const locked = await lockedStates(client, signal)
  const backups = locked.size === 0 ? undefined : await allBackups(client, signal)
  const removed = new Map<string, StateOfLock[]>()
  for (const [name, states] of locked) {
    const pinned = backups?.get(name) ?? []
    const unpinned = states.filter((state) => !pinned.some(({ root }) => root.equals(state.root)))
    if (unpinned.length > 0) removed.set(name, unpinned.reverse())
  }
  return removed
}

export type StateHooks = Partial<Record<'onStart' | 'onRestored', (state: StateOfLock) => void>>

/** Brings back the removed states of a backup that are still locked. Returns their number. */
export async function restoreRemovedStates(
  { signal, ...context }: Context,
  name: string,
  { onStart, onRestored }: StateHooks = {}
): Promise<number> {
  const client = await context.client()
  const states = (await removedLockedStates(client, signal)).get(name) ?? []
  for (const state of states) {
    onStart?.(state)
    await restoreLockedState(client, state, signal)
    onRestored?.(state)
  }
  return states.length
}

/** Pins a removed state again, under its title. */
async function restoreLockedState(client: Client, state: StateOfLock, signal: AbortSignal): Promise<void> {
  const { root, name, hiddenAs = name, replicas } = state
  const pin = { name: hiddenAs, hide: false, replicas, signal }
  await client.pins.add(root, pin).catch((cause: unknown) => {
    if (!isUnreadable(cause)) throw cause
    throw new CairnError(cause.code, `${safe(state.name)} is still removed: ${cause.message}`, {
      cause,
      hint:
        'repeat this when more machines are online. To get its files while they take turns: ' +
        `cairn restore --wait --target PATH ${operand(state.name)}`
    })
  })
}
