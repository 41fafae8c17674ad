/** The S3 client of a site, as a process: it takes a `Load` as its argument, and prints a `LoadResult`. */
import { randomBytes } from 'node:crypto'
import { setTimeout as wait } from 'node:timers/promises'
import { until } from '../daemons.ts'
import { type Endpoint, send } from '../s3-client.ts'

export interface Load {
  endpoint: Endpoint
  /** The number of PUTs, how many run at once, and the size of each. */
  count: number
  clients: number
  bytes: number
  /** Whether another client makes small PUTs and GETs meanwhile. */
  withSmall?: boolean
}

export interface LoadResult {
  seconds: number
  /** The durations of the successful requests, s. */
  large: number[]
  small: number[]
  errors: string[]
}

const SMALL_BYTES = 4_096
const SMALL_PAUSE_MS = 500

const { endpoint, count, clients, bytes, withSmall } = JSON.parse(process.argv[2] ?? '') as Load
const result: LoadResult = { seconds: 0, large: [], small: [], errors: [] }

async function timed(durations: number[], method: string, key: string, body?: Buffer): Promise<void> {
  const sinceMs = performance.now()
  await send(endpoint, method, key, body).then(
    () => durations.push((performance.now() - sinceMs) / 1_000),
    (error: Error) => result.errors.push(error.message)
  )
}

await until('the bucket exists', () => send(endpoint, 'HEAD', '').catch(() => send(endpoint, 'PUT', '')))
await until('the bucket is writable', () => send(endpoint, 'PUT', 'small', randomBytes(SMALL_BYTES)))
const bodies = Array.from({ length: count }, () => randomBytes(bytes)).entries()
const startedMs = performance.now()
const uploading = Array.from({ length: clients }, async () => {
  for (const [i, body] of bodies) await timed(result.large, 'PUT', `large-${i}`, body)
})
const uploaded = Promise.all(uploading).then(() => {
  result.seconds = (performance.now() - startedMs) / 1_000
})
for (let i = 0; withSmall === true && result.seconds === 0; i++) {
  await wait(SMALL_PAUSE_MS)
  await Promise.all([
    timed(result.small, 'PUT', `small-${i}`, randomBytes(SMALL_BYTES)),
    timed(result.small, 'GET', 'small')
  ])
}
await uploaded
console.log(JSON.stringify(result))
