// limit: 300 s
/** Transfers between sites. By default: 100 ms apart, with two seconds of queue in each router. */
import { type Core, safeInMs } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { freshKeys, put } from '../../src/cluster/cluster.ts'
import { later } from '../../src/cluster/state.ts'
import { stall } from '../../src/engine/simulation.ts'
import {
  bytesPerMsOf,
  CHUNK_BYTES,
  download,
  finishUploads,
  type SiteUpload,
  simulateSites,
  startUpload
} from '../../src/experiments/sites.ts'
import {
  type Cluster,
  copiesOf,
  cut,
  feed,
  freeze,
  kill,
  nodeOf,
  read,
  runTo,
  runUntil
} from '../../src/index.ts'

const HOME = [20, 100] as const
const S3 = { ack: 'quorum', graceful: true } as const
const times = <T>(count: number, make: (i: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i))
const homes = (count: number) => times(count, () => HOME)
const sum = (values: readonly number[]) => values.reduce((a, b) => a + b, 0)
/** A node raises its incarnation whenever it refutes a suspicion. */
const suspicions = ({ cores }: Cluster) =>
  sum(cores.map(({ placementRecord }) => placementRecord.incarnation))

/** Runs the uploads of node 0 until all copies exist, and checks that each receipt has its copy. */
function measure(cluster: Cluster, uploads: readonly SiteUpload[]) {
  const before = suspicions(cluster)
  const { tookMs, failed } = finishUploads(cluster, uploads)
  assert.is(failed, 0)
  for (const { key, receipts } of uploads.flatMap(({ settled }) => settled))
    for (const holder of receipts) assert.ok(cluster.disks[nodeOf(holder)]?.blocks.has(key))
  const keys = uploads.flatMap((upload) => upload.keys)
  const isComplete = () => keys.every((key) => copiesOf(cluster, key).length >= 3)
  assert.is.not(runUntil(cluster, 600_000, isComplete, 1_000), undefined)
  runTo(cluster, cluster.nowMs + 5_000)
  const { sentBytes, rates } = cluster.network
  const bytes = keys.length * CHUNK_BYTES
  const remoteBytes = CHUNK_BYTES * sum(keys.map((key) => (copiesOf(cluster, key).includes(0) ? 2 : 3)))
  return {
    line: bytes / tookMs / (rates[0] as number),
    byWriter: (sentBytes[0] as number) / bytes,
    byAll: sum(sentBytes) / remoteBytes,
    suspicions: suspicions(cluster) - before
  }
}

function assertEfficient(result: ReturnType<typeof measure>, lineMin = 0.8): void {
  const { line, byWriter, byAll } = result
  assert.ok(
    line >= lineMin && byWriter <= 1.2 && byAll <= 1.2 && result.suspicions === 0,
    JSON.stringify(result)
  )
}

function assertReadOnce(cluster: Cluster, { keys }: SiteUpload, mbitMin: number): void {
  const { receivedBytes } = cluster.network
  receivedBytes[1] = 0
  const { tookMs, blocks, failed } = download(cluster, 1, keys)
  runTo(cluster, cluster.nowMs + 10_000)
  const bytes = blocks * CHUNK_BYTES
  assert.is(failed, 0)
  assert.ok(receivedBytes[1] <= 1.1 * bytes, `each byte was received ${receivedBytes[1] / bytes} times`)
  assert.ok(bytes / tookMs >= bytesPerMsOf(mbitMin), `${bytes / tookMs} kB/s`)
}

const sites = suite('sites')

sites('an upload over DSL fills the line', () => {
  const lines = [[5, 50] as const, ...homes(4)]
  const cluster = simulateSites({ lines })
  assertEfficient(measure(cluster, [startUpload(cluster, 0, 30)]), 0.9)
})

for (const [nodes, count, blocks] of [
  [3, 1, 40],
  [5, 10, 4],
  [8, 100, 1]
] as const) {
  sites(`${count} uploads at once fill the line, among ${nodes} nodes`, () => {
    const cluster = simulateSites({ lines: homes(nodes) })
    assertEfficient(
      measure(
        cluster,
        times(count, () => startUpload(cluster, 0, blocks, S3))
      )
    )
  })
}

sites('when all sites upload, they store more than one could alone', () => {
  const cluster = simulateSites({ lines: homes(3) })
  const { line, byAll, suspicions } = measure(
    cluster,
    times(3, (node) => startUpload(cluster, node, 24))
  )
  assert.ok(line > 1 && byAll <= 1.2 && suspicions === 0, `${[line, byAll, suspicions]}`)
})

sites('transfers succeed at 256 kbit/s with 600 ms of round trip and 1 % loss', () => {
  const cluster = simulateSites({ lines: times(4, () => [0.256, 1]), roundTripMs: 600, loss: 0.01 })
  const upload = startUpload(cluster, 0, 8)
  assertEfficient(measure(cluster, [upload]), 0.6)
  assertReadOnce(cluster, upload, 0.2)
})

sites('small and medium puts overtake half a minute of queued uploads', () => {
  const cluster = simulateSites({ lines: homes(5) })
  times(10, () => startUpload(cluster, 0, 8, S3))
  runTo(cluster, cluster.nowMs + 5_000)
  for (const [size, limitMs] of [
    [4_096, 400],
    [500_000, 5_000]
  ] as const) {
    const { tookMs, failed } = finishUploads(cluster, [startUpload(cluster, 0, 1, { ...S3, size })])
    assert.ok(failed === 0 && tookMs < limitMs, `${size} bytes took ${tookMs} ms`)
  }
})

sites('objects of 100 kB also leave the writer once when they fill its uplink', () => {
  const cluster = simulateSites({ lines: [[5, 50], ...homes(4)] })
  const [count, size] = [400, 100_000]
  const keys = freshKeys(cluster, count)
  let settled = 0
  const putNext = () => keys.length > 0 && put(cluster, 0, keys.splice(0, 1), { ...S3, size, onSettled })
  const onSettled = (): void => {
    settled++
    later(cluster, 0, 1, putNext)
  }
  times(16, putNext)
  assert.ok(runUntil(cluster, 600_000, () => settled === count, 100))
  runTo(cluster, cluster.nowMs + 5_000)
  const byWriter = (cluster.network.sentBytes[0] as number) / count / size
  assert.ok(byWriter <= 1.2, `${byWriter}`)
})

sites('a small read overtakes the large reads from the same holders', () => {
  const cluster = simulateSites({ lines: homes(4) })
  const [large, small] = [startUpload(cluster, 0, 48), startUpload(cluster, 0, 12, { size: 4_096 })]
  finishUploads(cluster, [large, small])
  for (const key of large.keys) read(cluster, 1, key)
  runTo(cluster, cluster.nowMs + 500)
  const { tookMs, blocks, failed } = download(cluster, 1, small.keys)
  assert.ok(blocks > 0 && failed === 0 && tookMs < 400, `${blocks} blocks took ${tookMs} ms`)
})

sites('a survey names the site that lags, and estimates when it will have caught up', () => {
  const cluster = simulateSites({ lines: [HOME, HOME, [1, 4]] })
  const upload = startUpload(cluster, 0, 24, S3)
  finishUploads(cluster, [upload])
  runTo(cluster, cluster.nowMs + 5_000)
  feed(cluster, 0, { type: 'survey', request: 1, verified: true })
  runUntil(cluster, 20_000, () => cluster.surveys.has(1), 10)
  const { holders, config } = cluster.cores[0] as Core
  const answer = cluster.surveys.get(1)
  assert.ok(answer)
  assert.is(answer.lagging?.map(nodeOf)[0], 2)
  const etaMs = safeInMs(holders, config, answer.tally) ?? 0
  const isComplete = () => upload.keys.every((key) => copiesOf(cluster, key).length === 3)
  const tookMs = runUntil(cluster, 600_000, isComplete, 1_000) ?? 0
  assert.ok(etaMs > tookMs / 2 && etaMs < 2 * tookMs, `estimated ${etaMs} ms, took ${tookMs}`)
})

sites('a slow site does not slow a quorum of the others, and catches up', () => {
  const cluster = simulateSites({ lines: [HOME, HOME, [1, 4]] })
  assertEfficient(measure(cluster, [startUpload(cluster, 0, 24, S3)]))
})

sites('concurrent small puts do not queue for the copies of a slow site', () => {
  const cluster = simulateSites({ lines: [HOME, HOME, [1, 4]] })
  const count = 200
  const keys = freshKeys(cluster, count)
  let settled = 0
  const putNext = () =>
    keys.length > 0 && put(cluster, 0, keys.splice(0, 1), { ...S3, size: 50_000, onSettled })
  const onSettled = (): void => {
    settled++
    later(cluster, 0, 1, putNext)
  }
  times(6, putNext)
  const tookMs = runUntil(cluster, 60_000, () => settled === count, 100) ?? Number.NaN
  assert.ok(tookMs < 10_000, `${tookMs} ms, and the slow downlink needs 20 s`)
})

sites('small blocks neither wait for a very slow site, nor does anti-entropy fill its line', () => {
  const cluster = simulateSites({ lines: [...homes(3), [0.256, 1]] })
  const before = suspicions(cluster)
  const upload = startUpload(cluster, 0, 1_500, { ...S3, size: 4_096 })
  const { tookMs, failed } = finishUploads(cluster, [upload])
  assert.ok(failed === 0 && tookMs < 10_000, `${failed} failed after ${tookMs} ms`)
  // Its three quarters of the blocks need 37 s on its downlink.
  const isComplete = () => upload.keys.every((key) => copiesOf(cluster, key).length >= 3)
  assert.ok(runUntil(cluster, 55_000, isComplete, 5_000))
  assert.is(suspicions(cluster), before)
})

sites('a slow uplink is avoided as a forwarder, and a reader uses the other holders at once', () => {
  const cluster = simulateSites({ lines: [...homes(4), [1, 100]] })
  const upload = startUpload(cluster, 0, 80)
  assertEfficient(measure(cluster, [upload]), 0.7)
  assertReadOnce(cluster, upload, 30)
})

sites('a read from uplinks of 20, 10 and 2 Mbit/s reaches 0.9 of their sum, with no rate known', () => {
  const cluster = simulateSites({ lines: [200, 20, 10, 2].map((up) => [up, 200]) })
  const upload = startUpload(cluster, 0, 256)
  finishUploads(cluster, [upload])
  const { receivedBytes } = cluster.network
  receivedBytes[0] = 0
  const { tookMs, blocks, failed } = download(cluster, 0, upload.keys)
  const share = (blocks * CHUNK_BYTES) / tookMs / bytesPerMsOf(32)
  const copies = receivedBytes[0] / blocks / CHUNK_BYTES
  assert.ok(failed === 0 && share >= 0.9 && copies <= 1.05, JSON.stringify({ failed, share, copies }))
})

sites('a lone put between distant sites is not forwarded, which would add two round trips', () => {
  const [roundTripMs, size] = [400, 200_000]
  const cluster = simulateSites({ lines: times(5, () => [5, 50]), roundTripMs })
  measure(cluster, [startUpload(cluster, 0, 8)])
  const limitMs = 1.5 * roundTripMs + (3 * size) / bytesPerMsOf(5)
  for (let i = 0; i < 5; i++) {
    const { tookMs } = finishUploads(cluster, [startUpload(cluster, 0, 1, { ...S3, size })])
    assert.ok(tookMs < limitMs, `${tookMs} ms`)
    runTo(cluster, cluster.nowMs + 2 * roundTripMs)
  }
})

sites('a read after a put does not wait for the copies that a slow site is passing on', () => {
  const slowBlockMs = CHUNK_BYTES / bytesPerMsOf(1)
  for (const seed of [1, 4]) {
    const lines = [...times(3, () => [8, 40] as const), [1, 4] as const]
    const cluster = simulateSites({ seed, lines, roundTripMs: 160 })
    later(cluster, 0, 7_000, () => stall(cluster, 1, 5_000))
    const upload = startUpload(cluster, 0, 17, S3)
    finishUploads(cluster, [upload])
    const { tookMs, failed } = download(cluster, 2, upload.keys)
    assert.ok(failed === 0 && tookMs < slowBlockMs, `${tookMs} ms`)
  }
})

sites('a site that stalls for eight seconds stays a member, and a lost one is declared dead', () => {
  const cluster = simulateSites({ lines: homes(5) })
  stall(cluster, 1, 8_000)
  runTo(cluster, cluster.nowMs + 20_000)
  assert.equal(cluster.deaths, [])
  kill(cluster, 1)
  assert.ok(runUntil(cluster, 15_000, () => cluster.deaths.length > 0, 100))
})

sites('forwarding resumes after a holder has paused', () => {
  const cluster = simulateSites({ lines: times(4, () => [8, 40]), roundTripMs: 160 })
  later(cluster, 0, 11_000, () => stall(cluster, 1, 5_000))
  measure(cluster, [startUpload(cluster, 0, 24)])
  cluster.network.sentBytes.fill(0)
  assertEfficient(measure(cluster, [startUpload(cluster, 0, 24)]))
})

const FAULTS: Record<string, (cluster: Cluster, node: number) => void> = {
  dies: kill,
  stalls: freeze,
  'sends wrong bytes': ({ garbling }, node) => void garbling.add(node),
  'reaches only the writer': ({ network }, node) => void times(4, (i) => cut(network, node, i + 1))
}
for (const [name, fault] of Object.entries(FAULTS)) {
  sites(`a forwarder that ${name} costs no copy`, () => {
    const cluster = simulateSites({ lines: homes(5) })
    const upload = startUpload(cluster, 0, 12)
    const { transfers } = (cluster.cores[0] as Core).writes
    const forwarderInUse = () => [...transfers.values()].find(({ forwarder }) => forwarder)?.forwarder
    runUntil(cluster, 10_000, () => forwarderInUse() !== undefined, 1)
    const forwarder = forwarderInUse()
    assert.ok(forwarder)
    fault(cluster, nodeOf(forwarder))
    measure(cluster, [upload])
    for (const { receipts } of upload.settled) assert.ok(receipts.length >= 3)
  })
}

sites('a put to a holder that stores nothing fails within the timeout, and names it', () => {
  const cluster = simulateSites({ lines: homes(3) })
  Object.assign(cluster.disks[2] as object, { syncMs: 3_600_000 })
  const upload = startUpload(cluster, 0, 2)
  const { tookMs, failed } = finishUploads(cluster, [upload])
  assert.ok(failed === 2 && tookMs < 70_000, `${failed} failed after ${tookMs} ms`)
  assert.match(upload.settled[0]?.reason ?? '', 'node-2')
})

sites.run()
