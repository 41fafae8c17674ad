/**
 * Rolling upgrade from the real code of 892b72d2 under S3 load, with a node killed halfway: every
 * acknowledged write survives, and the old CLI works against the new nodes. Needs the git history and npm.
 */
// limit: 400 s
// beside others
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CreateBucketCommand, GetObjectCommand, PutObjectCommand } from '@aws-sdk/client-s3'
import type { S3Key } from '@cairn/client'
import { CairnError, DIRECTORY_NAME } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { checkOut } from './support/earlier.ts'
import { eventually } from './support/eventually.ts'
import { cairn, clientOf, healed, kill, met, type Node, stop, withNodes } from './support/nodes.ts'
import { s3ClientOf, WITH_S3 } from './support/s3.ts'

const RELEASED = '892b72d2'
const Bucket = 'upgrade'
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

const upgrade = suite('upgrade under S3 load')

upgrade(
  'no acknowledged object is lost, and the old CLI keeps working',
  withNodes(async (world) => {
    const earlier = checkOut(RELEASED, join(world.folder, 'earlier'))
    if ('missing' in earlier) return console.log(`SKIPPED: ${earlier.missing}`)
    const nodes = await world.network(3, { main: earlier.main, flags: FLAGS })
    const first = nodes[0] as Node
    const key = await eventually('the first S3 key exists', WAIT_MS, async () => {
      return (await clientOf([first]).s3Keys.list())[0]
    })
    const creator = await s3ClientOf(first, key)
    await creator.send(new CreateBucketCommand({ Bucket }))
    creator.destroy()

    const acknowledged: string[] = []
    for (const [i, node] of [...nodes].entries()) {
      const others = nodes.filter((other) => other !== node)
      await underLoad(others, key, acknowledged, async () => {
        await (i === 1 ? kill : stop)([node])
        nodes[i] = await world.restart(node, { flags: FLAGS })
        await met(nodes)
      })
    }
    await healed(nodes, WAIT_MS)
    await eventually('the directory of names has adopted all names', WAIT_MS, async () => {
      const directory = await clientOf(nodes)
        .refs.get(DIRECTORY_NAME)
        .catch((error: unknown) => {
          if (!CairnError.is(error, 'NOT_FOUND')) throw error
        })
      return directory?.electorate.length === 3 && directory.metadata.opening === undefined ? true : undefined
    })
    await Promise.all(
      nodes.map(async (node, i) => {
        const s3 = await s3ClientOf(node, key)
        for (const Key of acknowledged.filter((_, at) => at % nodes.length === i)) {
          const { Body } = await s3.send(new GetObjectCommand({ Bucket, Key }))
          assert.is(await Body?.transformToString(), Key)
        }
        s3.destroy()
      })
    )

    const oldCli = async (...args: string[]): Promise<string> => {
      const { exit, stdout, stderr } = await cairn(['--home', first.home, ...args], { main: earlier.main })
      assert.is(exit, 0, stderr)
      return stdout
    }
    assert.is(await oldCli('cat', `${Bucket}/${acknowledged[0]}`), acknowledged[0])
    const file = join(world.folder, 'file')
    for (const text of ['created', 'updated']) {
      await writeFile(file, text)
      await oldCli('put', file, '--name', 'by-old-cli')
      assert.is(await oldCli('cat', 'by-old-cli'), text)
    }
  })
)

upgrade.run()
