/**
 * Linearizability of conditional S3 writes. Several writers create, replace and delete a few objects through
 * all nodes, while each node is killed and restarted, and finally all at once. No acknowledged write may be
 * lost, and only one of two competing writes may succeed.
 */
// limit: 300 s
// beside others
import { hash } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import {
  CreateBucketCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  PutObjectCommand,
  type S3Client,
  S3ServiceException
} from '@aws-sdk/client-s3'
import type { S3Key } from '@cairn/client'
import { pick, type Random, seeded } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { restAfter } from '../packages/node/test/support/rounds.ts'
import { eventually } from './support/eventually.ts'
import { type Operation, unexplained } from './support/linear.ts'
import { clientOf, kill, met, type Node, type World, withNodes } from './support/nodes.ts'
import { s3ClientOf, WITH_S3 } from './support/s3.ts'

/** `CAIRN_ROUNDS=20` kills each node 20 times. `CAIRN_SEED` seeds the writers. */
const ROUNDS = Number(process.env.CAIRN_ROUNDS ?? 1)
const SEED = Number(process.env.CAIRN_SEED ?? 1)
const NODES = 3
const WRITERS = 6
const KEYS = ['counter', 'a lock', 'état/ü']
const BUCKET = 'shared'
/** Writes to acknowledge while a node is down, and again after its restart. */
const WRITES_BETWEEN = 5
/** Deadline for those writes, even if the bucket leader is dead. */
const WRITES_MS = 90_000
/** Request timeout, after which the outcome counts as unknown. */
const ANSWER_MS = 20_000
/** Back-off after a request without a response, as real clients do. */
const PAUSE_MS = 100
/** One in this many writes is a delete. */
const REMOVED_OF = 5

interface Site {
  world: World
  key: S3Key
  nodes: Node[]
  /** One client per node, replaced when the node restarts. */
  clients: S3Client[]
  reported: Map<string, Operation[]>
  /** Unknown outcomes since the last fault, counted by cause. */
  open: Map<string, number>
  /** True once there will be no more faults. */
  calm: boolean
}

const etagOf = (body: string) => `"${hash('md5', body)}"`
const all = ({ reported }: Site) => [...reported.values()].flat()
const acknowledged = (site: Site) =>
  all(site).filter(({ kind, outcome }) => kind !== 'read' && outcome === 'done').length

/** A request's outcome. @throws any error other than a rejection, an offline node or a lost quorum */
async function outcomeOf({ open }: Site, work: Promise<unknown>): Promise<Operation['outcome']> {
  try {
    await work
    return 'done'
  } catch (error) {
    if (error instanceof assert.Assertion) throw error
    if (error instanceof S3ServiceException) {
      const status = error.$metadata.httpStatusCode
      if (status === 412 || error.name === 'NoSuchKey') return 'refused'
      if (status !== 503) throw error
    }
    const { name, message } = error as Error // a missing or partial response is a connection error
    const why = `${name} ${message}`
    open.set(why, (open.get(why) ?? 0) + 1)
    await pause(PAUSE_MS)
    return 'open'
  }
}

async function read(site: Site, client: S3Client, Key: string): Promise<string | undefined> {
  const startedMs = performance.now()
  let etag = ''
  const outcome = await outcomeOf(
    site,
    (async () => {
      const object = await client.send(new GetObjectCommand({ Bucket: BUCKET, Key }), limited())
      const body = (await object.Body?.transformToString()) ?? ''
      etag = object.ETag ?? ''
      assert.is(etagOf(body), etag, 'the bytes are those of the etag')
    })()
  )
  if (outcome === 'open') return undefined
  const operation = {
    kind: 'read',
    startedMs,
    endMs: performance.now(),
    left: '',
    outcome: 'done'
  } as const
  site.reported.get(Key)?.push({ ...operation, expected: etag })
  return etag
}

const limited = () => ({ abortSignal: AbortSignal.timeout(ANSWER_MS) })

/** Creates, replaces or deletes the object, provided that its ETag still matches. */
async function change(
  site: Site,
  client: S3Client,
  { Key, expected, body }: { Key: string; expected: string; body: string | undefined }
): Promise<void> {
  const object = { Bucket: BUCKET, Key }
  const condition = expected === '' ? { IfNoneMatch: '*' } : { IfMatch: expected }
  const startedMs = performance.now()
  const work =
    body === undefined
      ? client.send(new DeleteObjectCommand({ ...object, IfMatch: expected }), limited())
      : client.send(new PutObjectCommand({ ...object, ...condition, Body: body }), limited())
  const outcome = await outcomeOf(site, work)
  site.reported.get(Key)?.push({
    kind: body === undefined ? 'delete' : 'put',
    startedMs,
    endMs: performance.now(),
    expected,
    left: body === undefined ? '' : etagOf(body),
    outcome
  })
}

/** Reads through one node and writes through the next, so that other writers can interleave. */
async function write(site: Site, writer: number, random: Random): Promise<void> {
  for (let i = 0; !site.calm; i++) {
    const Key = KEYS[pick(random, KEYS.length)] as string
    const [from, to] = [0, 1].map((more) => site.clients[(writer + i + more) % NODES] as S3Client)
    const startMs = performance.now()
    const expected = await read(site, from as S3Client, Key)
    if (expected === undefined) continue
    const removes = expected !== '' && pick(random, REMOVED_OF) === 0
    const body = removes ? undefined : `${i} of writer ${writer}`
    await change(site, to as S3Client, { Key, expected, body })
    await restAfter(startMs)
  }
}

const causesOf = ({ open }: Site) => [...open].map(([why, times]) => `${times} times ${why}`)

/** A node that has just restarted may answer 503, but a lost object stays unreadable. */
async function untilRead(site: Site, client: S3Client, key: string): Promise<void> {
  site.open.clear()
  await eventually(`${key} is readable`, WRITES_MS, async (report) => {
    const etag = await read(site, client, key)
    report(causesOf(site).join('; '))
    return etag === undefined ? undefined : true
  })
  if (site.open.size > 0) console.log(`${key} was read after ${causesOf(site).join('; ')}`)
}

async function untilWritten(site: Site, when: string): Promise<void> {
  const wanted = acknowledged(site) + WRITES_BETWEEN
  site.open.clear()
  await eventually(`${WRITES_BETWEEN} more writes are acknowledged ${when}`, WRITES_MS, (report) => {
    report([`${wanted - acknowledged(site)} are missing`, ...causesOf(site)].join('; '))
    return acknowledged(site) >= wanted ? true : undefined
  })
}

async function comeBack(site: Site, i: number): Promise<void> {
  const node = await site.world.restart(site.nodes[i] as Node)
  site.nodes[i] = node
  site.clients[i]?.destroy()
  site.clients[i] = await s3ClientOf(node, site.key)
}

async function harass(site: Site): Promise<void> {
  await untilWritten(site, 'before anything happens')
  for (let n = 0; n < ROUNDS * NODES; n++) {
    await kill([site.nodes[n % NODES] as Node])
    await untilWritten(site, 'with a node killed')
    await comeBack(site, n % NODES)
    await met(site.nodes)
    await untilWritten(site, 'with it back')
  }
  await kill(site.nodes)
  await Promise.all(site.nodes.map((_, i) => comeBack(site, i)))
  await untilWritten(site, 'after all were killed')
  await met(site.nodes) // the final reads go through every node
}

const writers = suite('writers of S3 objects')

writers('the checker finds a lost write, two winners and a stale read', () => {
  const base = { kind: 'put', startedMs: 0, endMs: 1, outcome: 'done' } as const
  const [a, b] = [
    { ...base, expected: '', left: 'a' },
    { ...base, startedMs: 2, endMs: 3, expected: 'a', left: 'b' }
  ]
  const found = (expected: string, startedMs = 4): Operation => {
    return { ...base, kind: 'read', startedMs, endMs: startedMs + 1, expected, left: '' }
  }
  assert.is(unexplained([a, b, found('b')]), undefined)
  assert.equal(unexplained([a, b, found('a')]), found('a'), 'lost')
  assert.is(unexplained([a, b, found('a', 2)]), undefined, 'at the same time as the write')
  assert.ok(unexplained([a, b, { ...b, left: 'c' }]), 'two winners')
  assert.is(unexplained([a, b, { ...b, left: 'c', outcome: 'refused' }]), undefined)
  assert.ok(unexplained([a, { ...b, outcome: 'refused' }]), 'refused for no reason')
  assert.is(unexplained([a, { ...b, outcome: 'open' }, found('a'), found('b', 6)]), undefined, 'late')
  assert.ok(unexplained([a, { ...b, outcome: 'open' }, found('b'), found('a', 6)]), 'undone')
  const removed: Operation = { ...b, kind: 'delete', left: '' }
  assert.is(unexplained([a, removed, removed, found('')]), undefined, 'removed twice')
  assert.ok(unexplained([a, removed, found('a')]), 'not removed')
})

writers('the checker backtracks past many deletes without a response', () => {
  const put = { kind: 'put', startedMs: 0, endMs: 9, expected: '', outcome: 'done' } as const
  const remove = { ...put, kind: 'delete', left: '' } as const
  // Ordering b before a is a dead end, which only the read reveals.
  const history: Operation[] = [
    ...Array.from({ length: 40 }, (): Operation => ({ ...remove, expected: 'old', outcome: 'open' })),
    { ...put, left: 'a' },
    { ...remove, expected: 'a' },
    { ...put, left: 'b' },
    { ...remove, expected: 'b', outcome: 'open' }
  ]
  const read = { ...put, kind: 'read', startedMs: 10, endMs: 11, left: '' } as const
  assert.is(unexplained([...history, { ...read, expected: 'b' }]), undefined)
  assert.ok(unexplained([...history, { ...read, expected: 'c' }]), 'never written')
})

writers(
  'no acknowledged write is lost, and no two writers both win, while nodes crash and restart',
  withNodes(async (world) => {
    const nodes = await world.network(NODES, { flags: [...WITH_S3, '--repair-delay', '1s'] })
    const key = await clientOf(nodes).s3Keys.add()
    const clients = await Promise.all(nodes.map((node) => s3ClientOf(node, key)))
    const reported = new Map(KEYS.map((name): [string, Operation[]] => [name, []]))
    const site: Site = { world, key, nodes, clients, reported, open: new Map(), calm: false }
    try {
      await clients[0]?.send(new CreateBucketCommand({ Bucket: BUCKET }))
      const faults = harass(site).finally(() => {
        site.calm = true
      })
      const writing = Array.from({ length: WRITERS }, (_, i) => write(site, i, seeded(SEED * WRITERS + i)))
      await Promise.all([faults, ...writing])
      for (const name of KEYS) {
        for (const client of site.clients) await untilRead(site, client, name)
        assert.is(unexplained(reported.get(name) ?? []), undefined, name)
      }
    } finally {
      site.calm = true
      for (const client of site.clients) client.destroy()
    }
    const count = (outcome: Operation['outcome']) => all(site).filter((one) => one.outcome === outcome).length
    console.log(`${acknowledged(site)} writes won, ${count('refused')} were refused, ${count('open')} open`)
  })
)

writers.run()
