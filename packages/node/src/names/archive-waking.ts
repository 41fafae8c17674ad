/**
 * Loads the archived refs that need work: those that are due, and after a change of the network those of
 * the partitions that it concerns. Each of the two waits until the core has worked off its last batch.
 */
import { setTimeout as delay, setImmediate as yieldToEventLoop } from 'node:timers/promises'
import { DUE_AT_START, partitionsToWake } from '@cairn/core'
import type { Partition } from '../home/archive-partitions.ts'
import type { ArchiveStore } from '../home/ref-archive.ts'
import { background } from '../shell/background.ts'
import { monotonicMs } from '../shell/loop.ts'
import type { Shell } from '../shell/shell.ts'

type WakingDeps = Pick<Shell, 'core' | 'dispatch' | 'eventsProcessed' | 'usable' | 'during' | 'log'>

/** Refs that are loaded in one step, which takes about 20 ms. */
const BATCH = 256
/** Refs that one job may have loaded for work that is still running. */
const WOKEN_MAX = 2_048
const POLL_MS = 250
/** Partitions between two yields to the event loop. */
const SLICE = 1_024

/** Returns the function to call for each `tend-archive`, and the one that stops all work. */
export function createArchiveWaking(shell: WakingDeps, archive: ArchiveStore) {
  let isStopped = false
  let view: string | undefined
  let reviewed: string | undefined
  /** No ref is due before this time, unless the archive has had more batches since. */
  let quiet = { untilMs: 0, batches: 0 }
  const running = new Set<() => Promise<void>>()

  /** Returns the function that loads refs, and waits while too many of those have unfinished work. */
  const createWaker = (isOver: () => boolean) => {
    const { table, archiving } = shell.core.refs
    let woken: string[] = []
    return async (ids: readonly string[]): Promise<void> => {
      const cold = ids.filter((id) => !table.stored.has(id))
      if (cold.length === 0) return
      shell.dispatch({ type: 'ref-wake', ids: cold })
      await shell.eventsProcessed()
      woken.push(...cold)
      while (woken.length >= WOKEN_MAX && !isOver()) {
        await delay(POLL_MS)
        woken = woken.filter((id) => archiving.woken.has(id))
      }
    }
  }
  const wakeDue = async (): Promise<void> => {
    const wake = createWaker(() => isStopped)
    const batches = archive.batches()
    let hasDue = false
    for (let after: { dueMs: number } = { dueMs: DUE_AT_START + 1 }; !isStopped;) {
      const refs = await archive.dueRefs(after, hasDue ? BATCH : 1)
      const due = refs.filter(({ dueMs }) => dueMs <= Date.now())
      const last = due.at(-1)
      if (last === undefined) {
        quiet = { untilMs: refs[0]?.dueMs ?? Number.POSITIVE_INFINITY, batches }
        return
      }
      await wake(due.map(({ id }) => id))
      ;[after, hasDue] = [last, true]
    }
  }
  const review = async (): Promise<void> => {
    const begun = view
    const isOver = () => isStopped || view !== begun
    const wake = createWaker(isOver)
    const partitions = [...(await archive.partitions()).within()]
    for (let at = 0; at < partitions.length && !isOver(); at += SLICE) {
      const wanted = partitions.slice(at, at + SLICE).filter(partitionsToWake(shell.core, monotonicMs()))
      for (const partition of wanted) if (!isOver()) await wake(await idsOf(archive, partition))
      await yieldToEventLoop()
    }
    reviewed = isOver() ? undefined : begun
  }
  const start = (job: () => Promise<void>): void => {
    if (running.has(job)) return
    running.add(job)
    background(
      shell,
      job().finally(() => running.delete(job))
    )
  }
  return {
    tend(current: string): void {
      view = current
      if (isStopped || archive.isEmpty()) return
      if (Date.now() >= quiet.untilMs || archive.batches() !== quiet.batches) start(wakeDue)
      if (reviewed !== view) start(review)
    },
    stop(): void {
      isStopped = true
    }
  }
}

async function idsOf(archive: ArchiveStore, { slot, classId }: Partition): Promise<string[]> {
  const summaries = await archive.summariesWith(slot.toString(16).padStart(4, '0'))
  return summaries.filter((summary) => summary.classId === classId).map(({ id }) => id)
}
