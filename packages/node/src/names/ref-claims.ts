/**
 * Claims of names: executes the core's plans (`refs/rules/claims.ts`), and ends the claims of failed
 * proposals.
 */
import {
  claimsToAbandon,
  claimsToMake,
  collectionHorizon,
  forkClaimsToMake,
  type Holding,
  isAboveHorizon,
  isRefCollector,
  type LoggedRoot,
  type RefRecord,
  rootsAboveHorizon,
  type TreeClaims,
  toHex
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import { serialQueueByKey } from '../base/serial-queue.ts'
import type { Shell } from '../shell/shell.ts'
import type { Added } from '../shell/subsystems.ts'
import { openClaimLog } from './claim-log.ts'
import { createStandbyRoots } from './standby-roots.ts'
import { batchWriter, claimTrees, type TreeClaimsDeps } from './tree-claims.ts'
import { nameClaimer } from './trees.ts'

type RefClaimsDeps = TreeClaimsDeps

/** Checks of one record that wait for another node to collect it: two minutes of scans. */
const DELEGATED_CHECKS = 6

interface CheckOptions {
  /** Further roots to release, newest first. */
  readonly past?: readonly Uint8Array[]
  /** False if another node releases the roots in the record's history. */
  readonly isCollector?: boolean
}

export interface RefClaims {
  /** Resolves once every block that the record keeps is claimed. @throws NO_PROVIDER, TOO_FEW_REPLICAS */
  hold(record: RefRecord, last: RefRecord | undefined, added?: Added): Promise<void>
  /** Claims all that a committed record retains, unless this node has done so. @throws like `hold` */
  renew(record: RefRecord): Promise<void>
  /** Claims what is left of a name's forks. Returns the number of blocks that were not found. */
  holdForks(best: RefRecord, forks: readonly RefRecord[]): Promise<number>
  /** Makes claims beside the name's updates. Returns the number of blocks that were not found. */
  holdAll(holding: Holding): Promise<number>
  /** Remembers the earlier roots of a name that another node collects, in case this one takes over. */
  standBy(record: RefRecord): void
  /**
   * Claims are lost with their blocks, and end with their owner's lease. After each possible loss, updates
   * claim all blocks again, until one finds its ref complete.
   */
  watchLosses(latestLoss: () => Promise<number | undefined>): void
  /** Ids of all refs with logged claims of this node. */
  claimed(): Promise<string[]>
  /**
   * Ends the local claims on blocks that the committed record and its forks do not retain. Returns true if
   * some wait for a higher collection horizon.
   */
  check(best: RefRecord, forks: readonly RefRecord[], options?: CheckOptions): Promise<boolean>
  /** The roots that this node has yet to release, as far as its log has them. */
  logged(best: RefRecord): Promise<readonly LoggedRoot[]>
  /** Has the next `check` release these roots. */
  releaseLater(best: RefRecord, roots: readonly Uint8Array[]): Promise<void>
  /** Ids of the refs with local claims that `check` may still have to end. */
  due(): Promise<string[]>
}

/** Resolves to false if the claims must be ended by a later check. */
type EndClaims = (claims: TreeClaims, best: RefRecord) => Promise<boolean>

export function createRefClaims(shell: () => RefClaimsDeps, home: string, end: EndClaims): RefClaims {
  const claimLog = openClaimLog(home)
  const standby = createStandbyRoots()
  const due = new Set<string>()
  /** How often the latest record of each due ref has been checked. */
  const checks = new Map<string, { hash: string; count: number }>()
  /** The horizon up to which a due ref has been released, if more roots wait above it. */
  const deferred = new Map<string, number>()
  /** The possible loss after which each ref was last claimed in full. */
  const reclaimed = new Map<string, number>()
  let latestLoss: (() => Promise<number | undefined>) | undefined
  let opened = false
  /** Serializes the work per ref, because each step relies on the one before. */
  const serial = serialQueueByKey()
  const logStandbyRoots = async (best: RefRecord, more: readonly LoggedRoot[] = []): Promise<void> => {
    const unlogged = isCollectorOf(shell(), best) ? standby.take(best.id).concat(more) : more
    if (unlogged.length > 0) await serial(best.id, () => claimLog.add(best.id, unlogged))
  }
  return {
    hold: (record, last, input) =>
      serial(record.id, async () => {
        const { id, root } = record
        // When another writer's proposal is finished first, the added blocks are not its own: their claims
        // would never end.
        const added = root && input?.root.equals(CID.decode(root)) ? input : undefined
        const by = nameClaimer(shell())
        const brief = added && claimsToMake(by, record, last, [])
        if (added !== undefined && brief !== undefined && isAll(brief, added, last)) {
          const own = treesOf(added).map(toHex)
          await claimLog.add(
            id,
            brief.logged.filter(({ root }) => own.includes(toHex(root)))
          )
          due.add(id)
          await batchWriter(shell(), brief, added)(added.blocks)
          return
        }
        const loss = await latestLoss?.()
        const mayBeLost = loss !== undefined && loss !== reclaimed.get(id)
        const holding = claimsToMake(by, record, last, await claimLog.of(id), { mayBeLost })
        if (holding === undefined) return
        await claimLog.persist(id, holding.logged)
        due.add(id)
        // No other node has these blocks yet, and the walk of the tree needs them.
        if (added !== undefined) await batchWriter(shell(), holding, added)(added.blocks)
        if ((await claimTrees(shell(), holding)) === 0 && mayBeLost) reclaimed.set(id, loss)
      }),
    watchLosses(source) {
      latestLoss = source
    },
    renew: (record) =>
      serial(record.id, async () => {
        const logged = await claimLog.of(record.id)
        const holding = claimsToMake(nameClaimer(shell()), record, undefined, logged)
        const known = new Set(logged.map(({ root }) => toHex(root)))
        if (holding === undefined || holding.roots.every((root) => known.has(toHex(root)))) return
        await claimTrees(shell(), holding)
        // Logged last, so that an interrupted renewal is repeated.
        await claimLog.persist(record.id, holding.logged)
        due.add(record.id)
      }),
    async holdForks(best, forks) {
      const holding = await serial(best.id, async () => {
        const planned = forkClaimsToMake(nameClaimer(shell()), { best, forks }, await claimLog.of(best.id))
        if (planned !== undefined) await claimLog.persist(best.id, planned.logged)
        due.add(best.id)
        return planned
      })
      // Outside the queue, so that the name's updates do not wait for the walk.
      return holding === undefined ? 0 : await claimTrees(shell(), holding)
    },
    async holdAll(holding) {
      const { id, logged } = holding
      const keys = new Set(logged.map(logKeyOf))
      const log = () =>
        serial(id, async () => {
          const others = (await claimLog.of(id)).filter((one) => !keys.has(logKeyOf(one)))
          await claimLog.persist(id, [...others, ...logged])
          due.add(id)
        })
      await log()
      // Logged again, because a check may release these roots before the walk has claimed them.
      return await claimTrees(shell(), holding).finally(log)
    },
    standBy(record) {
      if (shell().claimer.shared && !isCollectorOf(shell(), record)) standby.add(record, performance.now())
    },
    claimed: claimLog.names,
    async check(best, forks, { past = [], isCollector = true } = {}) {
      const { id, hash } = best
      const last = checks.get(id)
      const count = last?.hash === hash ? last.count + 1 : 1
      checks.set(id, { hash, count })
      const horizon = collectionHorizon(best)
      await logStandbyRoots(best, isCollector ? rootsAboveHorizon(best) : [])
      if (deferred.get(id) === horizon) return true
      const delegates = !isCollector && count <= DELEGATED_CHECKS
      await claimLog.drain(id, async (oldest) => {
        const { tombstones, remaining } = claimsToAbandon(nameClaimer(shell()), { best, forks }, oldest)
        const isReleased = tombstones.roots.length === 0 || (await end(tombstones, best))
        await serial(id, () => claimLog.add(id, isReleased ? remaining : oldest))
      })
      const logged = await serial(id, () => claimLog.of(id))
      const { tombstones, remaining, isFinished, isDeferred } = claimsToAbandon(
        nameClaimer(shell()),
        { best, forks },
        logged,
        delegates
      )
      const roots = [...tombstones.roots, ...past.toReversed()]
      // Concurrent updates are safe: their claims have a later sequence than these tombstones.
      if (roots.length > 0 && !(await end({ ...tombstones, roots }, best))) return false
      await serial(id, async () => {
        const now = await claimLog.of(id)
        const finished = new Set(logged.filter((one) => !remaining.includes(one)).map(logKeyOf))
        const rest = now.filter((one) => !finished.has(logKeyOf(one)))
        if (isFinished && now.length === logged.length) for (const ids of [due, checks]) ids.delete(id)
        if (rest.length < now.length) await claimLog.persist(id, rest)
      })
      if (isDeferred) {
        deferred.set(id, horizon)
        due.add(id)
      } else deferred.delete(id)
      return isDeferred
    },
    async logged(best) {
      await logStandbyRoots(best)
      return await serial(best.id, () => claimLog.of(best.id))
    },
    async releaseLater(best, roots) {
      if (roots.length === 0) return
      const { id, replicas } = best
      const released = roots.map((root) => ({ root, sequence: collectionHorizon(best), replicas }))
      await serial(id, async () => claimLog.persist(id, [...released, ...(await claimLog.of(id))]))
      deferred.delete(id)
      due.add(id)
    },
    async due() {
      const names = opened ? [] : await claimLog.names()
      opened = true
      for (const id of names) due.add(id)
      return [...due]
    }
  }
}

export function isCollectorOf({ core }: Pick<Shell, 'core'>, record: RefRecord): boolean {
  return isRefCollector(core.refs.gc, core.refs.table, core, record)
}

/** The roots whose trees are fully claimed once the update's added blocks are. */
function treesOf({ root, trees = [] }: Added): Uint8Array[] {
  return [root, ...trees].map(({ bytes }) => bytes)
}

/** Whether the update's added blocks are the only unclaimed ones. */
function isAll({ roots, except }: Holding, added: Added, last: RefRecord | undefined): boolean {
  const { before, claimedAt } = added
  const known = new Set([...except, ...treesOf(added)].map(toHex))
  return (
    added.isPartial !== true &&
    (claimedAt === undefined || (last !== undefined && isAboveHorizon(last, claimedAt))) &&
    (before === undefined || except.some((one) => toHex(one) === toHex(before.bytes))) &&
    roots.every((one) => known.has(toHex(one)))
  )
}

function logKeyOf({ root, sequence }: LoggedRoot): string {
  return `${toHex(root)} ${sequence}`
}
