/**
 * Rolling upgrade from the real code of the last release while it serves S3 and names, with a node killed
 * halfway: every acknowledged write survives, old and new nodes read each other's changes, and the old
 * library and CLI work. The release run adds 0.4.0, also with a protocol level that was never raised, and
 * 0.3.0 and 0.2.0, which can only be upgraded while they are stopped. Needs the git history and npm.
 */
// limit: 600 s
// campaign
// beside others
import { randomBytes } from 'node:crypto'
import { readFile, rm, writeFile } from 'node:fs/promises'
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
import { sampleOf } from '../support/campaign.ts'
import { checkOut } from '../support/earlier.ts'
import { eventually } from '../support/eventually.ts'
import { cairn, clientOf, healed, kill, met, type Node, stop, withNodes } from '../support/nodes.ts'
import { s3ClientOf, WITH_S3 } from '../support/s3.ts'

const LAST = { version: '0.5.0', commit: '0c7e2c9b' }
/** The oldest release whose nodes can run beside current ones. */
const OLDEST = { version: '0.4.0', commit: 'f15954a6' }
const REFUSED = [
  { version: '0.3.0', commit: '77e0b0e4' },
  { version: '0.2.0', commit: '354d8ba1' }
]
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
    }
  }
}

function atLevel(node: Node, level: number): Promise<true> {
  return eventually(`${node.name} is at level ${level}`, WAIT_MS, async () => {
    return (await clientOf([node]).status()).protocol?.level === level || undefined
  })
}

function logged({ name, events }: Node, text: string): Promise<true> {
  return eventually(`${name} logs ${text}`, WAIT_MS, () => JSON.stringify(events).includes(text) || undefined)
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

/** The oldest format whose software can open the node's store. */
async function storeFormat({ home }: Node): Promise<number> {
  return JSON.parse(await readFile(join(home, 'store', 'store.json'), 'utf8')).oldest
}

const upgrade = suite('upgrade under S3 load')

for (const { version, commit } of sampleOf([LAST], [LAST, OLDEST]))
  upgrade(
    `from ${version}: all is served, nothing is lost, and the old library and CLI work`,
    withNodes(async (world) => {
      const earlier = checkOut(commit, join(world.folder, 'earlier'))
      if ('missing' in earlier) return console.log(`SKIPPED: ${earlier.missing}`)
      const nodes = await world.network(3, { main: earlier.main, flags: FLAGS })
      const first = nodes[0] as Node
      const key = await eventually('the first S3 key exists', WAIT_MS, async () => {
        return (await clientOf([first]).s3Keys.list())[0]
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

      await assertConsistent(clientOf([first]))
    })
  )

for (const { version, commit } of sampleOf([], [OLDEST]))
  upgrade(
    `from ${version}: a level that an absent node has held back rises with the first upgrade`,
    withNodes(async (world) => {
      const earlier = checkOut(commit, join(world.folder, 'earlier'))
      if ('missing' in earlier) return console.log(`SKIPPED: ${earlier.missing}`)
      const [one, other, absent] = (await world.network(3, earlier)) as [Node, Node, Node]
      await clientOf([one]).bucket(Bucket).put('early', 'early')
      await stop([one, other, absent])
      for (const { home } of [one, other, absent]) await rm(join(home, 'protocol.json'))
      const old = await world.restart(one, earlier)
      await atLevel(old, 3)
      const upgraded = await world.restart(other, {})
      await atLevel(old, 4)
      await clientOf([upgraded]).bucket(Bucket).put('late', 'late')
      const returned = await world.restart(absent, earlier)
      await atLevel(returned, 4)
      for (const node of [old, upgraded, returned])
        for (const key of ['early', 'late'])
          assert.is(await (await clientOf([node]).bucket(Bucket).get(key))?.text(), key, node.name)
    })
  )

for (const { version, commit } of sampleOf([], REFUSED))
  upgrade(
    `from ${version}: a running node is refused, crashed nodes start, and the old library and CLI work`,
    withNodes(async (world) => {
      const earlier = checkOut(commit, join(world.folder, 'earlier'))
      if ('missing' in earlier) return console.log(`SKIPPED: ${earlier.missing}`)
      const [one, other] = (await world.network(2, { ...earlier, flags: ['--replicas', '2'] })) as [
        Node,
        Node
      ]
      await clientOf([one]).bucket(Bucket).put('early', 'early')
      assert.is(await (await clientOf([other]).bucket(Bucket).get('early'))?.text(), 'early')
      await kill([other])
      let upgraded = await world.restart(other, {})
      await logged(upgraded, 'it runs cairn 0.3.0 or 0.2.0. Upgrade that node')
      await logged(one, 'version 1002')
      if (version === '0.3.0') {
        // The manual's remedy for a node that was upgraded too early.
        const oldest = checkOut(OLDEST.commit, join(world.folder, 'oldest'))
        if ('missing' in oldest) return console.log(`SKIPPED: ${oldest.missing}`)
        await stop([upgraded])
        const downgraded = await world.restart(other, oldest)
        await met([one, downgraded])
        await kill([downgraded])
        upgraded = await world.restart(other, {})
      }
      await kill([one])
      const nodes = [upgraded, await world.restart(one, {})]
      await met(nodes)
      const program = join(dirname(earlier.main), '../../client/src/program.ts')
      await writeFile(program, OLD_PROGRAM)
      const seen = JSON.parse(await run(program, upgraded.url, upgraded.token, 'early'))
      assert.equal(seen, { keys: ['early', 'kept'], texts: ['early', 'kept'] })
      assert.is(await run(earlier.main, '--home', one.home, 'cat', `${Bucket}/kept`), 'kept')
      await eventually(
        'the claims are converted',
        WAIT_MS,
        async () => (await storeFormat(one)) === 2 || undefined
      )
      await healed(nodes, WAIT_MS)
      await assertConsistent(clientOf([upgraded]))
    })
  )

upgrade.run()
