/**
 * The schedule of this node's walks of all names, one at a time. A walk for `status` runs at full speed. The
 * background walk is paced, runs on one node of a private network, and gives way to a walk for `status`.
 * Between walks nothing touches the disk.
 */
import { counted, WALK_INTERVAL_MS, walkAgeMs, walkerAmong, withVerified } from '@cairn/core'
import { pauseAfter } from '../base/duty-cycle.ts'
import { asCairnError, attempt } from '../base/errors.ts'
import { within } from '../base/within.ts'
import { type AllPeersDeps, knowsAllPeers } from './all-peers.ts'
import type { LostName } from './loss-text.ts'
import { type LossSurvey, type LossTokenDeps, lossToken, surveyLosses } from './loss-token.ts'

/** How long into a walk `status` waits for its result, ms. */
export const WAIT_MS = 3_000
/** Interval between checks whether the background walk is due, ms. A network has settled by then. */
const CHECK_MS = 10 * 60_000
/** Pause after a background walk that could not check everything, ms. */
const RETRY_MS = 6 * 3_600_000

export interface WalkOptions {
  signal: AbortSignal
  isBackground: boolean
  /** Whether to claim again the blocks that their names retain and do not claim. */
  checksClaims?: boolean
  /** Ends the walk at once unless every name can be listed, because it would have to be repeated. */
  needsAllNames?: boolean
}

export interface WalkResult {
  lost: LostName[]
  lostBlocks: number
  /** Why some blocks were not checked. */
  gap: string | undefined
}

export interface Walker {
  /** The result of a walk at this token, which is started if need be. Undefined while there is none. */
  resultAt(token: string): Promise<WalkResult | undefined>
  /** Runs the background walk, if it is due and this node's. */
  walkIfDue(): Promise<void>
  stop(): void
}

interface Running extends Pick<WalkOptions, 'isBackground'> {
  readonly abort: AbortController
  readonly startedMs: number
  readonly finished: Promise<true>
}

/** The node that walks. The nodes of other users send no report. */
export function walkerOf({ id: self, core }: Pick<LossTokenDeps, 'id' | 'core'>, { reports }: LossSurvey) {
  const { known } = core.membership.table
  const nodes = [...reports.keys()].map((id) => ({ id, capacity: known.get(id)?.member.capacity ?? 0 }))
  return walkerAmong(nodes) ?? self
}

export function createWalker(
  shell: LossTokenDeps & AllPeersDeps,
  walk: (options: WalkOptions) => Promise<WalkResult>
): Walker {
  const { losses } = shell
  let running: Running | undefined
  let latest: { token: string; result: WalkResult; repeatAtMs: number } | undefined
  let retryAtMs = 0
  /** Without a mark before each deletion, only the background walk restores missing claims in time. */
  const guardsClaims = !knowsAllPeers(shell)
  /** Whether a walk for `status` has followed an event. Claims may have gone with the copies. */
  let areClaimsInDoubt = false

  const run = async (token: string, options: WalkOptions): Promise<void> => {
    const startedMs = performance.now()
    const result = await walkAt(token, options)
    if (options.signal.aborted) return
    if (options.isBackground) return concludeBackground(result)
    areClaimsInDoubt ||= guardsClaims && token !== latest?.token
    const isIntact = result.lost.length === 0 && result.gap === undefined
    if (isIntact) losses.verifiedTokens = withVerified(losses.verifiedTokens, token)
    const nowMs = performance.now()
    latest = { token, result, repeatAtMs: nowMs + pauseAfter(nowMs - startedMs) }
  }
  const walkAt = async (token: string, options: WalkOptions): Promise<WalkResult> => {
    try {
      const result = await walk(options)
      // A node that was offline meanwhile may have had names that the others lack.
      const hasChanged = !options.isBackground && (await lossToken(shell)) !== token
      return hasChanged ? { ...result, gap: result.gap ?? 'the nodes changed during the check' } : result
    } catch (error) {
      return { lost: [], lostBlocks: 0, gap: asCairnError(error).message }
    }
  }
  const concludeBackground = ({ lost, lostBlocks, gap }: WalkResult): void => {
    if (lost.length > 0) {
      losses.record() // the token may count as verified
      shell.log('error', `no online node has ${counted(lostBlocks, 'retained block')}: run cairn status`)
    }
    if (gap === undefined) {
      areClaimsInDoubt = false
      losses.recordWalk(0)
    } else {
      retryAtMs = performance.now() + RETRY_MS
      shell.log('warn', `the walk of all names was incomplete, and will be repeated: ${gap}`)
    }
  }
  const start = (token: string, isBackground: boolean): Running => {
    const abort = new AbortController()
    const options = { signal: abort.signal, isBackground, checksClaims: isBackground && guardsClaims }
    const finished = run(token, options).then(() => {
      running = undefined
      return true as const
    })
    return { abort, isBackground, finished, startedMs: performance.now() }
  }
  const isDue = (): boolean =>
    areClaimsInDoubt || (losses.walkAgeMs() ?? WALK_INTERVAL_MS) >= WALK_INTERVAL_MS
  const walkIfDue = async (): Promise<void> => {
    if (!isDue() || performance.now() < retryAtMs) return
    const survey = await surveyLosses(shell)
    losses.recordWalk(walkAgeMs([...survey.reports.values()]))
    if (
      isDue() &&
      survey.token !== undefined &&
      walkerOf(shell, survey) === shell.id &&
      running === undefined
    ) {
      running = start(survey.token, true)
      await running.finished
      await losses.save()
    }
  }
  const timer = setInterval(() => attempt(shell, 'cannot start the walk of all names', walkIfDue), CHECK_MS)
  timer.unref()

  return {
    async resultAt(token) {
      const requestedMs = performance.now()
      const known = () => (latest?.token === token ? latest : undefined)
      if (running?.isBackground === true) running.abort.abort()
      for (let hasStarted = false; !hasStarted && requestedMs >= (known()?.repeatAtMs ?? 0);) {
        shell.usable()
        hasStarted = running === undefined
        running ??= start(token, false)
        const sinceMs = running.isBackground ? requestedMs : Math.min(requestedMs, running.startedMs)
        if (
          (await within(Math.max(0, sinceMs + WAIT_MS - performance.now()), running.finished)) === undefined
        )
          break
      }
      return known()?.result
    },
    walkIfDue,
    stop() {
      clearInterval(timer)
      running?.abort.abort()
    }
  }
}
