/**
 * Admission control for downloads: a bounded number run, and the rest queue. While requests are queued, a
 * download whose client has stalled is disconnected. A paused media player resumes with a range request.
 */
import type { ServerResponse } from 'node:http'
import { createSemaphore } from '@cairn/node'
import { SELF_LIMITED } from '../http/download.ts'
import { HttpError } from './http-error.ts'

/** Limit on concurrent downloads, each with up to 16 blocks in memory. */
const ANSWERS_MAX = 64
/** Queue limit. Further requests get 503. */
const WAITING_MAX = 1_024
/** Stall time after which a download may be disconnected, ms. Above a round trip and a retransmission. */
const IDLE_MS = 5_000
/** Interval between stall checks while requests are queued, ms. */
const POLL_MS = 250

/** Runs the work once it is admitted. @throws HttpError if the queue is full */
export type Admission = (res: ServerResponse, signal: AbortSignal, work: () => Promise<void>) => Promise<void>

export function createAdmission(nowMs: () => number, answersMax = ANSWERS_MAX): Admission {
  const slots = createSemaphore(answersMax, {
    waitingMax: WAITING_MAX,
    refusal: () => new HttpError(503, `${answersMax} transfers are in progress`, { 'retry-after': '5' })
  })
  /** Bytes sent to each client when it last made progress. */
  const running = new Map<ServerResponse, { bytes: number; atMs: number }>()
  /** Runs while requests wait. Shared, because a timer for each of 1,000 would keep a CPU busy. */
  let timer: NodeJS.Timeout | undefined

  const cutIdle = (): void => {
    if (slots.waiting === 0) {
      clearInterval(timer)
      timer = undefined
      return
    }
    for (const [res, seen] of running) {
      const bytes = res.socket?.bytesWritten ?? 0
      if (!res.writableNeedDrain || bytes !== seen.bytes) running.set(res, { bytes, atMs: nowMs() })
      else if (nowMs() - seen.atMs >= IDLE_MS) res.destroy()
    }
  }
  return async (res, signal, work) => {
    const admitted = slots.acquire(1, signal)
    if (slots.waiting > 0) timer ??= setInterval(cutIdle, POLL_MS).unref()
    const leave = await admitted
    running.set(res, { bytes: -1, atMs: nowMs() })
    res.once(SELF_LIMITED, () => {
      running.delete(res)
      leave()
    })
    try {
      await work()
    } finally {
      running.delete(res)
      leave()
    }
  }
}
