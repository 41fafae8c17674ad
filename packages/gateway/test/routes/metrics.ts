import { isDeepStrictEqual } from 'node:util'
import { cidOf } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { createNode, type Mirror, type NodeStatus, type RefRecordView } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createBucketMetrics } from '../../src/routes/bucket-metrics.ts'
import { createMetrics } from '../../src/routes/metrics.ts'
import { METRICS_TYPE, textOf } from '../../src/routes/metrics-format.ts'
import { type Lone, loneNode } from '../support/lone.ts'
import { withToken } from '../support/served.ts'
import { serveNode } from '../support/splitting.ts'

const metrics = suite('createMetrics')

interface Family {
  type: string
  help: string
  /** By their labels, as `key=value` in the order of the text. */
  samples: Map<string, number>
}

/** One character after another, by the format's own grammar: it shares nothing with what wrote the text. */
function read(text: string): Map<string, Family> {
  assert.ok(text.endsWith('\n'))
  const families = new Map<string, Family>()
  let family: Family | undefined
  for (const line of text.slice(0, -1).split('\n')) {
    const head = line.match(/^# (HELP|TYPE) ([a-zA-Z_:][a-zA-Z0-9_:]*) (.+)$/)
    if (head?.[1] === 'HELP') {
      assert.not.ok(families.has(head[2] as string), `${head[2]} twice`)
      family = { type: '', help: head[3] as string, samples: new Map() }
      families.set(head[2] as string, family)
    } else if (head?.[1] === 'TYPE') (families.get(head[2] as string) as Family).type = head[3] as string
    else readSample(line, families)
  }
  return families
}

function readSample(line: string, families: Map<string, Family>): void {
  let at = 0
  const until = (stop: RegExp): string => {
    const from = at
    while (at < line.length && !stop.test(line[at] as string)) at++
    return line.slice(from, at)
  }
  const name = until(/[{ ]/)
  const labels: string[] = []
  if (line[at] === '{') {
    at++
    while (line[at] !== '}') {
      const key = until(/=/)
      assert.match(key, /^[a-z_]+$/, line)
      at += 2 // = and "
      let value = ''
      for (; line[at] !== '"'; at++) {
        assert.ok(at < line.length, line)
        if (line[at] !== '\\') value += line[at]
        else value += line[++at] === 'n' ? '\n' : line[at]
      }
      at++
      if (line[at] === ',') at++
      labels.push(`${key}=${value}`)
    }
    at++
  }
  assert.is(line[at], ' ', line)
  const number = line.slice(at + 1)
  assert.match(number, /^-?\d+(\.\d+)?(e[-+]?\d+)?$/, line)
  const [, base = '', suffix] = /^(.*)_(bucket|sum|count)$/.exec(name) ?? []
  if (families.get(base)?.type === 'histogram') labels.unshift(suffix as string)
  const samples = ((families.get(name) ?? families.get(base)) as Family).samples
  assert.not.ok(samples.has(labels.join()), `${line} twice`)
  samples.set(labels.join(), Number(number))
}

const HURT: Partial<NodeStatus> = {
  verdict: 'at-risk',
  wanted: 3,
  byCopies: [0, 2, 5, 40],
  bytesByCopies: [0, 200, 500, 4_000],
  repairing: { blocks: 7, bytes: 700 },
  walkedMs: 5_000,
  etaSeconds: 12,
  damage: { found: 4, healed: 3, latest: [] }
}

const MIRROR: Mirror = {
  owner: '12D3KooWowner' as Mirror['owner'],
  name: 'a "b" \\ c',
  phase: 'following',
  lag: { wantedMs: 5_000, ms: 2_500, updates: 2, heardMs: 0 }
}

function hurt(): Lone {
  const node = loneNode()
  const { status } = node
  node.status = async () => ({ ...(await status()), ...HURT })
  node.gc = async () => ({ blocks: 2, bytes: 900, collected: 0 })
  node.mirrors.list = async () => [MIRROR, { ...MIRROR, name: 'new', lag: { wantedMs: 1, ms: 0 } }]
  return node
}

metrics('each family has a help, a type that fits its name, and numbers', async () => {
  const made = createMetrics(hurt())
  try {
    await made.text()
    for (const [name, { type, help, samples }] of read(await made.text())) {
      assert.match(name, /^(cairn|process)_[a-z_]+$/)
      assert.match(help, /\.$/, name)
      const other = name === 'cairn_event_loop_delay_seconds' ? 'summary' : 'gauge'
      assert.is(type, name.endsWith('_total') ? 'counter' : other, name)
      assert.ok(samples.size > 0, name)
    }
  } finally {
    made.close()
  }
})

metrics('metrics agree with status', async () => {
  const node = hurt()
  const root = cidOf(Uint8Array.of(1, 2, 3))
  await node.upload('00').put([{ cid: root, bytes: Uint8Array.of(1, 2, 3) }])
  const status = await node.status()
  const made = createMetrics(node)
  try {
    const output = read(await made.text())
    const all = (name: string) => Object.fromEntries(output.get(name)?.samples ?? [])
    const value = (name: string) => all(name)['']
    assert.is(value('cairn_store_blocks'), 1)
    assert.is(value('cairn_store_garbage_bytes'), 900)
    assert.is(value('cairn_store_block_bytes'), status.usage.bytes)
    assert.is(value('cairn_store_capacity_bytes'), status.usage.capacity)
    const verdicts = { healthy: 0, 'under-replicated': 0, 'at-risk': 1, lost: 0 }
    for (const [verdict, is] of Object.entries(verdicts))
      assert.is(all('cairn_verdict')[`verdict=${verdict}`], is)
    assert.equal(all('cairn_network_blocks'), { 'copies=0': 0, 'copies=1': 2, 'copies=2': 5, 'copies=3': 40 })
    assert.is(value('cairn_network_risk_bytes'), 200)
    assert.is(value('cairn_network_short_bytes'), 700)
    assert.is(value('cairn_network_safe_in_seconds'), 12)
    assert.is(value('cairn_walk_end_time_seconds'), 5)
    assert.is(value('cairn_damaged_blocks_total'), 4)
    assert.equal(all('cairn_index_rows_total'), { 'operation=read': 2, 'operation=write': 3 })
    assert.equal(all('cairn_messages_total'), { 'kind=work': 5, 'kind=periodic': 7 })
    assert.is(all('cairn_members')['state=alive'], status.alive)
    assert.is(all('cairn_members')['state=dead'], 0)
    const of = (name: string) => `owner=${MIRROR.owner},name=${name}`
    assert.equal(all('cairn_mirror_lag_seconds'), { [of(MIRROR.name)]: 2.5, [of('new')]: 0 })
    assert.equal(all('cairn_mirror_updates_behind'), { [of(MIRROR.name)]: 2 }, 'unknown is absent')
    assert.equal(all('cairn_mirror_heard_seconds'), { [of(MIRROR.name)]: 0 })
  } finally {
    made.close()
  }
})

metrics('a histogram counts each request in every bucket whose bound it meets', async () => {
  const made = createMetrics(loneNode())
  for (const ms of [1, 1.5, 250, 100_000]) made.observe('status', ms)
  const samples = read(await made.text()).get('cairn_api_request_duration_seconds')?.samples
  made.close()
  const upTo = (le: string) => samples?.get(`bucket,route=status,le=${le}`)
  assert.equal(['0.001', '0.0025', '0.1', '0.25', '60', '+Inf'].map(upTo), [1, 2, 2, 3, 3, 4])
  assert.equal([samples?.get('count,route=status'), samples?.get('sum,route=status')], [4, 100.2525])
})

metrics('a scrape reads only the counters of changed buckets, and survives a lost quorum', async () => {
  const node = await createNode({ home: ':memory:', create: { open: false, replicas: 1 } })
  const opened: string[] = []
  let hasQuorum = true
  const snapshot: typeof node.buckets.snapshot = async (name) => {
    opened.push(name)
    if (!hasQuorum) throw new CairnError('TOO_FEW_REPLICAS', 'no quorum')
    return { ...(await node.buckets.snapshot(name)), page: () => assert.unreachable('a scan') as never }
  }
  const bucketMetrics = createBucketMetrics({ buckets: { ...node.buckets, snapshot } })
  const sizes = async () => {
    const families = read((await bucketMetrics(await node.refs.list())).map(textOf).join(''))
    return Object.fromEntries(families.get('cairn_bucket_bytes')?.samples ?? [])
  }
  const becomes = async (expected: object) => {
    // A scrape does not wait for a slow read.
    for (let left = 20; left > 0 && !isDeepStrictEqual(await sizes(), expected);) left--
    assert.equal(await sizes(), expected)
  }
  try {
    await node.client.admin.tokens.add({ may: ['read'] })
    await node.buckets.create('idle')
    await node.client.bucket('my photos').put('a', 'abc')
    await becomes({ 'bucket=idle': 0, 'bucket=my photos': 3 })
    await node.client.bucket('my photos').put('b', 'de')
    hasQuorum = false
    await becomes({ 'bucket=idle': 0, 'bucket=my photos': 3 })
    assert.equal(
      opened.filter((name) => name !== 'my photos'),
      ['idle']
    )
    hasQuorum = true
    await node.buckets.remove('idle')
    await becomes({ 'bucket=my photos': 5 })
  } finally {
    await node.stop()
  }
})

metrics('the name of a scheduled backup stays encrypted unless a plain name shows it', async () => {
  const node = loneNode()
  node.refs.list = async () => [{ name: 'plain', metadata: {} } as RefRecordView]
  const status = { everyMs: 1_000, failures: 2, isOverdue: false }
  const schedules = async () => ['plain', 'diary'].map((name) => ({ ...status, name, encryptedName: 'x' }))
  const made = createMetrics(node, { schedules })
  const samples = read(await made.text()).get('cairn_backup_consecutive_failures')?.samples
  made.close()
  assert.equal(Object.fromEntries(samples ?? []), { 'name=plain': 2, 'name=x': 2 })
})

metrics('a scrape starts no repair forecast', async () => {
  const node = hurt()
  const { status } = node
  const requested: unknown[] = []
  node.status = (options) => {
    requested.push(options?.foretell)
    return status()
  }
  const made = createMetrics(node)
  await made.text()
  made.close()
  assert.equal(requested, [false])
})

metrics('the response is valid while the repair ETA is unknown', async () => {
  const node = loneNode()
  const { status } = node
  node.status = async () => ({ ...(await status()), etaSeconds: undefined })
  const serving = await serveNode(node, { onStop: () => {} })
  try {
    const answer = await fetch(`${serving.url}/metrics`, { headers: withToken(node) })
    assert.is(answer.headers.get('content-type'), METRICS_TYPE)
    const output = read(await answer.text())
    assert.not.ok(output.has('cairn_network_safe_in_seconds'))
    assert.ok(output.has('cairn_store_blocks'))
    assert.is((await fetch(`${serving.url}/metrics`, { method: 'POST' })).status, 405)
  } finally {
    await serving.close()
  }
})

metrics.run()
