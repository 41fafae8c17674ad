/**
 * Rolling upgrade from the real code of the last release while it serves S3 and names, with a node killed
 * halfway: every acknowledged write survives, old and new nodes read each other's changes, and the old
 * library and CLI work. Needs the git history and npm.
 */
// limit: 600 s
// beside others
import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import {
  CreateBucketCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  HeadBucketCommand,
  PutObjectCommand
} from '@aws-sdk/client-s3'
import { isDeltaBlock } from '@cairn/blocks'
import type { S3Key } from '@cairn/client'
import { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { assertConsistent } from '../../packages/node/test/support/fsck.ts'
import { restAfter } from '../../packages/node/test/support/rounds.ts'
import { checkOut, OLDEST_COMMIT } from '../support/earlier.ts'
import { eventually } from '../support/eventually.ts'
import { cairn, clientOf, healed, kill, met, type Node, stop, withNodes } from '../support/nodes.ts'
import { s3ClientOf, WITH_S3 } from '../support/s3.ts'
import { assertPins, changePins, refFiles, untilStored } from './rolling-pins.ts'

const Bucket = 'upgrade'
/** Written only before the upgrade. */
const IDLE = 'idle'
/** Updated through every node, at every step. */
const NAME = 'shared'
const LARGE_BYTES = 2_500_000
const FLAGS = [...WITH_S3, '--repair-delay', '1s']
const WAIT_MS = 90_000
/** Acknowledged writes through each running node before the next step of the upgrade. */
const WRITES_PER_STEP = 10

/** Writes through each of the nodes until `step` is done and each has acknowledged more writes. */
async function underLoad(nodes: Node[], key: S3Key, acknowledged: string[], step: () => Promise<void>) {
  let done = false
  const write = async (node: Node): Promise<void> => {
    const s3 = await s3ClientOf(node, key)
    try {
      for (let after = 0; after < WRITES_PER_STEP; after += done ? 1 : 0) {
        // A write may fail while the leader changes. It then counts as not acknowledged.
        const written = await eventually(`${node.name} accepts a write`, WAIT_MS, (report) => {
          const Key = crypto.randomUUID()
          return s3.send(new PutObjectCommand({ Bucket, Key, Body: Key })).then(
            () => Key,
            (error: Error) => void report(error.message)
          )
        })
        acknowledged.push(written)
      }
    } finally {
      s3.destroy()
    }
  }
  const stepped = step().finally(() => {
    done = true
  })
  await Promise.all([stepped, ...nodes.map(write)])
}

/** Updates a name through the node and reads it back, until `step` has settled. */
async function updateNameDuring(node: Node, step: Promise<void>): Promise<void> {
  const [client, name] = [clientOf([node]), `load-${node.name}`]
  let done = false
  void Promise.allSettled([step]).then(() => {
    done = true
  })
  while (!done) {
    const startMs = performance.now()
    const { cid } = await eventually(`${node.name} updates a name`, WAIT_MS, (report) => {
      const put = client.put(crypto.randomUUID(), { ref: { name } })
      return put.catch((error: Error) => void report(error.message))
    })
    assert.is(`${(await client.refs.get(name, { latest: true })).root}`, `${cid}`)
    await restAfter(startMs)
  }
}

/** Runs in the old checkout. It reads and changes the busy bucket, and creates a bucket and a name. */
const OLD_PROGRAM = `
import { createClient } from './index.ts'
const [url, token, known] = process.argv.slice(2)
const client = createClient({ url, token })
const [busy, own] = [client.bucket('${Bucket}'), client.bucket('by-old-library')]
const text = async (bucket, key) => (await bucket.get(key))?.text()
await own.create()
for (const bucket of [busy, own]) for (const key of ['kept', 'removed']) await bucket.put(key, key)
for (const bucket of [busy, own]) await bucket.rm('removed')
const keys = []
for await (const { key } of busy.list()) keys.push(key)
console.log(JSON.stringify({ keys, texts: [await text(busy, known), await text(own, 'kept')] }))
`

/** Each node creates, updates and deletes objects and a name, and the next node sees each change at once. */
async function changeThroughEach(nodes: readonly Node[], key: S3Key, step: number): Promise<void> {
  for (const [i, node] of nodes.entries()) {
    const next = nodes[(i + 1) % nodes.length] as Node
    const [writer, reader] = [await s3ClientOf(node, key), await s3ClientOf(next, key)]
    const [object, Body] = [{ Bucket: `step-${step}-${i}`, Key: 'large' }, randomBytes(LARGE_BYTES)]
    try {
      await writer.send(new CreateBucketCommand({ Bucket: object.Bucket }))
      await writer.send(new PutObjectCommand({ ...object, Body }))
      const got = await reader.send(new GetObjectCommand(object))
      assert.ok(got.Body && Body.equals(await got.Body.transformToByteArray()), object.Bucket)
      await reader.send(new DeleteObjectCommand(object))
      assert.is(await writer.send(new GetObjectCommand(object)).catch(({ name }) => name), 'NoSuchKey')
    } finally {
      for (const s3 of [writer, reader]) s3.destroy()
    }
    for (const name of [NAME, `name-${step}-${i}`]) {
      const { cid } = await clientOf([node]).put(object.Bucket, { ref: { name } })
      assert.is(`${(await clientOf([next]).refs.get(name, { latest: true })).root}`, `${cid}`, name)
      // Nodes of both releases have voted. Only an upgraded signer records the time.
      const [current] = await clientOf([next]).refs.history(name)
      assert.is(current?.timeMs !== undefined, i <= step, `the time of ${name}`)
    }
  }
}

async function run(main: string, ...args: string[]): Promise<string> {
  const { exit, stdout, stderr } = await cairn(args, { main })
  assert.is(exit, 0, stderr)
  return stdout
}

async function deltasWritten(node: Node): Promise<void> {
  const client = clientOf([node])
  await eventually('the bucket is written as deltas', WAIT_MS, async () => {
    const cid = CID.parse(`${(await client.refs.get(Bucket, { latest: true })).root}`)
    return isDeltaBlock({ cid, bytes: await client.getBlock(cid) }) ? true : undefined
  })
}

const upgrade = suite('upgrade under S3 load')

upgrade(
  'all is served, nothing is lost, and the old library and CLI work',
  withNodes(async (world) => {
    const earlier = checkOut(OLDEST_COMMIT, join(world.folder, 'earlier'))
    if ('missing' in earlier) return console.log(`SKIPPED: ${earlier.missing}`)
    const nodes = await world.network(3, { main: earlier.main, flags: FLAGS })
    const first = nodes[0] as Node
    const key = await eventually('the first S3 key exists', WAIT_MS, async () => {
      return (await clientOf([first]).admin.s3Keys.list())[0]
    })
    const creator = await s3ClientOf(first, key)
    await creator.send(new CreateBucketCommand({ Bucket }))
    await creator.send(new CreateBucketCommand({ Bucket: IDLE }))
    await creator.send(new PutObjectCommand({ Bucket: IDLE, Key: 'early', Body: 'early' }))
    creator.destroy()
    await clientOf([first]).put('before the upgrade', { ref: { name: NAME } })

    const acknowledged: string[] = []
    for (const [i, node] of [...nodes].entries()) {
      const others = nodes.filter((other) => other !== node)
      const step = underLoad(others, key, acknowledged, async () => {
        await (i === 1 ? kill : stop)([node])
        nodes[i] = await world.restart(node, { flags: FLAGS })
        await met(nodes)
      })
      await Promise.all([step, updateNameDuring(others[0] as Node, step)])
      await changeThroughEach(nodes, key, i)
    }

    const oldCli = (...args: string[]) => run(earlier.main, '--home', first.home, ...args)
    const program = join(dirname(earlier.main), '../../client/src/program.ts')
    await writeFile(program, OLD_PROGRAM)
    // The load keeps the bucket from being folded for being idle.
    await underLoad(nodes.slice(1), key, acknowledged, async () => {
      await deltasWritten(first)
      const before = [...acknowledged]
      const last = before.at(-1) as string
      const { keys, texts } = JSON.parse(await run(program, first.url, first.token, last))
      const listed = new Set(keys)
      assert.equal(texts, [last, 'kept'])
      assert.equal(
        [...before, 'kept', 'removed'].filter((one) => !listed.has(one)),
        ['removed']
      )
      await deltasWritten(first)
      const latest = acknowledged.at(-1)
      assert.is(await oldCli('cat', `${Bucket}/${latest}`), latest)
    })
    const file = join(world.folder, 'file')
    for (const text of ['created', 'updated']) {
      await writeFile(file, text)
      await oldCli('put', file, '--name', 'by-old-cli')
      assert.is(await oldCli('cat', 'by-old-cli'), text)
    }

    await healed(nodes, WAIT_MS)
    await Promise.all(
      nodes.map(async (node, i) => {
        const s3 = await s3ClientOf(node, key)
        // Each object contains its key.
        const check = async (Bucket: string, Key: string) => {
          const { Body } = await s3.send(new GetObjectCommand({ Bucket, Key }))
          assert.is(await Body?.transformToString(), Key)
        }
        for (const Key of acknowledged.filter((_, at) => at % nodes.length === i)) await check(Bucket, Key)
        await s3.send(new CreateBucketCommand({ Bucket: IDLE }))
        await check(IDLE, 'early')
        await check('by-old-library', 'kept')
        const absent = await s3
          .send(new HeadBucketCommand({ Bucket: 'never-created' }))
          .catch((error) => error)
        assert.is(absent.$metadata.httpStatusCode, 404)
        s3.destroy()
      })
    )

    await assertConsistent(clientOf([first]).admin)
  })
)

upgrade(
  'pins are made, listed and removed on both releases, and reach an old node that was off',
  withNodes(async (world) => {
    const earlier = checkOut(OLDEST_COMMIT, join(world.folder, 'earlier'))
    if ('missing' in earlier) return console.log(`SKIPPED: ${earlier.missing}`)
    const nodes = await world.network(3, { main: earlier.main })
    const pinned: string[] = []
    await changePins(nodes, pinned)
    for (const [i, node] of nodes.entries()) {
      await (i === 1 ? kill : stop)([node])
      nodes[i] = await world.restart(node, {})
      await met(nodes)
      await assertPins(nodes, pinned)
      await changePins(nodes, pinned)
      await assertPins(nodes, pinned)
      if (i !== 1) continue
      // Only upgraded nodes can give the last old one what it misses.
      const old = nodes[2] as Node
      await stop([old])
      const before = await refFiles(old)
      await changePins(nodes.slice(0, 2), pinned)
      nodes[2] = await world.restart(old)
      await met(nodes)
      await untilStored(old, before + 4)
      await assertPins(nodes, pinned)
    }
    await healed(nodes, WAIT_MS)
    for (const root of pinned) await (await clientOf([nodes[0] as Node]).get(root)).bytes()
    for (const node of nodes)
      await eventually(`${node.name} has converted its pins`, WAIT_MS, async () => {
        return (await refFiles(node)) < pinned.length / 2 || undefined
      })
  })
)

upgrade.run()
