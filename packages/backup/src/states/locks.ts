/**
 * Locked states. Among friends the other machines retain about one state a day for 14 days, whatever the
 * owner's keys request. States are matched by their roots, because a title can be corrected.
 */
import { parseStateTitle } from '@cairn/blocks/internal'
import type { Client } from '@cairn/client'
import { allBackups, type BackupState } from './states.ts'

export type LockedState = Awaited<ReturnType<Client['locks']['list']>>[number]

export async function ownLocks(client: Client, signal: AbortSignal): Promise<LockedState[]> {
  return (await client.locks.list({ signal })).filter(({ isOwn }) => isOwn)
}

export function isLocked({ root }: Pick<BackupState, 'root'>, locks: readonly LockedState[]): boolean {
  return locks.some((lock) => lock.root.equals(root))
}

/** The locked states that have lost their pins, by backup and oldest first. */
export async function removedLockedStates(
  client: Client,
  signal: AbortSignal
): Promise<Map<string, LockedState[]>> {
  const locks = await ownLocks(client, signal)
  const backups = locks.length === 0 ? undefined : await allBackups(client, signal)
  const removed = new Map<string, LockedState[]>()
  for (const lock of locks.sort((a, b) => (a.title < b.title ? -1 : 1))) {
    const name = parseStateTitle(lock.title)?.name
    if (name === undefined) continue
    const known = [...(backups?.get(name) ?? []), ...(removed.get(name) ?? [])]
    if (!known.some(({ root }) => root.equals(lock.root)))
      removed.set(name, [...(removed.get(name) ?? []), lock])
  }
  return removed
}

/** Pins a removed state again, under its title. */
export async function restoreLockedState(
  client: Client,
  lock: LockedState,
  signal: AbortSignal
): Promise<void> {
  const { root, title, hiddenAs = title, replicas } = lock
  await client.pins.add(root, { name: hiddenAs, hide: false, replicas, signal })
}
