/**
 * The schedule of this node's marks. One runs only when the collector is about to delete a block that the
 * last mark has not judged. The collector waits meanwhile. After a long mark it first deletes what that has
 * confirmed, and then waits for the pause. Among friends it also waits for a batch (`mark-batching.ts`).
 */
import {
  counted,
  hasBacklog,
  isShortOfSpace,
  markSchedule,
  sleepingStoringMembers,
  type Verdict,
  verdictOf
} from '@cairn/core'
import type { KnownCopy } from '@cairn/store'
import { asCairnError } from '../base/errors.ts'
import { serialQueue } from '../base/serial-queue.ts'
import { within } from '../base/within.ts'
import { claimedReplicas } from '../blocks/known-claims.ts'
import { allPeers, knowsAllPeers } from '../health/all-peers.ts'
import { titleOf } from '../health/name-status.ts'
import type { NodeClaims } from '../shell/claims.ts'
import type { Locks } from '../shell/locks.ts'
import type { Marks } from '../shell/marks.ts'
import type { NodeRefs } from '../shell/names.ts'
import { namesOf } from '../shell/peer-names.ts'
import type { Quotas, Siblings } from '../shell/people.ts'
import type { Reads } from '../shell/reads.ts'
import type { Runtime } from '../shell/runtime.ts'
import type { Sleepers } from '../shell/sleep.ts'
import type { Uploads } from '../shell/uploads.ts'
import { type Mark, runMark } from './mark.ts'
import { batchWaitOf } from './mark-batching.ts'
import { createRescues } from './rescue.ts'

interface MarksComponents extends Runtime {
  readonly siblings: Siblings
  readonly sleepers: Sleepers
  readonly quotas: Quotas | undefined
  readonly uploads: Uploads
  readonly reads: Reads
  readonly claims: NodeClaims
  readonly refs: NodeRefs
  readonly locks: Locks
}

/** Interval at which a pause looks whether the node has become short of space, ms. */
const SPACE_CHECK_MS = 5_000
/** Grace periods until every candidate has been due in a full scan of the collector. */
const OFFER_PERIODS = 2
/** Names in the message about a rescue. */
const NAMES_SHOWN = 5
/** Blocks whose claims are looked up on their other holders before an alarm. */
const LOOKUPS_MAX = 8

interface LastMark extends Mark {
  /** `gc --now` has been run since, so the blocks that this mark has withheld are judged again. */
  isChallenged: boolean
  isReported: boolean
  /** By then the collector has offered all of its candidates, because their grace period has ended. */
  readonly offeredByMs: number
}

export function createMarks(shell: MarksComponents): Marks {
  const abort = new AbortController()
  const { signal } = abort
  const rescues = createRescues(shell, signal)
  const serially = serialQueue()
  let last: LastMark | undefined
  let partial: Mark['partial'] = new Map()
  let expiry: NodeJS.Timeout | undefined
  let nextMs = Number.NEGATIVE_INFINITY
  /** Set while a backlog lets the next mark begin earlier. */
  let backlogMs: number | undefined
  let startedMs: number | undefined
  let doubt: string | undefined
  let isExpedited = false
  let endPause: (() => void) | undefined

  const pauseLeftMs = (): number =>
    isExpedited || isShortOfSpace(shell.store.usage()) ? 0 : (backlogMs ?? nextMs) - performance.now()
  const waitOut = async (leftMs: () => number): Promise<void> => {
    while (leftMs() > 0) {
      signal.throwIfAborted()
      const woken = new Promise<void>((resolve) => {
        endPause = resolve
      })
      await within(Math.min(SPACE_CHECK_MS, leftMs()), woken)
    }
    signal.throwIfAborted()
  }
  /** Resolves to false at once if these blocks need not wait. */
  const waitForBatch = async (due: readonly KnownCopy[]): Promise<boolean> => {
    const mayWait = await batchWaitOf(shell, due)
    const leftMs = (): number => (!isExpedited && mayWait() ? Number.POSITIVE_INFINITY : 0)
    if (leftMs() === 0) return false
    await waitOut(leftMs)
    return true
  }
  const mark = async (due: readonly KnownCopy[]): Promise<LastMark> => {
    last = undefined
    clearTimeout(expiry)
    await waitOut(pauseLeftMs)
    isExpedited = false
    startedMs = performance.now()
    try {
      const result = await runMark(shell, due, { earlier: partial, signal })
      partial = result.partial
      const offeredByMs = performance.now() + OFFER_PERIODS * shell.core.config.collectGraceMs
      last = { ...result, isChallenged: false, isReported: false, offeredByMs }
      shell.counters.marks++
      if (last.doubt === undefined) setDoubt(undefined)
      return last
    } finally {
      const finishedMs = performance.now()
      const schedule = markSchedule(nextMs, { startedMs, finishedMs, isOnCredit: backlogMs !== undefined })
      nextMs = schedule.nextMs
      backlogMs = last !== undefined && hasBacklog(last.candidates) ? schedule.backlogMs : undefined
      startedMs = undefined
      expiry = setTimeout(() => {
        last = undefined
      }, schedule.expiresMs - finishedMs).unref()
    }
  }
  const setDoubt = (reason: string | undefined): void => {
    const level = sleepingStoringMembers(shell.core.holders).length > 0 ? 'info' : 'warn'
    if (reason !== undefined && reason !== doubt) shell.log(level, `garbage is not deleted yet: ${reason}`)
    doubt = reason
  }
  /**
   * Newer garbage must not displace a costly mark before its result is used, or a busy store would free
   * nothing. The blocks that it has not judged return with the collector's next full scan.
   */
  const serves = (earlier: LastMark, due: readonly KnownCopy[]): boolean => {
    if (hasJudged(earlier, due)) return true
    const nowMs = performance.now()
    if (earlier.isChallenged || nowMs >= nextMs) return false
    if (due.some((copy) => verdictOf(earlier.candidates, copy) === 'garbage')) return true
    return nowMs < earlier.offeredByMs && pauseLeftMs() > 0
  }
  const confirm = async (due: readonly KnownCopy[]): Promise<KnownCopy[]> => {
    const serving = last !== undefined && serves(last, due) ? last : undefined
    // The holders' agreement is outdated after the wait, so the mark is left to the collector's next offer.
    if (serving === undefined && (await waitForBatch(due))) return []
    const used = serving ?? (await mark(due))
    const byVerdict = Map.groupBy(due, (copy): Verdict | undefined => verdictOf(used.candidates, copy))
    await raiseAlarm(shell, used, byVerdict.get('retained') ?? [])
    const isAnyWithheld = byVerdict.has('retained') || byVerdict.has('doubtful')
    if (isAnyWithheld) setDoubt(used.doubt)
    if (isAnyWithheld && !used.isReported) {
      used.isReported = true
      rescues.request(used.underclaimed.flatMap(({ signers }) => signers))
    }
    return byVerdict.get('garbage') ?? []
  }

  return {
    async confirmGarbage(due) {
      if (due.length === 0 || !knowsAllPeers(shell)) return [...due]
      try {
        return await serially(() => confirm(due))
      } catch (error) {
        if (!signal.aborted) setDoubt(`the names could not be checked: ${asCairnError(error).message}`)
        return []
      }
    },
    expedite() {
      isExpedited = true
      if (last !== undefined) last.isChallenged = true
      endPause?.()
    },
    status: () => ({ runningMs: startedMs === undefined ? 0 : performance.now() - startedMs, doubt }),
    close() {
      abort.abort()
      clearTimeout(expiry)
      endPause?.()
      void shell.during(serially(async () => undefined)) // the shutdown waits until a running mark has ended
    }
  }
}

function hasJudged({ candidates, isChallenged }: LastMark, due: readonly KnownCopy[]): boolean {
  return due.every((copy) => {
    const verdict = verdictOf(candidates, copy)
    return verdict === 'garbage' || (verdict !== undefined && !isChallenged)
  })
}

/**
 * The holders may have claims that this node lacks: it has slept and got the tombstone first, or its replica
 * is surplus, because the name wants fewer copies than the upload made.
 */
async function hasMissedClaims(
  shell: MarksComponents,
  blocks: readonly Pick<KnownCopy, 'key'>[]
): Promise<boolean> {
  for (const { key } of blocks.slice(0, LOOKUPS_MAX))
    if ((await claimedReplicas(shell, key)) === undefined) return false
  return true
}

/** Logs and counts the retained blocks, once per mark. A commit during the mark may have claimed them. */
async function raiseAlarm(shell: MarksComponents, mark: Mark, retained: readonly KnownCopy[]): Promise<void> {
  if (retained.length === 0) return
  const heads = await shell.store.knownHeads(retained.map(({ key }) => key))
  const unclaimed = heads.filter(
    (head): head is NonNullable<typeof head> =>
      head !== undefined && verdictOf(mark.candidates, head) === 'retained'
  )
  for (const { key, claims } of retained) mark.candidates.set(key, { claims, verdict: 'doubtful' })
  if (unclaimed.length === 0 || (await hasMissedClaims(shell, unclaimed))) return
  shell.counters.blocksRescued += unclaimed.length
  const titles = new Set(mark.underclaimed.map(({ record }) => titleOf(record.name)))
  const names = [...titles].slice(0, NAMES_SHOWN).join(', ')
  mark.doubt ??= `they had no claim, but were needed by ${names}`
  const blocks = counted(unclaimed.length, 'block')
  const rescued = `rescued ${blocks} from garbage collection: still needed by ${names}`
  // A pin or an update claims stored blocks only on the nodes that are online at the time.
  const absent = allPeers(shell).offline.filter(
    (id) => shell.core.holders.standing.get(id)?.isStoring !== false
  )
  if (absent.length > 0) {
    const cause = `The claims may be only on offline nodes (${namesOf(shell, absent)})`
    shell.log('warn', `${rescued}. ${cause}, and are made again. Nothing was deleted`)
    return
  }
  const advice = 'Unless a disk was lost or restored, please report this as a bug'
  shell.log('error', `${rescued}, but unclaimed. Nothing was deleted. ${advice}`)
}
