/** Admission of the file gateway's downloads. An evicted media player resumes with a range request. */
import type { ServerResponse } from 'node:http'
import { createAdmission } from '../http/admission.ts'
import { SELF_LIMITED } from '../http/download.ts'
import { HttpError } from './http-error.ts'

/** Limit on concurrent downloads, each with up to 16 blocks in memory. */
const TRANSFERS_MAX = 64

/** Runs the work once it is admitted. @throws HttpError if the queue is full */
export type Limiter = (res: ServerResponse, signal: AbortSignal, work: () => Promise<void>) => Promise<void>

export function createLimiter(capacity = TRANSFERS_MAX): Limiter {
  const admission = createAdmission(capacity, {
    refusal: () => new HttpError(503, `${capacity} transfers are in progress`, { 'retry-after': '5' })
  })
  return async (res, signal, work) => {
    const progress = () => (res.writableNeedDrain ? res.socket?.bytesWritten : undefined)
    const release = await admission.acquire({ progress, evict: () => res.destroy() }, signal)
    res.once(SELF_LIMITED, release)
    await work().finally(release)
  }
}
