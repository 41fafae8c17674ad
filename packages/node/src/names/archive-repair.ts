/**
 * Maintenance of the archive: recovery after a failed read, the check of all rows, and compaction.
 * The check runs every week, after any damage, and with a scrub. Each repair is logged, and makes the node
 * catch up before it deletes anything. Lost pins then return from the other nodes by anti-entropy.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { type CairnError, counted, latestCounter } from '@cairn/core'
import { pauseAfter } from '../base/duty-cycle.ts'
import { asCairnError } from '../base/errors.ts'
import { CHECK_START, type CheckPosition } from '../home/archive-check.ts'
import type { ArchiveStore, Findings, Repairer } from '../home/ref-archive.ts'
import type { Shell } from '../shell/shell.ts'

type RepairDeps = Pick<Shell, 'core' | 'dispatch' | 'eventsProcessed' | 'usable' | 'log'>

/** As for the scrub of blocks. */
const CHECK_INTERVAL_MS = 7 * 86_400_000
/** The first and the longest pause after a failure, ms. */
const RETRY_MS = 1_000
const RETRY_MS_MAX = 60_000
const POLL_MS = 20

const SUBJECT = 'the table of pins and removed names (refs/archive)'

export interface ArchiveRepair {
  /** Starts the check or the compaction, if one is due. */
  tend(): void
  /** Checks the whole archive without pauses. @throws CairnError of the disk, or the signal's reason */
  checkNow(signal?: AbortSignal): Promise<void>
  stop(): void
}

export function createArchiveRepair(shell: RepairDeps, archive: ArchiveStore): ArchiveRepair {
  const { table, voter } = shell.core.refs
  let isStopped = false
  /** Infinite while the maintenance runs. */
  let tendAtMs = 0
  let recovered: Promise<void> = Promise.resolve()

  const repairer: Repairer = {
    reading: table,
    async recordDamage() {
      shell.dispatch({ type: 'ref-archive-damaged' })
      await shell.eventsProcessed()
      const { count } = latestCounter(voter)
      while (voter.announcement === undefined || latestCounter(voter.announcement).count < count) {
        shell.usable()
        await delay(POLL_MS)
      }
    }
  }
  const report = ({ rows, lost }: Findings): void => {
    if (rows === 0) return
    const loss =
      lost === 0
        ? 'No record was lost'
        : `It has lost ${counted(lost, 'record')}, which other nodes may still have`
    shell.log('error', `${SUBJECT} was damaged, and is repaired. ${loss}. Check the disk`)
  }
  const recover = async (cause: CairnError): Promise<void> => {
    if (cause.code !== 'BUSY') shell.log('error', `this node cannot read ${SUBJECT}: ${cause.message}`)
    for (let pauseMs = RETRY_MS; !isStopped; pauseMs = Math.min(2 * pauseMs, RETRY_MS_MAX)) {
      try {
        const result = await archive.recover(repairer)
        report(result)
        if (result.isRebuilt)
          shell.log(
            'error',
            `${SUBJECT} was rebuilt from its readable rows, and kept as refs/archive.damaged`
          )
        // Some may have been due at the start.
        shell.dispatch({ type: 'ref-wake', ids: result.ids })
        return
      } catch (error) {
        if (isStopped) return
        const reason = asCairnError(error).message
        shell.log('error', `this node serves no names until it can use ${SUBJECT}, and will retry: ${reason}`)
        await delay(pauseMs, undefined, { ref: false })
      }
    }
  }
  const check = async (afterStep: (workMs: number) => unknown): Promise<void> => {
    let { rows, lost } = await archive.checkSums()
    try {
      for (let position: CheckPosition | undefined = CHECK_START; position !== undefined;) {
        const startedMs = performance.now()
        const step = await archive.check(position, repairer)
        ;[rows, lost, position] = [rows + step.rows, lost + step.lost, step.next]
        await afterStep(performance.now() - startedMs)
      }
    } finally {
      report({ rows, lost })
    }
  }
  const maintain = async (): Promise<void> => {
    const checkedMs = archive.checkedMs()
    const isDue = checkedMs !== undefined && Math.abs(Date.now() - checkedMs) >= CHECK_INTERVAL_MS
    if (isDue || checkedMs === 0)
      await check((workMs) => delay(pauseAfter(workMs), undefined, { ref: false }))
    if (isDue || !checkedMs) await archive.setCheckedMs(Date.now())
    await archive.compactIfDue()
  }

  archive.onFailure((cause) => {
    // A read fails in the middle of a step of the core.
    recovered = recovered.then(() => recover(cause))
  })
  return {
    tend() {
      if (isStopped || archive.isEmpty() || performance.now() < tendAtMs) return
      tendAtMs = Number.POSITIVE_INFINITY
      // Shutdown does not wait for it: the archive's queue ends it.
      maintain().then(
        () => {
          tendAtMs = 0
        },
        (error: unknown) => {
          tendAtMs = performance.now() + RETRY_MS_MAX
          if (!isStopped) shell.log('warn', `could not check ${SUBJECT}: ${asCairnError(error).message}`)
        }
      )
    },
    async checkNow(signal) {
      if (archive.isEmpty()) return
      try {
        await check(() => signal?.throwIfAborted())
      } catch (error) {
        if (asCairnError(error).code !== 'STORE_DAMAGED') throw error
        // The rebuilding checks every row.
        await archive.recover(repairer)
      }
    },
    stop() {
      isStopped = true
    }
  }
}
