/** A node's table of locks with its inputs: the clocks, the members, and who belongs to which person. */
import type { PeerId } from '@cairn/core'
import {
  advanceLockTable,
  expiredLocks,
  type LockStatement,
  type LockTable,
  learnClock,
  learnStatement,
  type NodesOfPerson,
  needsClocks,
  signUnlock
} from '@cairn/core'
import { allPeers } from '../health/all-peers.ts'
import { background } from '../shell/background.ts'
import type { Shell } from '../shell/shell.ts'
import type { LockFile } from './lock-file.ts'

type LockStateDeps = Pick<
  Shell,
  'id' | 'core' | 'home' | 'network' | 'crypto' | 'quotas' | 'nameOf' | 'during' | 'log'
>

/** The running time that a crash may lose, ms. That only delays the end of a lock. */
const SAVE_MS = 6 * 3_600_000

export interface LockState {
  /** The table at this moment. Locks whose time has passed have their unlock. */
  table(): LockTable
  readonly nodesOfPerson: NodesOfPerson
  /** Resolves once what is new is on the disk, to whether anything is. */
  learn(statements: readonly LockStatement[]): Promise<boolean>
  /** @param times what the wall clocks of peers have shown just now */
  learnClocks(times: ReadonlyMap<PeerId, number>): void
  /** Whether some lock has an age that matters. */
  needsClocks(): boolean
  /** Saves the running time, in the background. */
  close(): void
}

/** @param onUnlock is called when `learn` has stored an unlock */
export function createLockState(shell: LockStateDeps, file: LockFile, onUnlock: () => void): LockState {
  const { table } = file
  const nodesOfPerson: NodesOfPerson = (node) => shell.quotas?.nodesOfPerson(node) ?? [node]
  let advancedMs = performance.now()
  let savedRunMs = table.runMs
  const isTimed = (): boolean => [...table.chains.values()].some(needsClocks)
  const save = (): void => {
    savedRunMs = table.runMs
    if (table.chains.size > 0) background(shell, file.save())
  }
  const current = (): LockTable => {
    const { network, crypto } = shell
    const { online, offline } = allPeers(shell)
    const elapsedMs = Math.floor(performance.now() - advancedMs)
    advancedMs += elapsedMs
    const hasNewMembers = advanceLockTable(table, { elapsedMs, wallMs: Date.now() }, [...online, ...offline])
    const expired = expiredLocks(table, nodesOfPerson)
    for (const body of expired) learnStatement(table, signUnlock(body, network.id, crypto), nodesOfPerson)
    if (hasNewMembers || expired.length > 0 || (table.runMs - savedRunMs >= SAVE_MS && isTimed())) save()
    return table
  }
  return {
    table: current,
    nodesOfPerson,
    learnClocks(times) {
      current()
      const added = [...times].filter(([node, wallMs]) => learnClock(table, node, wallMs))
      if (added.length > 0) save()
    },
    needsClocks: isTimed,
    close() {
      current()
      if (isTimed()) save()
    },
    async learn(statements) {
      const { log, nameOf, during } = shell
      let hasChanged = false
      current()
      for (const statement of statements) {
        const outcome = learnStatement(table, statement, nodesOfPerson)
        hasChanged ||= outcome === 'learned'
        if (outcome === 'full')
          log('warn', `a backup state of ${nameOf(statement.owner)} is not locked: there are too many locks`)
      }
      if (hasChanged) await during(file.save())
      if (hasChanged && statements.some(({ type }) => type === 'unlock')) onUnlock()
      return hasChanged
    }
  }
}
