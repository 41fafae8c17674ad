/**
 * Keep-alive for botocore, and so the AWS CLI, which gives up when one socket operation takes 60 s. Behind a
 * slow line a request takes minutes. Other clients get neither measure: those in Go refuse a sixth interim
 * response, and limit the time after their last write, which reading ahead would lengthen.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createSemaphore, type Release } from '@cairn/node'
import { isProxied } from '../http/proxies.ts'
import { bodyQueueOf } from '../http/request-body.ts'

const MIB = 1024 * 1024
/** Bytes read ahead per interval. Linux wakes a sender once a third of its 4 MiB buffer is free. */
const STEP_BYTES = MIB
/** Memory of this process for reading ahead: most of the AWS CLI's ten parts of 8 MiB. */
const memory = createSemaphore(64 * MIB)
/** Interim responses are sent every so many intervals, so that few requests ever see one. */
const INTERIM_INTERVALS = 3

export function keepAliveIfImpatient(req: IncomingMessage, res: ServerResponse, everyMs: number): void {
  const { headers, httpVersion } = req
  if (httpVersion !== '1.1' || !/botocore|aws-cli/i.test(headers['user-agent'] ?? '')) return
  readAheadSlowly(req, res, everyMs)
  // A proxy that has not requested an interim response may take it for the final one.
  if (headers.expect === undefined && isProxied(req)) return
  // Each resets the client's read timeout.
  const timer = setInterval(() => {
    if (!res.headersSent) res.writeContinue()
  }, INTERIM_INTERVALS * everyMs)
  res.once('close', () => clearInterval(timer))
}

/** Reads one more step of the body in each interval in which backpressure has let less than that through. */
function readAheadSlowly(req: IncomingMessage, res: ServerResponse, everyMs: number): void {
  const permits: Release[] = []
  let consumed = 0
  const timer = setInterval(() => {
    const queue = bodyQueueOf(req)
    if (queue === undefined || req.complete) return
    const isBlocked = req.isPaused() && queue.consumed() - consumed < STEP_BYTES
    consumed = queue.consumed()
    const permit = isBlocked ? memory.tryAcquire(STEP_BYTES) : undefined
    if (permit === undefined) return
    permits.push(permit)
    queue.extend(STEP_BYTES)
  }, everyMs)
  res.once('close', () => {
    clearInterval(timer)
    for (const release of permits) release()
  })
}
