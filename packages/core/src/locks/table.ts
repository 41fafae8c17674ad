/**
 * A node's table of locks, with one chain for each backup.
 *
 * Invariant: nothing that the owner's keys, or a node that they have invited, can sign or send ends a lock
 * less than `LOCK_MS` later. The table measures that time itself, and accepts unlocks only from guardians.
 */
import type { PeerId } from '../base/block.ts'
import type { Lock, LockedState, LockStatement, Unlock, UnlockBody } from './statements.ts'

const DAY_MS = 86_400_000
/** How long a lock outlasts its successor or the removal of its backup, ms. */
export const LOCK_MS = 14 * DAY_MS
/** A longer step of the wall clock is taken for a correction. No node may sleep for longer. */
const CLOCK_STEP_MS_MAX = 90 * DAY_MS
/** A new table learns of the present members within this time, ms, but may learn the locks first. */
const FIRST_CONTACTS_MS = 60_000
/** Statements of one chain. An honest owner has about 18. */
export const CHAIN_LOCKS_MAX = 64
/** Backups of one key that are locked at a time. */
export const OWNER_CHAINS_MAX = 1_024
/** Backups that were ever locked in the network. A removed one takes about 600 bytes. */
export const CHAINS_MAX = 16_384

export interface LearnedLock {
  readonly lock: Lock
  /** By the table's clock. */
  readonly learnedMs: number
}

export interface LockChain extends Pick<Lock, 'owner' | 'backup'> {
  /** By serial. The last one stays when it has ended, so that a node which has missed it can catch up. */
  locks: LearnedLock[]
  unlock: Unlock | undefined
}

export interface LockTable {
  readonly self: PeerId
  /** The table's clock: the sum of the plausible steps of the wall clock, ms. */
  nowMs: number
  wallMs: number
  readonly chains: Map<string, LockChain>
  /** When each member was first known, by the table's clock. */
  readonly memberSinceMs: Map<PeerId, number>
}

/** A node and the other machines of its person, as far as they have proven that. */
export type NodesOfPerson = (node: PeerId) => readonly PeerId[]

export interface ActiveLock {
  readonly chain: LockChain
  readonly state: LockedState
  /** Undefined while it is the backup's newest lock, which never ends by itself. */
  readonly remainingMs: number | undefined
}

export function createLockTable(self: PeerId, wallMs: number): LockTable {
  return { self, nowMs: 0, wallMs, chains: new Map(), memberSinceMs: new Map() }
}

export const chainIdOf = ({ owner, backup }: Pick<Lock, 'owner' | 'backup'>): string => `${owner} ${backup}`

/** Call before every other use of the table. Returns whether a member is new. */
export function advanceLockTable(table: LockTable, wallMs: number, members: readonly PeerId[]): boolean {
  const stepMs = wallMs - table.wallMs
  table.wallMs = wallMs
  if (stepMs > 0 && stepMs <= CLOCK_STEP_MS_MAX) table.nowMs += stepMs
  const newcomers = members.filter((id) => !table.memberSinceMs.has(id))
  for (const id of newcomers) table.memberSinceMs.set(id, table.nowMs < FIRST_CONTACTS_MS ? 0 : table.nowMs)
  return newcomers.length > 0
}

export function newestLock({ locks }: LockChain): LearnedLock {
  return locks.at(-1) as LearnedLock
}

export function isUnlocked({ unlock }: LockChain, { serial }: Lock): boolean {
  return serial < (unlock?.belowSerial ?? 0)
}

/** The time at which this node first knew a successor of the lock at this index. */
function supersededMs({ locks }: LockChain, index: number): number | undefined {
  const later = locks.slice(index + 1)
  return later.length === 0 ? undefined : Math.min(...later.map(({ learnedMs }) => learnedMs))
}

export function activeLocksOf({ nowMs }: LockTable, chain: LockChain): ActiveLock[] {
  return chain.locks.flatMap(({ lock }, index): ActiveLock[] => {
    if (lock.state === undefined || isUnlocked(chain, lock)) return []
    const sinceMs = supersededMs(chain, index)
    const remainingMs = sinceMs === undefined ? undefined : sinceMs + LOCK_MS - nowMs
    return remainingMs !== undefined && remainingMs <= 0 ? [] : [{ chain, state: lock.state, remainingMs }]
  })
}

export function activeLocks(table: LockTable): ActiveLock[] {
  return [...table.chains.values()].flatMap((chain) => activeLocksOf(table, chain))
}

/** The keys that a thief of one of the owner's machines has. */
export function keysOfOwner({ owner, locks }: LockChain, nodesOfPerson: NodesOfPerson): Set<PeerId> {
  return new Set([owner, ...nodesOfPerson(owner), ...locks.flatMap(({ lock }) => lock.siblings)])
}

/**
 * A *guardian* of a backup is another person's node that a thief cannot have invited: it was known before the
 * oldest lock, or has been for as long as a lock lasts.
 */
export function isGuardian(
  table: LockTable,
  chain: LockChain,
  node: PeerId,
  nodesOfPerson: NodesOfPerson
): boolean {
  if (keysOfOwner(chain, nodesOfPerson).has(node)) return false
  const sinceMs = table.memberSinceMs.get(node)
  if (sinceMs === undefined) return false
  return table.nowMs - sinceMs >= LOCK_MS || chain.locks.every(({ learnedMs }) => sinceMs <= learnedMs)
}

/** `ignored`: it is outdated, or its signer has no say. `full`: a limit is reached. */
export type LearnOutcome = 'learned' | 'ignored' | 'full'

/** A lock must be learned before an unlock that covers it. */
export function learnStatement(
  table: LockTable,
  statement: LockStatement,
  nodesOfPerson: NodesOfPerson
): LearnOutcome {
  const chain = table.chains.get(chainIdOf(statement))
  if (statement.type === 'lock') return learnLock(table, chain, statement)
  if (chain === undefined) return 'ignored'
  const { signer, belowSerial } = statement
  // An unlock cannot cover future locks.
  if (belowSerial <= (chain.unlock?.belowSerial ?? 0) || belowSerial > newestLock(chain).lock.serial + 1)
    return 'ignored'
  if (signer !== table.self && !isGuardian(table, chain, signer, nodesOfPerson)) return 'ignored'
  chain.unlock = statement
  dropUnlocked(chain)
  return 'learned'
}

/** A full chain refuses the new lock. Dropping an old one would let a flood of locks end it. */
function learnLock(table: LockTable, known: LockChain | undefined, lock: Lock): LearnOutcome {
  const { owner, backup } = lock
  if (known === undefined && !hasSpaceForChain(table, owner)) return 'full'
  const chain = known ?? { owner, backup, locks: [], unlock: undefined }
  if (isUnlocked(chain, lock) || chain.locks.some((one) => one.lock.id === lock.id)) return 'ignored'
  if (chain.locks.length >= CHAIN_LOCKS_MAX) return 'full'
  chain.locks = [...chain.locks, { lock, learnedMs: table.nowMs }].sort(
    (a, b) => a.lock.serial - b.lock.serial
  )
  dropUnlocked(chain)
  table.chains.set(chainIdOf(chain), chain)
  return 'learned'
}

function hasSpaceForChain(table: LockTable, owner: PeerId): boolean {
  if (table.chains.size < OWNER_CHAINS_MAX) return true
  const isLocked = (chain: LockChain) => chain.owner === owner && activeLocksOf(table, chain).length > 0
  return (
    table.chains.size < CHAINS_MAX && [...table.chains.values()].filter(isLocked).length < OWNER_CHAINS_MAX
  )
}

function dropUnlocked(chain: LockChain): void {
  const newest = newestLock(chain)
  chain.locks = chain.locks.filter((one) => one === newest || !isUnlocked(chain, one.lock))
}

/** The unlocks that this node owes for the locks whose time has passed by its own clock. */
export function expiredLocks(table: LockTable): UnlockBody[] {
  return [...table.chains.values()].flatMap((chain) => {
    const { owner, backup, locks } = chain
    const successor = locks.findLast(({ learnedMs }) => table.nowMs - learnedMs >= LOCK_MS)
    const belowSerial = successor?.lock.serial ?? 0
    const hasExpired = locks.some(({ lock }) => lock.serial < belowSerial)
    return hasExpired ? [{ owner, backup, signer: table.self, belowSerial }] : []
  })
}

/** The unlock that lifts all present locks of a chain. */
export function liftOf({ self }: LockTable, chain: LockChain): UnlockBody {
  const { owner, backup } = chain
  return { owner, backup, signer: self, belowSerial: newestLock(chain).lock.serial + 1 }
}

/** Locks come first. */
export function statementsOf({ chains }: LockTable): LockStatement[] {
  const all = [...chains.values()]
  return [
    ...all.flatMap(({ locks }) => locks.map(({ lock }) => lock)),
    ...all.flatMap(({ unlock }) => unlock ?? [])
  ]
}
