/** The owner's rules: when a backup gets its next lock, and which states may get it. */
import type { PeerId } from '../base/block.ts'
import { equalBytes } from '../base/bytes.ts'
import { CLAIM_GROUP_NAME_PREFIX } from '../refs/rules/system-names.ts'
import { unconfirmedAgeMs } from './clocks.ts'
import type { LockedState } from './statements.ts'
import { isUnlocked, type LockChain, type LockTable, newestLock } from './table.ts'

/** The least time between two locks, ms. It is below a day, so that an early daily run gets one. */
export const LOCK_INTERVAL_MS = 20 * 3_600_000
/** The newest states that are tried, in case the first have not left this machine yet. */
const CANDIDATES_MAX = 3

/** A state is locked by the key that claims its blocks, because holders may not know that key's siblings. */
export type OwnState = LockedState & { readonly owner: PeerId }

export interface OwnBackup {
  /** Newest first. */
  readonly states: readonly OwnState[]
  /** One for each of the person's keys that has locked a state of it. */
  readonly chains: readonly LockChain[]
  /** All keys of the person. */
  readonly keys: readonly PeerId[]
}

/** The chains whose newest lock is in force, and so ends only if it gets a successor. The latest is first. */
export function openChains(chains: readonly LockChain[]): LockChain[] {
  const lockOf = (chain: LockChain) => newestLock(chain).lock
  return chains
    .filter((chain) => lockOf(chain).state !== undefined && !isUnlocked(chain, lockOf(chain)))
    .sort((a, b) => lockOf(b).serial - lockOf(a).serial)
}

/** Empty if no lock is due. The first of them that would survive the loss of this machine is locked. */
export function lockCandidates(table: LockTable, { states, chains, keys }: OwnBackup): OwnState[] {
  const [chain] = openChains(chains)
  if (chain === undefined) return states.slice(0, CANDIDATES_MAX)
  const { lock, learned } = newestLock(chain)
  // A holder would take a machine that no lock names for a second person.
  const lacksSibling = keys.some((id) => id !== lock.owner && !lock.siblings.includes(id))
  if (!lacksSibling && unconfirmedAgeMs(table, learned) < LOCK_INTERVAL_MS) return []
  const at = states.findIndex(({ root }) => lock.state !== undefined && equalBytes(root, lock.state.root))
  const newer = at < 0 ? states : states.slice(0, lacksSibling ? at + 1 : at)
  return newer.slice(0, CANDIDATES_MAX)
}

/**
 * It follows the wall clock, so that a node which has lost its table does not repeat a serial. It leaves a
 * gap, which the unlock of the previous lock names.
 */
export function nextSerial(wallMs: number, chains: readonly LockChain[]): number {
  return Math.max(1, Math.floor(wallMs / 1_000), ...chains.map((chain) => newestLock(chain).lock.serial + 2))
}

/**
 * A time that the present has probably not passed, even if one clock is behind. Undefined without a reading.
 */
export function latestPresentMs({ runMs: nowMs, readings }: LockTable): number | undefined {
  const times = [...readings.values()].map(({ wallMs, runMs }) => wallMs + nowMs - runMs)
  return times.sort((a, b) => a - b)[Math.floor(times.length / 2)]
}

/** The name of the claim group of a chain's backup. */
export function claimGroupOfChain({ backup }: LockChain): string {
  return CLAIM_GROUP_NAME_PREFIX + backup
}
