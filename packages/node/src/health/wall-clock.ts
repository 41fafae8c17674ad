/**
 * Evidence on this machine's clock, for the core's `clockFault`: the time that the last run has stored, and
 * the clocks of a few peers. Both are refreshed only when needed, so an idle node writes and sends nothing.
 */
import { join } from 'node:path'
import type { ClockProblem } from '@cairn/blocks/api'
import { CairnError, CLOCK_TOLERANCE_MS, type ClockFault, clockFault } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { serialQueue } from '../base/serial-queue.ts'
import { within } from '../base/within.ts'
import { readTime, writeTime } from '../home/time-file.ts'
import type { Shell } from '../shell/shell.ts'
import type { WallClock } from '../shell/surroundings.ts'

const FILE = 'latest-time'
/** Peers whose clocks are read. With this node's own, the median of five survives two wrong clocks. */
const PEERS_MAX = 4
/** Age at which a reading of the peers is repeated, ms. Sooner if it has no peer or shows a fault. */
const READING_MS = { settled: 60_000, doubtful: 2_000 }
/** Wait for a reading that may change the verdict, ms. A cut link must not stall requests. */
const WAIT_MS = 1_000
/** Least interval between writes of the time while it is in use, ms. */
const SAVE_MS = 24 * 3_600_000

const SET_CLOCK = 'set the clock of that machine, or turn on its time synchronisation (NTP)'

export interface WallClockDeps extends Pick<Shell, 'log'> {
  home: string
  /** How far the clocks of up to `count` trusted peers are ahead of this one. */
  measure(count: number): Promise<readonly { aheadMs: number }[]>
}

export interface OpenWallClock extends WallClock {
  /** Stores the time, if it is plausible and has moved. Call at the start and the stop. Never rejects. */
  save(): Promise<void>
}

export async function openWallClock({ home, log, measure }: WallClockDeps): Promise<OpenWallClock> {
  const path = join(home, FILE)
  const startMs = performance.now()
  const serial = serialQueue()
  /** Only an earlier run's time is evidence: within a run, a clock that goes back is being corrected. */
  let storedMs = await readTime(path)
  let savedMs = storedMs ?? 0
  /** The peers' clocks minus the monotonic clock, so that a change of this clock takes effect at once. */
  let offsets: number[] = []
  let reading = { done: Promise.resolve(), atMs: Number.NEGATIVE_INFINITY }
  let hasWarned = false

  const fault = (): ClockFault | undefined => {
    const monotonicMs = performance.now()
    const peersMs = offsets.map((offset) => offset + monotonicMs)
    const found = clockFault({ nowMs: Date.now(), storedMs, uptimeMs: monotonicMs - startMs, peersMs })
    // A stored time that was overruled stays so when the peers go offline.
    if (found === undefined && storedMs !== undefined && storedMs > Date.now()) storedMs = undefined
    return found
  }
  const currentProblem = (): ClockProblem | undefined => {
    const found = fault()
    const problem = found && problemOf(found)
    if (problem !== undefined && !hasWarned) log('warn', `${problem.message}: ${problem.hint}`)
    hasWarned = problem !== undefined
    return problem
  }
  const saveIfBehindBy = async (marginMs: number): Promise<void> => {
    const nowMs = Date.now()
    const isCurrent = nowMs - savedMs < marginMs && savedMs - nowMs < CLOCK_TOLERANCE_MS
    if (currentProblem() !== undefined || isCurrent) return
    savedMs = nowMs
    await serial(() => writeTime(path, nowMs)).catch((error: unknown) =>
      log('warn', `could not save the time: ${asCairnError(error).message}`)
    )
  }
  const readPeers = async (): Promise<void> => {
    const peers = await measure(PEERS_MAX).catch((error: unknown) => {
      if (!CairnError.is(error)) log('error', asCairnError(error).message) // else this node is stopping
      return []
    })
    offsets = peers.map(({ aheadMs }) => Date.now() + aheadMs - performance.now())
  }
  const problem = async (): Promise<ClockProblem | undefined> => {
    const isDoubtful = offsets.length === 0 || fault() !== undefined
    if (performance.now() - reading.atMs >= READING_MS[isDoubtful ? 'doubtful' : 'settled'])
      reading = { done: within(WAIT_MS, readPeers()), atMs: performance.now() }
    if (isDoubtful) await reading.done
    return currentProblem()
  }
  const refuse = (action: string, found: ClockProblem | undefined): void => {
    if (found === undefined) return
    throw new CairnError('CLOCK_UNCONFIRMED', `cannot ${action}: ${found.message}`, { hint: found.hint })
  }
  return {
    problem,
    async check(action) {
      refuse(action, await problem())
      await saveIfBehindBy(SAVE_MS)
    },
    checkNow: (action) => refuse(action, currentProblem()),
    plausibleMs: () => Math.floor(fault()?.earliestMs ?? Date.now()),
    save: () => saveIfBehindBy(CLOCK_TOLERANCE_MS)
  }
}

function problemOf({ evidence, earliestMs }: ClockFault): ClockProblem {
  const reasons = {
    peers: `most other nodes have ${minuteText(earliestMs)}`,
    stored: `the node was already running around ${minuteText(earliestMs)}`,
    release: 'this version of Cairn is newer than that'
  }
  const ifRight =
    evidence === 'stored'
      ? `; if it is right, stop the node and delete the file ${FILE} in its data directory`
      : ''
  return {
    earliestMs: Math.floor(earliestMs),
    message: `the node's clock shows ${minuteText(Date.now())}, but ${reasons[evidence]}`,
    hint: SET_CLOCK + ifRight
  }
}

const minuteText = (ms: number): string => `${new Date(ms).toISOString().slice(0, 16).replace('T', ' ')} UTC`
