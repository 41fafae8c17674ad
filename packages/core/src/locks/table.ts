/**
 * A node's table of locks, with one chain for each backup.
 *
 * Invariant: nothing that the owner's keys, or a node that they have invited, can sign or send ends a lock
 * less than `LOCK_MS` later, and neither does one wrong clock. The table measures that time itself
 * (`clocks.ts`), and accepts unlocks only from guardians.
 */
import type { PeerId } from '../base/block.ts'
import {
  addRunningTime,
  confirmedAgeMs,
  type LockClocks,
  recordReading,
  type Stamp,
  stampNow,
  witnessesOf
} from './clocks.ts'
import type { Lock, LockedState, LockStatement, Unlock, UnlockBody } from './statements.ts'

const DAY_MS = 86_400_000
/** How long a lock outlasts its successor or the removal of its backup, ms. */
export const LOCK_MS = 14 * DAY_MS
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
  readonly learned: Stamp
}

export interface LockChain extends Pick<Lock, 'owner' | 'backup'> {
  /** By serial. The last one stays when it has ended, so that a node which has missed it can catch up. */
  locks: LearnedLock[]
  unlock: Unlock | undefined
}

export interface KnownMember {
  readonly since: Stamp
  /** Whether it has been known for as long as a lock lasts. */
  isEstablished: boolean
}

export interface LockTable extends LockClocks {
  readonly chains: Map<string, LockChain>
  readonly members: Map<PeerId, KnownMember>
}

/** A node and the other machines of its person, as far as they have proven that. */
export type NodesOfPerson = (node: PeerId) => readonly PeerId[]

export interface ActiveLock {
  readonly chain: LockChain
  readonly state: LockedState
  /** Undefined while it is the backup's newest lock, which never ends by itself. */
  readonly remainingMs: number | undefined
}

export function createLockTable(self: PeerId): LockTable {
  return { self, runMs: 0, readings: new Map(), chains: new Map(), members: new Map() }
}

export const chainIdOf = ({ owner, backup }: Pick<Lock, 'owner' | 'backup'>): string => `${owner} ${backup}`

/**
 * Call before every other use of the table. Returns whether a member is new.
 * @param elapsedMs the monotonic time since the last call, or since the start of the node
 */
export function advanceLockTable(
  table: LockTable,
  { elapsedMs, wallMs }: { elapsedMs: number; wallMs: number },
  members: readonly PeerId[]
): boolean {
  addRunningTime(table, elapsedMs)
  learnClock(table, table.self, wallMs)
  const newcomers = members.filter((id) => !table.members.has(id))
  for (const id of newcomers) {
    const since = { ...stampNow(table), ...(table.runMs < FIRST_CONTACTS_MS && { runMs: 0 }) }
    table.members.set(id, { since, isEstablished: false })
  }
  for (const [id, member] of table.members) {
    if (member.isEstablished) continue
    const others = witnessesOf(table).filter((node) => node !== id)
    member.isEstablished = confirmedAgeMs(table, member.since, others) >= LOCK_MS
    if (member.isEstablished) member.since.wallMs.clear()
  }
  return newcomers.length > 0
}

/**
 * Records the time on a node's wall clock. Returns whether some age is measured by that clock from now on.
 */
export function learnClock(table: LockTable, node: PeerId, wallMs: number): boolean {
  const members = [...table.members.values()].flatMap((one) => (one.isEstablished ? [] : one.since))
  const chains = [...table.chains.values()].filter(needsClocks)
  const locks = chains.flatMap((chain) => chain.locks.map(({ learned }) => learned))
  return recordReading(table, [...members, ...locks], { node, wallMs })
}

/** Nothing depends on the time in the chain of a removed backup whose locks have ended. */
export function needsClocks({ locks }: LockChain): boolean {
  return locks.length > 1 || locks.some(({ lock }) => lock.state !== undefined)
}

export function newestLock({ locks }: LockChain): LearnedLock {
  return locks.at(-1) as LearnedLock
}

export function isUnlocked({ unlock }: LockChain, { serial }: Lock): boolean {
  return serial < (unlock?.belowSerial ?? 0)
}

/**
 * For each lock of a chain, the time since this node learned it. A thief sets the clocks of the owner's
 * machines, so those are witnesses only while no guardian's clock can be read.
 */
function agesOf(table: LockTable, chain: LockChain, nodesOfPerson: NodesOfPerson): number[] {
  const all = witnessesOf(table)
  const guardians = all.filter((node) => isGuardian(table, chain, node, nodesOfPerson))
  const witnesses = guardians.length > 0 ? guardians : all
  return chain.locks.map(({ learned }) => confirmedAgeMs(table, learned, witnesses))
}

/** A lock ends only by an unlock, so call `expiredLocks` first. */
function isInForce(chain: LockChain, lock: Lock): lock is Lock & { state: LockedState } {
  return lock.state !== undefined && !isUnlocked(chain, lock)
}

export function activeLocksOf(
  table: LockTable,
  chain: LockChain,
  nodesOfPerson: NodesOfPerson
): ActiveLock[] {
  const ages = agesOf(table, chain, nodesOfPerson)
  return chain.locks.flatMap(({ lock }, index): ActiveLock[] => {
    if (!isInForce(chain, lock)) return []
    const ofSuccessors = ages.slice(index + 1)
    const remainingMs =
      ofSuccessors.length === 0 ? undefined : Math.max(0, LOCK_MS - Math.max(...ofSuccessors))
    return [{ chain, state: lock.state, remainingMs }]
  })
}

/** The chains that lock some state. */
export function lockedChains({ chains }: LockTable): LockChain[] {
  return [...chains.values()].filter((chain) => chain.locks.some(({ lock }) => isInForce(chain, lock)))
}

export function activeLocks(table: LockTable, nodesOfPerson: NodesOfPerson): ActiveLock[] {
  return lockedChains(table).flatMap((chain) => activeLocksOf(table, chain, nodesOfPerson))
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
  const member = table.members.get(node)
  if (member === undefined) return false
  return member.isEstablished || chain.locks.every(({ learned }) => member.since.runMs <= learned.runMs)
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
  const isTrusted = isGuardian(table, chain, signer, nodesOfPerson) && !isByOneClock(chain, statement)
  if (signer !== table.self && !isTrusted) return 'ignored'
  chain.unlock = statement
  dropUnlocked(chain)
  return 'learned'
}

/**
 * An unlock names the serial that follows the last lock which it ends, and no lock has that serial. The timer
 * of `OLDEST_RELEASE`, which trusts one clock, names the serial of the successor instead.
 */
function isByOneClock({ locks }: LockChain, { belowSerial }: Unlock): boolean {
  return locks.some(({ lock }) => lock.serial === belowSerial)
}

/** A full chain refuses the new lock. Dropping an old one would let a flood of locks end it. */
function learnLock(table: LockTable, known: LockChain | undefined, lock: Lock): LearnOutcome {
  const { owner, backup } = lock
  if (known === undefined && !hasSpaceForChain(table, owner)) return 'full'
  const chain = known ?? { owner, backup, locks: [], unlock: undefined }
  if (isUnlocked(chain, lock) || chain.locks.some((one) => one.lock.id === lock.id)) return 'ignored'
  if (chain.locks.length >= CHAIN_LOCKS_MAX) return 'full'
  chain.locks = [...chain.locks, { lock, learned: stampNow(table) }].sort(
    (a, b) => a.lock.serial - b.lock.serial
  )
  dropUnlocked(chain)
  table.chains.set(chainIdOf(chain), chain)
  return 'learned'
}

function hasSpaceForChain(table: LockTable, owner: PeerId): boolean {
  if (table.chains.size < OWNER_CHAINS_MAX) return true
  const owned = lockedChains(table).filter((chain) => chain.owner === owner)
  return table.chains.size < CHAINS_MAX && owned.length < OWNER_CHAINS_MAX
}

function dropUnlocked(chain: LockChain): void {
  const newest = newestLock(chain)
  chain.locks = chain.locks.filter((one) => one === newest || !isUnlocked(chain, one.lock))
}

/** The unlocks that this node owes for the locks whose time has passed. */
export function expiredLocks(table: LockTable, nodesOfPerson: NodesOfPerson): UnlockBody[] {
  return [...table.chains.values()].flatMap((chain) => {
    const { owner, backup, locks } = chain
    if (locks.length === 1) return []
    const ages = agesOf(table, chain, nodesOfPerson)
    const successor = locks[ages.findLastIndex((ageMs) => ageMs >= LOCK_MS)]
    const last = locks.findLast(({ lock }) => lock.serial < (successor?.lock.serial ?? 0))
    return last === undefined
      ? []
      : [{ owner, backup, signer: table.self, belowSerial: last.lock.serial + 1 }]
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
