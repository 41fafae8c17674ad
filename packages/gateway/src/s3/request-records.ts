/** Records of finished S3 requests, for the access log and the metrics. They hold no secret or signature. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { type Durations, observe } from '../http/histogram.ts'
import { declaredLength } from './body.ts'

/** nginx's status for a client that disconnected before the response was complete. */
const DISCONNECTED = 499

export interface S3RequestRecord {
  /** The start, ms since 1970. */
  atMs: number
  requestId: string
  /** The client's IP address. If that is unknown, the proxy's. */
  address: string
  method: string
  /** The name in AWS's API reference, `Health`, `Preflight` or `Unknown`. */
  operation: string
  bucket?: string
  key?: string
  /** Absent unless the signature was valid. */
  accessKeyId?: string | undefined
  status: number
  /** The S3 error code. */
  error?: string
  /** The declared lengths of the request's and the response's body. 0 if there is none. */
  bytesIn: number
  bytesOut: number
  ms: number
  userAgent?: string | undefined
}

/** The part of a record that the dispatcher fills in as it learns it. */
type RequestDetails = Pick<S3RequestRecord, 'operation' | 'bucket' | 'key' | 'accessKeyId' | 'error'>

const RECORD = Symbol('request record')
type RecordedResponse = ServerResponse & { [RECORD]?: S3RequestRecord }

/** Adds to the record of a request, if one is made. */
export function annotateRequest(res: RecordedResponse, more: Partial<RequestDetails>): void {
  if (res[RECORD] !== undefined) Object.assign(res[RECORD], more)
}

/** Reports the record when the response ends or its connection closes. */
export function recordRequest(
  req: IncomingMessage,
  res: RecordedResponse,
  {
    atMs,
    requestId,
    address,
    report
  }: Pick<S3RequestRecord, 'atMs' | 'requestId' | 'address'> & { report: RecordSink }
): void {
  const startedMs = performance.now()
  const { method = 'GET', headers } = req
  const record: S3RequestRecord = {
    atMs,
    requestId,
    address,
    method,
    operation: 'Unknown',
    status: DISCONNECTED,
    bytesIn: 0,
    bytesOut: 0,
    ms: 0,
    userAgent: headers['user-agent']
  }
  res[RECORD] = record
  res.on('close', () => {
    if (res.writableEnded) record.status = res.statusCode
    else if (record.error !== undefined) record.status = 500 // it failed after its response had begun
    record.bytesIn = declaredLength(req) || 0
    record.bytesOut = (method !== 'HEAD' && Number(res.getHeader('content-length'))) || 0
    record.ms = performance.now() - startedMs
    report({ ...record }) // a request whose client is gone may still annotate it
  })
}

export type RecordSink = (record: S3RequestRecord) => void

export interface RequestTotals {
  operation: string
  status: number
  requests: number
  seconds: number
}

/** Per node: totals by operation and status, of which there are a fixed number, and durations. */
const STATISTICS = new WeakMap<object, { totals: Map<string, RequestTotals>; durations: Durations }>()

/** Adds a request to the statistics of a node. */
export function countRequest(node: object, { operation, status, ms }: S3RequestRecord): void {
  const all = STATISTICS.get(node) ?? { totals: new Map<string, RequestTotals>(), durations: new Map() }
  const name = `${operation} ${status}`
  const totals = all.totals.get(name) ?? { operation, status, requests: 0, seconds: 0 }
  totals.requests++
  totals.seconds += ms / 1_000
  all.totals.set(name, totals)
  observe(all.durations, operation, ms)
  STATISTICS.set(node, all)
}

export function requestTotalsOf(node: object): RequestTotals[] {
  return [...(STATISTICS.get(node)?.totals.values() ?? [])]
}

export function requestDurationsOf(node: object): Durations {
  return STATISTICS.get(node)?.durations ?? new Map()
}
