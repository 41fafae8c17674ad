/**
 * The installed package with three nodes: large and small S3 objects, a kill and a repair, and a backup with
 * its restore.
 */
// limit: 600 s
// beside others
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CreateBucketCommand, GetObjectCommand, PutObjectCommand } from '@aws-sdk/client-s3'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { makeTree, treeOf } from '../support/data.ts'
import { eventually } from '../support/eventually.ts'
import { installWithNpm } from '../support/installed.ts'
import {
  cairn,
  clientOf,
  healed,
  kill,
  met,
  type Node,
  stop,
  type World,
  withNodes
} from '../support/nodes.ts'
import { packOnce } from '../support/packed.ts'
import { s3ClientOf, WITH_S3 } from '../support/s3.ts'

const WAIT_MS = 120_000
const LARGE_BYTES = 24 * 1024 * 1024
const SMALL_OBJECTS = 10
const Bucket = 'objects'

async function exercise(world: World, program: string[]): Promise<void> {
  const options = { program, flags: [...WITH_S3, '--repair-delay', '1s'] }
  const [first, second, third] = (await world.network(3, options)) as [Node, Node, Node]
  const run = async (node: Node, ...args: string[]): Promise<string> => {
    const { exit, stdout, stderr } = await cairn(['--home', node.home, ...args], { program })
    assert.is(exit, 0, stderr)
    assert.not.match(stderr, /\(node:\d+\)|flag/, 'a warning of Node or V8')
    return stdout
  }

  const key = await eventually('the first S3 key exists', WAIT_MS, async () => {
    return (await clientOf([first]).admin.s3Keys.list())[0]
  })
  const objects = new Map<string, Buffer>()
  const writer = await s3ClientOf(first, key)
  const write = async (prefix: string): Promise<void> => {
    for (let i = 0; i <= SMALL_OBJECTS; i++) {
      const [Key, Body] = [`${prefix}/${i}`, randomBytes(i === 0 ? LARGE_BYTES : 500 * i)]
      await writer.send(new PutObjectCommand({ Bucket, Key, Body }))
      objects.set(Key, Body)
    }
  }
  const source = await makeTree(join(world.folder, 'source'), { mebibytes: 8, small: 50 })
  try {
    await writer.send(new CreateBucketCommand({ Bucket }))
    await write('before')
    await run(first, 'backup', source, '--name', 'backup')
    await kill([third])
    await met([first, second])
    await write('after')
  } finally {
    writer.destroy()
  }

  const repaired = await world.restart(third)
  const nodes = [first, second, repaired]
  await met(nodes)
  await healed(nodes, WAIT_MS)
  const reader = await s3ClientOf(repaired, key)
  try {
    for (const [Key, bytes] of objects) {
      const { Body } = await reader.send(new GetObjectCommand({ Bucket, Key }))
      assert.ok(Body && bytes.equals(await Body.transformToByteArray()), Key)
    }
  } finally {
    reader.destroy()
  }
  const restored = join(world.folder, 'restored')
  await run(repaired, 'get', 'backup', '-o', restored)
  assert.is(`${(await treeOf(restored)).root}`, `${(await treeOf(source)).root}`)
  await stop(nodes)
}

test('the installed package stores, repairs and restores', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'installed-'))
  try {
    const command = await installWithNpm(folder, (await packOnce(folder)).store.tarball)
    const program = ['env', `CAIRN_CACHE=${join(folder, 'cache')}`, process.execPath, command]
    await withNodes((world) => exercise(world, program))()
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
})

test.run()
