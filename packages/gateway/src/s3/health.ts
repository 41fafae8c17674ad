/** Health paths of the S3 port, under Cairn's and MinIO's names. They need no key. */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { CairnError } from '@cairn/core'
import type { Readiness } from '../http/readiness.ts'
import { sendBody } from '../http/streams.ts'

const PATH = /^\/(?:(healthz|readyz)$|minio\/health\/(live|ready|cluster|cluster\/read)(?:\?|$))/

/** A signed request to such a path means a bucket. Undefined for those, and for all other paths. */
export function probeOf({ method, url = '', headers }: IncomingMessage): 'live' | 'ready' | undefined {
  const [, own, minio] = PATH.exec(url) ?? []
  const name = own ?? minio
  if (name === undefined || (method !== 'GET' && method !== 'HEAD')) return undefined
  if (headers.authorization !== undefined || url.includes('Signature=')) return undefined
  return name === 'healthz' || name === 'live' ? 'live' : 'ready'
}

/** Answers 200, or 503 with the reason. */
export async function sendHealth(res: ServerResponse, check: Readiness | undefined): Promise<void> {
  let [status, text] = [200, 'ok']
  try {
    await check?.()
  } catch (error) {
    if (!CairnError.is(error)) throw error
    status = 503
    text = error.message
  }
  sendBody(res, status, 'text/plain; charset=utf-8', `${text}\n`, { 'cache-control': 'no-store' })
}
