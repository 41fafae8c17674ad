/**
 * The repair that follows when a mark reaches unclaimed blocks: a walk of all names claims them again, so
 * that replication covers them. Among friends only their owner can, so the holder asks that person's nodes.
 * Nothing is remembered: if the repair fails or the owner is offline, the next mark reaches the blocks again.
 */
import { setTimeout as wait } from 'node:timers/promises'
import type { PeerId } from '@cairn/core'
import { markSchedule } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { NO_CONTENT, onlineNodes, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import { type ClaimWalkDeps, restoreAllClaims } from './claim-walk.ts'

type RescueDeps = QueryDeps & ClaimWalkDeps

const CLAIM_AGAIN = { subject: 'claim-again', request: NO_CONTENT, response: NO_CONTENT }

export interface Rescues {
  /** Has the nodes with these keys check the claims of their names, in the background. */
  request(signers: readonly PeerId[]): void
}

export function createRescues(shell: RescueDeps, signal: AbortSignal): Rescues {
  let isRequested = false
  let isRunning = false
  let nextMs = Number.NEGATIVE_INFINITY
  const logFailure = (error: unknown): void => {
    if (!signal.aborted) shell.log('warn', `cannot claim rescued blocks: ${asCairnError(error).message}`)
  }
  /** Paced like the marks, because any member can ask for it. */
  const walkWhileRequested = async (): Promise<void> => {
    while (isRequested) {
      await wait(Math.max(0, nextMs - performance.now()), undefined, { signal, ref: false })
      isRequested = false
      const startedMs = performance.now()
      await restoreAllClaims(shell, { signal, isBackground: false }).catch(logFailure)
      nextMs = markSchedule(nextMs, { startedMs, finishedMs: performance.now() }).nextMs
    }
  }
  const claimAgain = (): void => {
    isRequested = true
    if (isRunning) return
    isRunning = true
    void walkWhileRequested()
      .catch(logFailure)
      .finally(() => {
        isRunning = false
      })
  }
  serveQuery(shell, CLAIM_AGAIN, () => {
    claimAgain()
    return {}
  })
  return {
    request(signers) {
      const { id: self, claimer } = shell
      if (signers.includes(claimer.id)) claimAgain()
      const owners = onlineNodes(shell).filter((id) => id !== self && signers.includes(id))
      queryNodes(shell, CLAIM_AGAIN, {}, owners).catch(logFailure)
    }
  }
}
