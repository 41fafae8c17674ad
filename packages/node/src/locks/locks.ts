/** Locked backup states among friends, by the rules in `core/src/locks`. Other networks have none. */
import {
  type ActiveLock,
  activeLocks,
  CairnError,
  claimGroupOfChain,
  isGuardian,
  type PeerId
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { StateLock } from '../api/locks.ts'
import { asCairnError } from '../base/errors.ts'
import { serialQueue } from '../base/serial-queue.ts'
import { background } from '../shell/background.ts'
import type { NodeClaims } from '../shell/claims.ts'
import type { Locks } from '../shell/locks.ts'
import type { NodeRefs } from '../shell/names.ts'
import { ownKey, ownKeyIds } from '../shell/own-keys.ts'
import type { Quotas, Siblings } from '../shell/people.ts'
import type { Reads } from '../shell/reads.ts'
import type { Runtime } from '../shell/runtime.ts'
import type { Sleepers } from '../shell/sleep.ts'
import { createLockExchange } from './exchange.ts'
import { liftLocks } from './lift.ts'
import type { LockFile } from './lock-file.ts'
import { createLockedClaims, type OwnLock } from './locked-claims.ts'
import { lockOwnStates } from './own-locks.ts'
import { createLockState } from './state.ts'

interface LocksComponents extends Runtime {
  readonly siblings: Siblings
  readonly sleepers: Sleepers
  readonly quotas: Quotas | undefined
  readonly reads: Reads
  readonly claims: NodeClaims
  readonly refs: NodeRefs
}

/** The first review after a start, and the interval of the later ones, ms. */
const FIRST_REVIEW_MS = 60_000
const REVIEW_MS = 600_000

const NO_LOCKS: Locks = {
  list: () => [],
  of: () => [],
  isLocked: () => false,
  lockedGroups: () => [],
  guardiansOf: () => undefined,
  async lift() {
    throw new CairnError('BAD_REQUEST', 'only a network of friends locks backups', {
      hint: 'in this network a backup can be removed at any time'
    })
  },
  async sync() {},
  review() {},
  duringDeparture: (depart) => depart(),
  start() {},
  stop() {}
}

/** @param file undefined outside a network of friends */
export function createLocks(shell: LocksComponents, file: LockFile | undefined): Locks {
  if (file === undefined) return NO_LOCKS
  const state = createLockState(shell, file, () => updateClaims())
  const exchange = createLockExchange(shell, state)
  const viewOf = ({ chain: { owner }, state: { root, ...locked }, remainingMs }: ActiveLock): StateLock => ({
    ...locked,
    owner,
    isOwn: ownKey(shell, owner) !== undefined,
    root: CID.decode(root),
    endsMs: remainingMs === undefined ? undefined : Date.now() + remainingMs
  })
  const active = (): ActiveLock[] => activeLocks(state.table(), state.nodesOfPerson)
  const activeOf = (owners: readonly PeerId[]): ActiveLock[] =>
    active().filter(({ chain }) => owners.includes(chain.owner))

  let departures = 0
  const ownLocks = (): OwnLock[] =>
    activeOf(departures > 0 ? [] : ownKeyIds(shell)).map(({ chain, state: { root, replicas } }) => ({
      group: claimGroupOfChain(chain),
      root: CID.decode(root),
      replicas
    }))
  const isLocked: Locks['isLocked'] = (group, root) =>
    ownLocks().some((lock) => lock.group === group && lock.root.equals(root))

  let timer: NodeJS.Timeout | undefined
  const serial = serialQueue()
  const adjustClaims = createLockedClaims({ ...shell, locks: { isLocked } }, ownLocks)
  const updateClaims = onRequest(shell, () => serial(adjustClaims))
  const addLocks = onRequest(shell, async () => {
    for await (const lock of lockOwnStates(shell, state)) await exchange.push([lock])
  })
  const review = (): void => {
    addLocks()
    updateClaims()
  }
  const reviewAfter = (delayMs: number): void => {
    timer = setTimeout(() => {
      background(shell, exchange.readClocks().then(review))
      reviewAfter(REVIEW_MS)
    }, delayMs).unref()
  }
  const sync: Locks['sync'] = (peers) =>
    exchange.pull(peers).catch((error: unknown) => {
      const { code, message } = asCairnError(error)
      if (code !== 'UNREACHABLE') shell.log('warn', `could not exchange the locks of backups: ${message}`)
    })

  return {
    list: () => active().map(viewOf),
    of: (owners) => activeOf(owners).map(viewOf),
    isLocked,
    lockedGroups: () => [...new Set(ownLocks().map(({ group }) => group))],
    guardiansOf(owners) {
      const table = state.table()
      const others = activeOf(owners).filter(({ chain }) => ownKey(shell, chain.owner) === undefined)
      const chains = [...new Set(others.map(({ chain }) => chain))]
      if (chains.length === 0) return undefined
      return [...table.members.keys()].filter((id) =>
        chains.every((chain) => isGuardian(table, chain, id, state.nodesOfPerson))
      )
    },
    lift: (node) => liftLocks(shell, { state, exchange }, node),
    sync,
    review,
    async duringDeparture(depart) {
      const hasLockedBefore = [...state.table().chains.values()].some(({ owner }) => ownKey(shell, owner))
      if (!hasLockedBefore) return await depart()
      departures++
      try {
        await serial(adjustClaims)
        await shell.claims.releaseNow('all')
        await depart()
      } catch (error) {
        departures--
        updateClaims()
        throw error
      }
    },
    start() {
      reviewAfter(FIRST_REVIEW_MS)
      void sync(shell.transport.connectedPeers())
    },
    stop() {
      clearTimeout(timer)
      state.close()
    }
  }
}

/** Runs the work in the background, one run at a time. The requests during a run cause one more. */
function onRequest(shell: LocksComponents, work: () => Promise<void>): () => void {
  let isRequested = false
  let isRunning = false
  const runWhileRequested = async (): Promise<void> => {
    isRunning = true
    try {
      while (isRequested) {
        isRequested = false
        await work()
      }
    } finally {
      isRunning = false
    }
  }
  return () => {
    isRequested = true
    if (!isRunning) background(shell, runWhileRequested())
  }
}
