// limit: 600 s
// own process
// beside others
// campaign
/**
 * Writes to a bucket that is removed and created again, against a plain map of its files. That covers a
 * node's caches of trees and bucket kinds, and the claims that a commit skips for direct uploads and parts.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createRandom, type Random } from '../simulation/machine/random.ts'
import type { Host } from '../simulation/scenario/host.ts'
import { MINUTE, SECOND, type Simulation, simulate } from '../simulation/scenario/simulate.ts'
import { sampleOf } from '../support/campaign.ts'
import { drawNameEvents, type Files, nextVersion } from '../support/edits.ts'
import { changesBetween } from './changes.ts'

const SEEDS = sampleOf(1, 30)
const CREATIONS = sampleOf(2, 3)
/** The larger files do not travel with their commit. */
const SHAPE = { files: 4, fileBytes: [200, 140_000] }

async function startNode(sim: Simulation): Promise<Host> {
  const host = sim.host('a')
  await host.start('start --replicas 1 --capacity 256MiB --s3')
  await host.cairn('key phrase')
  host.s3Key = JSON.parse((await host.cairn('s3 keys add --private --json')).stdout)
  return host
}

async function putInParts(host: Host, path: string, body: Buffer): Promise<void> {
  const [, id] = /<UploadId>(.*)<\/UploadId>/.exec(`${(await host.s3('POST', `${path}?uploads=`)).body}`)!
  const { headers } = await host.s3('PUT', `${path}?partNumber=1&uploadId=${id}`, { body })
  const part = `<Part><PartNumber>1</PartNumber><ETag>${headers.get('etag')}</ETag></Part>`
  await host.s3('POST', `${path}?uploadId=${id}`, {
    body: `<CompleteMultipartUpload>${part}</CompleteMultipartUpload>`
  })
}

async function write(host: Host, before: Files, after: Files, random: Random): Promise<void> {
  for (const [key, body] of changesBetween(before, after)) {
    const path = `/data/${key}`
    const source = Object.keys(before).find((other) => before[other] === body && after[other] === body)
    const isUsual = random.below(3) > 0
    if (body === undefined && isUsual) await host.s3('DELETE', path, { status: 204 })
    else if (body === undefined) await host.cairn(`rm data/${key} --permanent`)
    else if (isUsual) await host.s3('PUT', path, { body })
    else if (source === undefined) await putInParts(host, path, body)
    else await host.s3('PUT', path, { headers: { 'x-amz-copy-source': `/data/${source}` } })
  }
}

async function checkFiles(host: Host, files: Files): Promise<void> {
  host.writeFiles('/tmp/read', {})
  await host.cairn('get data --output /tmp/read')
  const differing = changesBetween(host.readFiles('/tmp/read'), files).map(([path]) => path)
  assert.equal(differing, [], `these files differ: ${differing}`)
}

async function play(sim: Simulation, random: Random): Promise<void> {
  const host = await startNode(sim)
  const versions: Files[] = []
  for (const event of drawNameEvents(CREATIONS, random)) {
    // A bucket is created without a lifetime.
    if (event.type === 'remove' || event.type === 'expire') {
      await host.cairn('rm data --permanent')
      continue
    }
    if (event.type === 'create')
      await host.cairn(`s3 bucket data${event.settings.encrypts ? ' --encrypt' : ''}`)
    const before = event.type === 'create' ? {} : versions.at(-1)!
    const files = nextVersion(versions, random, SHAPE)
    versions.push(files)
    await write(host, before, files, random)
    // The longer pause lets the collection horizon pass the uploads.
    sim.jump(random.pick([0, 30 * MINUTE]))
    await sim.sleep(25 * SECOND)
    await host.cairn('gc --now')
    await checkFiles(host, files)
  }
}

test('a bucket has exactly its files after each collection', async () => {
  for (let seed = 1; seed <= SEEDS; seed++)
    await simulate(seed, (sim) => play(sim, createRandom(`bucket writes ${seed}`)))
})

test('a client can delete all of an encrypted tree but one existing node, and then a single file', () =>
  simulate(1, async (sim) => {
    const host = await startNode(sim)
    await host.cairn('s3 bucket data --encrypt')
    // The last key is a chunk boundary, and a node has at least 16 entries.
    for (const key of [...Array.from({ length: 16 }, (_, i) => `done/${i}`), 'job-0083'])
      await host.s3('PUT', `/data/${key}`, { body: key })
    await host.cairn('rm data/done/')
    await sim.sleep(25 * SECOND)
    await host.cairn('gc --now')
    await checkFiles(host, { 'job-0083': Buffer.from('job-0083') })
    await host.cairn('rm data/job-0083')
    await host.s3('GET', '/data/job-0083', { status: 404 })
  }))

test.run()
