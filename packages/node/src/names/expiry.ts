/**
 * The end of a name's lifetime. The listing decides, so that reads and updates agree with it and one wrong
 * clock hides nothing. The local clock only saves that listing while the name is young.
 */
import { LISTING_KEYS } from '@cairn/core'
import type { RefView } from '../api/refs.ts'
import type { Shell } from '../shell/shell.ts'

type ExpiryDeps = Pick<Shell, 'refs'>

interface Committed extends Pick<RefView, 'owner' | 'name' | 'lifetimeMs'> {
  readonly root?: unknown
  readonly receipts: readonly { timeMs: number }[]
}

export async function hasExpired({ refs }: ExpiryDeps, ref: Committed): Promise<boolean> {
  if (ref.root === undefined || ref.lifetimeMs === 0) return false
  if (ref.receipts.every(({ timeMs }) => Date.now() < timeMs + ref.lifetimeMs)) return false
  return !(await refs.list(ref.owner, { keys: [LISTING_KEYS.named(ref.name)] })).some(
    ({ name }) => name === ref.name
  )
}

/** Marks an expired name, for readers that report it. */
export async function withExpiry(shell: ExpiryDeps, ref: RefView | undefined): Promise<RefView | undefined> {
  return ref && (await hasExpired(shell, ref)) ? { ...ref, expired: true } : ref
}

/** Takes the root from an expired name, so that it looks like a removed one. */
export async function removedIfExpired(
  shell: ExpiryDeps,
  ref: RefView | undefined
): Promise<RefView | undefined> {
  if (ref === undefined || !(await hasExpired(shell, ref))) return ref
  const { root: _, ...removed } = ref
  return { ...removed, expired: true }
}
