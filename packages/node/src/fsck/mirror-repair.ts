/**
 * Repair from mirrors. A mirror's copy carries no claim of the name, so anti-entropy does not offer it, and a
 * walk takes it for a replica. After an event that may have lost blocks, a network with mirrors therefore
 * walks its names with a check of their claims. That stores a block at its holders again, from wherever it
 * is.
 */
import { bool, mirrorsOf, NO_LOSSES } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { runPeriodically } from '../base/periodic.ts'
import { type AllPeersDeps, allPeers, knowsAllPeers } from '../health/all-peers.ts'
import { type LossTokenDeps, lossToken } from '../health/loss-token.ts'
import type { WalkOptions, WalkResult } from '../health/walker.ts'
import { monotonicMs } from '../shell/loop.ts'
import { NO_CONTENT, queryNodes, serveQuery } from '../shell/queries.ts'

type MirrorRepairDeps = LossTokenDeps & AllPeersDeps

/** Interval at which a mirror's node reads the loss token, ms. A reboot of a holder usually takes less. */
const CHECK_MS = 60_000
/** Pause after a walk that could not check everything, unless the token changes, ms. */
const RETRY_MS = 3_600_000

const HAS_MIRRORS = { subject: 'has-mirrors', request: NO_CONTENT, response: bool }

function hasMirrors({ core }: Pick<MirrorRepairDeps, 'core'>): boolean {
  return core.mirrors.byId.values().some(({ complete }) => complete !== undefined)
}

/** In a public network not all nodes can be asked, so the advertisements of mirrors must do. */
export async function isAnyMirrorOnline(shell: MirrorRepairDeps): Promise<boolean> {
  const { mirrorDirectory: directory, stalledMs } = shell.core
  const isAdvertised = (id: string) => mirrorsOf(directory, id, monotonicMs() - stalledMs).length > 0
  if (hasMirrors(shell) || [...directory.mirrors.keys()].some(isAdvertised)) return true
  if (!knowsAllPeers(shell)) return false
  const { answers } = await queryNodes(shell, HAS_MIRRORS, {}, allPeers(shell).online)
  return answers.values().some(Boolean)
}

/** The node of a mirror walks by itself, so that repair does not wait for a `status`. Returns its end. */
export function startMirrorRepair(
  shell: MirrorRepairDeps,
  walk: (options: WalkOptions) => Promise<WalkResult>
): () => void {
  serveQuery(shell, HAS_MIRRORS, () => hasMirrors(shell))
  const abort = new AbortController()
  let previous: string | undefined
  let walked = { token: NO_LOSSES, repeatAtMs: Number.POSITIVE_INFINITY }
  const walkIfDue = async (): Promise<void> => {
    const token = hasMirrors(shell) ? await lossToken(shell) : undefined
    const isSteady = token === previous
    previous = token
    if (token === undefined || token === NO_LOSSES || !isSteady) return
    if (token === walked.token && performance.now() < walked.repeatAtMs) return
    const { gap } = await walk({ signal: abort.signal, isBackground: true })
    walked = {
      token,
      repeatAtMs: gap === undefined ? Number.POSITIVE_INFINITY : performance.now() + RETRY_MS
    }
  }
  const stop = runPeriodically(CHECK_MS, walkIfDue, (error) =>
    shell.log('warn', `cannot repair from this node's mirrors: ${asCairnError(error).message}`)
  )
  return () => {
    stop()
    abort.abort()
  }
}
