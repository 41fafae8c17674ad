/**
 * Concurrent S3 clients that contend for a few keys of a few buckets, and record their history. Each client
 * stays with one machine, so that both sides of a partition keep receiving requests.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { pick, type Random } from '@cairn/core'
import { sampleOf } from '../support/campaign.ts'
import { eventually } from '../support/eventually.ts'
import { type Cluster, encrypts, endpointOf, members, SETTLE_MS } from './cluster.ts'
import type { Call, Operation, OperationType } from './history.ts'
import { perform } from './requests.ts'

/** A client sends bursts of requests, so that they overlap although the load is light. */
const BURST_MAX = 10
const PAUSE_MS_MAX = sampleOf(2_000, 500)
/** A bucket is then replaced and only read, because the check is exponential in writes of unknown outcome. */
const UNKNOWN_WRITES_MAX = 8
/** One burst in this many reads any bucket ever used. */
const REVISIT_ONE_IN = 12

type Step = Exclude<OperationType, 'upload-part' | 'complete-upload'> | 'put-if' | 'delete-if'
type Mix = Partial<Record<Step, number>>

const READS: Mix = { get: 5, list: 2, 'head-bucket': 1 }
const OBJECTS: Mix = {
  get: 46,
  list: 16,
  put: 14,
  'put-if': 12,
  delete: 4,
  'delete-if': 3,
  'create-upload': 2
}
/** Keeps the bucket empty often enough for its deletion to succeed. */
const CHURN: Mix = {
  get: 8,
  list: 6,
  'head-bucket': 6,
  put: 2,
  'put-if': 1,
  delete: 5,
  'create-upload': 1,
  'create-bucket': 4,
  'delete-bucket': 3,
  'list-buckets': 2
}

interface Profile {
  name: string
  encrypted: boolean
  keys: number
  mix: Mix
  /** Its share of the bursts. */
  weight: number
}

const PROFILES: readonly Profile[] = [
  { name: 'plain', encrypted: false, keys: 3, mix: OBJECTS, weight: 4 },
  { name: 'encrypted', encrypted: true, keys: 3, mix: OBJECTS, weight: 2 },
  { name: 'plain-churn', encrypted: false, keys: 1, mix: CHURN, weight: 1 },
  { name: 'encrypted-churn', encrypted: true, keys: 1, mix: CHURN, weight: 1 }
]

interface Bucket {
  name: string
  profile: Profile
  created: boolean
  unknownWrites: number
  /** The value last seen under each key, which conditional writes require. */
  seen: Map<string, string>
}

export interface Workload {
  readonly history: Operation[]
  /** Failed requests that cannot have changed an object. They are not part of the history. */
  readonly failures: Operation[]
  /** Waits until every member has acknowledged another write. */
  progress(): Promise<void>
  stop(): Promise<void>
  /** Reads every bucket through every member, so that the history shows a lost write. */
  readBack(): Promise<void>
}

export function startWorkload(cluster: Cluster, random: Random, clientsPerMachine: number): Workload {
  const history: Operation[] = []
  const failures: Operation[] = []
  const buckets: Bucket[] = []
  let serial = 0
  let stopped = false

  const current = (profile: Profile): Bucket => {
    const last = buckets.findLast((bucket) => bucket.profile === profile)
    if (last !== undefined && last.unknownWrites < UNKNOWN_WRITES_MAX) return last
    const name = `${profile.name}-${buckets.length}`
    buckets.push({ name, profile, created: false, unknownWrites: 0, seen: new Map() })
    return current(profile)
  }

  const send = async (via: number, bucket: Bucket, call: Omit<Call, 'bucket'>): Promise<Operation> => {
    const done = { ...(await perform(endpointOf(cluster, via), { bucket: bucket.name, ...call })), via }
    const { type, key = '', value = '', outcome } = done
    if (outcome === 'unknown' && !mayTakeEffect(done)) failures.push(done)
    else history.push(done)
    if (outcome === 'unknown' && mayTakeEffect(done)) bucket.unknownWrites++
    if (outcome === 'ok' && type === 'create-bucket') bucket.created = true
    if (outcome === 'ok' && ['get', 'put', 'delete'].includes(type)) bucket.seen.set(key, value)
    return done
  }

  const upload = async (via: number, bucket: Bucket, key: string): Promise<Operation> => {
    let done = await send(via, bucket, { type: 'create-upload', key })
    const call = { key, upload: done.upload ?? '', value: `m${++serial}` }
    for (const type of ['upload-part', 'complete-upload'] as const) {
      if (done.outcome === 'ok') done = await send(oneOf(random, members(cluster)), bucket, { type, ...call })
    }
    return done
  }

  const step = (via: number, bucket: Bucket, type: Step): Promise<Operation> => {
    const key = `k${pick(random, bucket.profile.keys)}`
    const value = `v${++serial}`
    const seen = bucket.seen.get(key) || undefined
    switch (type) {
      case 'get':
      case 'delete':
        return send(via, bucket, { type, key })
      case 'put':
        return send(via, bucket, { type, key, value })
      case 'put-if':
        return send(via, bucket, { type: 'put', key, value, if: seen ?? 'absent' })
      case 'delete-if':
        return send(via, bucket, { type: 'delete', key, if: seen ?? value })
      case 'create-upload':
        return upload(via, bucket, key)
      case 'create-bucket':
        // The node's setting decides whether a new bucket is encrypted.
        return send(via, bucket, { type: encrypts(via) === bucket.profile.encrypted ? type : 'head-bucket' })
      default:
        return send(via, bucket, { type })
    }
  }

  const burst = async (via: number): Promise<void> => {
    const revisits = buckets.length > 0 && pick(random, REVISIT_ONE_IN) === 0
    const profiles = PROFILES.flatMap((profile) => Array<Profile>(profile.weight).fill(profile))
    const bucket = revisits ? oneOf(random, buckets) : current(oneOf(random, profiles))
    for (let left = 1 + pick(random, BURST_MAX); left > 0 && !stopped; left--) {
      const mix = bucket.created ? bucket.profile.mix : { ...READS, 'create-bucket': 8 }
      const { outcome } = await step(via, bucket, draw(random, revisits ? READS : mix))
      if (outcome === 'unknown') return
    }
  }

  const client = async (via: number): Promise<void> => {
    while (!stopped) {
      if (cluster.nodes[via] !== undefined) await burst(via)
      await wait(pick(random, PAUSE_MS_MAX))
    }
  }
  const clients = cluster.hub.machines.flatMap((_, via) =>
    Array.from({ length: clientsPerMachine }, () => client(via))
  )

  return {
    history,
    failures,
    async progress() {
      const [from, failedFrom] = [history.length, failures.length]
      await eventually('every node acknowledges a write', SETTLE_MS, (report) => {
        const recent = history.slice(from)
        const writers = recent.filter(({ type, outcome }) => type === 'put' && outcome === 'ok')
        const silent = members(cluster).filter((via) => !writers.some((one) => one.via === via))
        const errors = [...recent, ...failures.slice(failedFrom)].flatMap(({ error }) => error ?? [])
        report(`none on machines ${silent.join(', ')}: ${[...new Set(errors)].join('; ')}`)
        return silent.length === 0 ? true : undefined
      })
    },
    async stop() {
      stopped = true
      await Promise.all(clients)
    },
    async readBack() {
      for (const bucket of buckets) {
        for (const [i, via] of members(cluster).entries()) {
          const get = { type: 'get', key: `k${i % bucket.profile.keys}` } as const
          for (const call of [{ type: 'list' } as const, get]) {
            await eventually(`machine ${via} serves ${bucket.name}`, SETTLE_MS, async (report) => {
              const { error } = await send(via, bucket, call)
              return error === undefined ? true : void report(error)
            })
          }
        }
      }
    }
  }
}

/** An upload is abandoned after a failed step, so only its completion can become visible. */
function mayTakeEffect({ type, error }: Operation): boolean {
  const writes: OperationType[] = ['put', 'delete', 'complete-upload', 'create-bucket', 'delete-bucket']
  return writes.includes(type) && error !== 'ECONNREFUSED'
}

function draw(random: Random, mix: Mix): Step {
  const steps = Object.entries(mix).flatMap(([step, weight]) => Array<Step>(weight).fill(step as Step))
  return oneOf(random, steps)
}

export function oneOf<T>(random: Random, items: readonly T[]): T {
  return items[pick(random, items.length)] as T
}
