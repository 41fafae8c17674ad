/** Locked backup states among friends, by the rules in `core/src/locks`. Other networks have none. */
import { CairnError, type PeerId } from '@cairn/core'
import { type ActiveLock, activeLocks, isGuardian } from '@cairn/core/internal'
import { CID } from 'multiformats/cid'
import type { StateLock } from '../api/locks.ts'
import { asCairnError } from '../base/errors.ts'
import { background } from '../shell/background.ts'
import type { Locks } from '../shell/locks.ts'
import type { NodeRefs } from '../shell/names.ts'
import { ownKey } from '../shell/own-keys.ts'
import type { Quotas, Siblings } from '../shell/people.ts'
import type { Reads } from '../shell/reads.ts'
import type { Runtime } from '../shell/runtime.ts'
import type { Sleepers } from '../shell/sleep.ts'
import { createLockExchange } from './exchange.ts'
import { liftLocks } from './lift.ts'
import type { LockFile } from './lock-file.ts'
import { lockOwnStates } from './own-locks.ts'
import { createLockState } from './state.ts'

interface LocksComponents extends Runtime {
  readonly siblings: Siblings
  readonly sleepers: Sleepers
  readonly quotas: Quotas | undefined
  readonly reads: Reads
  readonly refs: NodeRefs
}

/** The first review after a start, and the interval of the later ones, ms. */
const FIRST_REVIEW_MS = 60_000
const REVIEW_MS = 600_000

const NO_LOCKS: Locks = {
  list: () => [],
  of: () => [],
  guardiansOf: () => undefined,
  async lift() {
    throw new CairnError('BAD_REQUEST', 'only a network of friends locks backups', {
      hint: 'in this network a backup can be removed at any time'
    })
  },
  async sync() {},
  review() {},
  start() {},
  stop() {}
}

/** @param file undefined outside a network of friends */
export function createLocks(shell: LocksComponents, file: LockFile | undefined): Locks {
  if (file === undefined) return NO_LOCKS
  const state = createLockState(shell, file)
  const exchange = createLockExchange(shell, state)
  const viewOf = ({ chain: { owner }, state: { root, ...locked }, remainingMs }: ActiveLock): StateLock => ({
    ...locked,
    owner,
    isOwn: ownKey(shell, owner) !== undefined,
    root: CID.decode(root),
    endsMs: remainingMs === undefined ? undefined : Date.now() + remainingMs
  })
  const activeOf = (owners: readonly PeerId[]): ActiveLock[] =>
    activeLocks(state.table()).filter(({ chain }) => owners.includes(chain.owner))

  let timer: NodeJS.Timeout | undefined
  let isRequested = false
  let isRunning = false
  const reviewWhileRequested = async (): Promise<void> => {
    isRunning = true
    try {
      while (isRequested) {
        isRequested = false
        for await (const lock of lockOwnStates(shell, state)) await exchange.push([lock])
      }
    } finally {
      isRunning = false
    }
  }
  const review = (): void => {
    isRequested = true
    if (!isRunning) background(shell, reviewWhileRequested())
  }
  const reviewAfter = (delayMs: number): void => {
    timer = setTimeout(() => {
      review()
      reviewAfter(REVIEW_MS)
    }, delayMs).unref()
  }
  const sync: Locks['sync'] = (peers) =>
    exchange.pull(peers).catch((error: unknown) => {
      const { code, message } = asCairnError(error)
      if (code !== 'UNREACHABLE') shell.log('warn', `could not exchange the locks of backups: ${message}`)
    })

  return {
    list: () => activeLocks(state.table()).map(viewOf),
    of: (owners) => activeOf(owners).map(viewOf),
    guardiansOf(owners) {
      const table = state.table()
      const others = activeOf(owners).filter(({ chain }) => ownKey(shell, chain.owner) === undefined)
      const chains = [...new Set(others.map(({ chain }) => chain))]
      if (chains.length === 0) return undefined
      return [...table.memberSinceMs.keys()].filter((id) =>
        chains.every((chain) => isGuardian(table, chain, id, state.nodesOfPerson))
      )
    },
    lift: (node) => liftLocks(shell, { state, exchange }, node),
    sync,
    review,
    start() {
      reviewAfter(FIRST_REVIEW_MS)
      void sync(shell.transport.connectedPeers())
    },
    stop: () => clearTimeout(timer)
  }
}
