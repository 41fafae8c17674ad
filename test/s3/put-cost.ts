/** Storing the body of a large S3 PUT takes one round trip, one sync and one pass per hash. */
// limit: 300 s
// beside others
import { hash, randomBytes } from 'node:crypto'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { S3 } from '@aws-sdk/client-s3'
import { CHUNK_BYTES } from '@cairn/blocks'
import { serveS3 } from '@cairn/gateway'
import { type Buckets, type Counters, INLINE_FILE_BYTES_MAX } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { headerAt } from '../../packages/node/test/support/bucket-log.ts'
import { costOf, countsDuring } from '../../packages/node/test/support/cost.ts'
import { bytesHashedDuring } from '../../packages/node/test/support/hashed-bytes.ts'
import { eventually, openNodes, shellOf } from '../../packages/node/test/support/nodes.ts'
import { scoped } from '../../packages/node/test/support/scope.ts'

const Bucket = 'b'
const BYTES = 1_000_000
/** It is hashed without a thread, so files of this size stay in step. */
const GROUPED_BYTES = 20_001
const PUTS_MAX = 6
const BUSY_MS_MAX = 120_000

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes
}

const test = suite('cost of large S3 PUTs')

test(
  'a body costs one transfer per holder, one sync, one write and one hash per node, and no signature',
  scoped(async (use) => {
    const { nodes, at, home } = use(await openNodes(3))
    const { files } = at(0)
    let onCommit = (): void => {}
    const change: Buckets['change'] = (...all) => {
      onCommit()
      return at(0).buckets.change(...all)
    }
    const keys = { find: async () => ({ secret: 'secret', readOnly: false }) }
    const serving = await serveS3({ files, buckets: { ...at(0).buckets, change }, keys, port: 0 })
    const client = new S3({
      endpoint: serving.url,
      region: 'cairn',
      forcePathStyle: true,
      credentials: { accessKeyId: 'KEY', secretAccessKey: 'secret' },
      requestChecksumCalculation: 'WHEN_REQUIRED'
    })
    use({ [Symbol.asyncDispose]: () => serving.close().finally(() => client.destroy()) })

    /** The payload is signed, with a hash that is computed in advance. */
    const prepare = (bytes = BYTES, wrongHash?: string) => {
      const Body = randomBytes(bytes)
      const headers = { 'x-amz-content-sha256': wrongHash ?? hash('sha256', Body) }
      client.middlewareStack.add(
        (next) => (args) => {
          Object.assign((args.request as { headers: object }).headers, headers)
          return next(args)
        },
        { step: 'build', name: 'payloadHash', override: true }
      )
      return () => client.putObject({ Bucket, Key: headers['x-amz-content-sha256'], Body })
    }
    /** Requests, syncs and signatures are counted up to the commit, and bytes until the nodes are quiet. */
    const measure = async (running: typeof nodes) => {
      const { promise: commit, resolve } = Promise.withResolvers<void>()
      onCommit = resolve
      const put = prepare()
      let [counts, writes] = [[] as Counters[], 0]
      const { sha256 = 0, md5 = 0 } = await bytesHashedDuring(async () => {
        const { bytesAppended } = await costOf(running, async () => {
          const answer = put()
          counts = await countsDuring(running, () => Promise.race([commit, answer]))
          await answer
        })
        writes = Math.floor(bytesAppended / BYTES)
      })
      return {
        requests: counts[0]?.requestsSent,
        syncs: Math.max(...counts.map(({ syncs }) => syncs)),
        signatures: Math.max(...counts.map((one) => one.signaturesMade + one.signaturesVerified)),
        writes,
        sha256: sha256 / BYTES,
        md5: md5 / BYTES
      }
    }
    /** Background work can add to the counts of a request, so a later one may show its own. */
    const assertCost = async (running: typeof nodes): Promise<void> => {
      const { length } = running
      const expected = {
        requests: length - 1,
        syncs: 1,
        signatures: 0,
        writes: length,
        sha256: length,
        md5: 1
      }
      let cost = await measure(running)
      for (let i = 1; i < PUTS_MAX && !isDeepStrictEqual(cost, expected); i++) cost = await measure(running)
      assert.equal(cost, expected)
    }

    await at(0).buckets.create(Bucket)
    await eventually(async () => !!(await at(0).buckets.snapshot(Bucket)).uploadTarget?.(), 'the feature')
    await prepare()() // starts the hashing threads, which time their variants
    await assertCost(nodes)

    // With its commit in a busy bucket: the transfers, a forward unless this node leads, and the appends.
    let counts: Counters[] = []
    const total = (name: keyof Counters) => counts.reduce((sum, one) => sum + one[name], 0)
    const isMinimal = async () => {
      counts = await countsDuring(nodes, prepare(INLINE_FILE_BYTES_MAX + 1))
      const requests = 2 + (headerAt(at(0))?.members[0] === at(0).id ? 0 : 1) + 2
      const wasted = total('signaturesMade') + total('signaturesVerified') + total('blocksRead')
      return wasted === 0 && total('requestsSent') === requests && counts.every(({ syncs }) => syncs <= 2)
    }
    await eventually(
      isMinimal,
      () => `a PUT of three round trips, not ${JSON.stringify(counts)}`,
      BUSY_MS_MAX
    )

    // Files that wait for the same upload share its transfers, and none gets a file for its journal.
    const bucket = (await at(0).buckets.snapshot(Bucket)).uploadTarget?.()
    const { uploads } = shellOf(at(0))
    const [{ put }, batches] = [uploads, [] as number[]]
    uploads.put = (upload, blocks, options) => {
      if (blocks[0]?.bytes?.length === GROUPED_BYTES) batches.push(blocks.length)
      return put(upload, blocks, options)
    }
    const bodies = Array.from({ length: 16 }, () => randomBytes(GROUPED_BYTES))
    const stored = await Promise.all(bodies.map((body) => files.put(once(body), { bucket })))
    assert.equal(batches, [1, 15])
    assert.equal(await readdir(join(home(0), 'uploads')), ['00000001.journal'])
    for (const file of stored) await file.release()

    // The block's hash stands in for the payload's, which must still match.
    for (const bytes of [100, BYTES]) {
      const refusal = await prepare(bytes, 'a'.repeat(64))().catch((error: Error) => error.name)
      assert.is(refusal, 'XAmzContentSHA256Mismatch')
    }

    // Pipelining: the other holders answer no frame before they have received every block.
    const CHUNKS = 8
    for (const { store } of nodes.slice(1).map(shellOf)) {
      const [all, write] = [Promise.withResolvers<void>(), store.put.bind(store)]
      let chunks = 0
      store.put = async (entries, ...rest) => {
        chunks += entries.filter(({ bytes }) => bytes?.length === CHUNK_BYTES).length
        if (chunks >= CHUNKS) all.resolve()
        if (chunks > 0) await all.promise
        return await write(entries, ...rest)
      }
    }
    await prepare(CHUNKS * CHUNK_BYTES)()

    await at(2).stop()
    const { holders } = shellOf(at(0)).core
    await eventually(async () => holders.standing.get(at(2).id)?.online !== true, 'the node is offline')
    await assertCost(nodes.slice(0, 2))
  })
)

test.run()
