/** A node's table of locks with its inputs: the clock, the members, and who belongs to which person. */
import {
  advanceLockTable,
  expiredLocks,
  type LockStatement,
  type LockTable,
  learnStatement,
  type NodesOfPerson,
  signUnlock
} from '@cairn/core/internal'
import { allPeers } from '../health/all-peers.ts'
import { background } from '../shell/background.ts'
import type { Shell } from '../shell/shell.ts'
import type { LockFile } from './lock-file.ts'

type LockStateDeps = Pick<
  Shell,
  'id' | 'core' | 'home' | 'network' | 'crypto' | 'quotas' | 'nameOf' | 'during' | 'log'
>

export interface LockState {
  /** The table at this moment. Locks whose time has passed have their unlock. */
  table(): LockTable
  readonly nodesOfPerson: NodesOfPerson
  /** Resolves once what is new is on the disk. */
  learn(statements: readonly LockStatement[]): Promise<void>
}

export function createLockState(shell: LockStateDeps, file: LockFile): LockState {
  const { table } = file
  const nodesOfPerson: NodesOfPerson = (node) => shell.quotas?.nodesOfPerson(node) ?? [node]
  const current = (): LockTable => {
    const { network, crypto } = shell
    const { online, offline } = allPeers(shell)
    const hasNewMembers = advanceLockTable(table, Date.now(), [...online, ...offline])
    const expired = expiredLocks(table)
    for (const body of expired) learnStatement(table, signUnlock(body, network.id, crypto), nodesOfPerson)
    if (table.chains.size > 0 && (hasNewMembers || expired.length > 0)) background(shell, file.save())
    return table
  }
  return {
    table: current,
    nodesOfPerson,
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
    }
  }
}
