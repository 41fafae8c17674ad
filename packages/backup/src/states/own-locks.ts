/** The locks of the user's backups, and the states that they describe. */
import { parseStateTitle } from '@cairn/blocks'
import type { Client, Pin } from '@cairn/client'

export type LockedState = Awaited<ReturnType<Client['admin']['locks']['list']>>[number]

/** A locked state as its pin would describe it. It is read like any other, and needs no pin for that. */
export type StateOfLock = Pin & Pick<LockedState, 'hiddenAs' | 'endsMs'> & { name: string; atMs: number }

export async function ownLocks(client: Client, signal: AbortSignal): Promise<LockedState[]> {
  return (await client.admin.locks.list({ signal })).filter(({ isOwn }) => isOwn)
}

/** The user's locked states, by backup and newest first. */
export async function lockedStates(client: Client, signal: AbortSignal): Promise<Map<string, StateOfLock[]>> {
  const backups = new Map<string, StateOfLock[]>()
  // Of several locks on one state, the last ends last.
  const locks = (await ownLocks(client, signal)).reverse().sort((a, b) => b.title.localeCompare(a.title))
  for (const { title, isOwn: _, ...lock } of locks) {
    const parsed = parseStateTitle(title)
    if (parsed === undefined) continue
    const { name, atMs } = parsed
    const state = { ...lock, name: title, atMs, createdMs: atMs, upload: '', blocks: 0, lifetimeMs: 0 }
    const states = backups.get(name) ?? []
    if (!states.some(({ root }) => root.equals(lock.root))) backups.set(name, [...states, state])
  }
  return backups
}
