/** Real S3 clients against three nodes: the AWS SDK and, if installed, the AWS CLI, rclone and restic. */
// limit: 480 s
// beside others
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  CreateBucketCommand,
  GetObjectCommand,
  ListBucketsCommand,
  ListObjectsV2Command,
  PutObjectCommand
} from '@aws-sdk/client-s3'
import type { S3Key } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { makeTree, treeOf } from '../support/data.ts'
import { eventually } from '../support/eventually.ts'
import { cairn, clientOf, kill, type Node, withNodes } from '../support/nodes.ts'
import { lacks, RUN_MS, run, runAws, runRclone } from '../support/programs.ts'
import { s3ClientOf, s3Of, WITH_S3 } from '../support/s3.ts'

const clients = suite('S3 clients')

interface Site {
  nodes: [Node, Node, Node]
  key: S3Key
  folder: string
}

/** The AWS SDK writes through one node and reads through the others, and the CLI sees the same data. */
async function useSdk({ nodes, key, folder }: Site): Promise<void> {
  const all = await Promise.all(nodes.map((node) => s3ClientOf(node, key)))
  try {
    const object = { Bucket: 'photos', Key: '2026/été 1.txt' }
    await all[0]?.send(new CreateBucketCommand({ Bucket: object.Bucket }))
    const attributes = { ContentType: 'text/x-summer', Metadata: { of: 'summer' } }
    await all[0]?.send(new PutObjectCommand({ ...object, ...attributes, Body: 'hello' }))
    for (const client of all) {
      const { Body, ContentType, Metadata } = await client.send(new GetObjectCommand(object))
      assert.is(await Body?.transformToString(), 'hello')
      assert.equal({ ContentType, Metadata }, attributes)
    }
    const shown = await cairn(['--home', nodes[1].home, 'cat', 'photos/2026/été 1.txt'])
    assert.is(shown.stdout, 'hello', shown.stderr)
    const status = await cairn(['--home', nodes[1].home, 'status', 'photos/2026'])
    assert.is(status.exit, 0, status.stdout)
    assert.match((await cairn(['--home', nodes[1].home, 'cat', 'photos/2026'])).stderr, /is a directory/)
    const notices = await makeTree(join(folder, 'notes'), { mebibytes: 1, small: 3 })
    const put = await cairn(['--home', nodes[2].home, 'put', notices, '--name', 'Mes notes/été'])
    assert.is(put.exit, 0, put.stderr)
    const listed = await all[0]?.send(new ListObjectsV2Command({ Bucket: 'Mes notes%2Fété' }))
    assert.equal(
      listed?.Contents?.map(({ Key }) => Key),
      ['d0/f0', 'd1/f1', 'd2/f2', 'large']
    )
    const { Buckets = [] } = (await all[2]?.send(new ListBucketsCommand())) ?? {}
    assert.equal(
      Buckets.map(({ Name }) => Name),
      ['Mes notes%2Fété', 'photos']
    )
  } finally {
    for (const client of all) client.destroy()
  }
}

/** rclone copies a directory in through one node and out through another. */
async function useRclone({ nodes, key, folder }: Site): Promise<void> {
  if (lacks('rclone')) return
  const rclone = async (node: Node, ...args: string[]) =>
    runRclone({ endpoint: await s3Of(node), key, folder }, args)
  const source = await makeTree(join(folder, 'source'), { mebibytes: 6, small: 40 })
  await rclone(nodes[0], 'copy', source, 'cairn:rclone')
  await rclone(nodes[1], 'check', '--download', source, 'cairn:rclone')
  await rclone(nodes[2], 'copy', 'cairn:rclone', join(folder, 'copy'))
  assert.equal((await treeOf(join(folder, 'copy'))).root, (await treeOf(source)).root)
}

/** The AWS CLI with default settings copies a directory in and out, and presigns a working URL. */
async function useAwsCli({ nodes, key, folder }: Site): Promise<void> {
  if (lacks('aws', 'awscli')) return
  const aws = async (node: Node, ...args: string[]) =>
    runAws({ endpoint: await s3Of(node), key, folder }, args)
  const source = await makeTree(join(folder, 'source'), { mebibytes: 10, small: 5 })
  await aws(nodes[0], 's3', 'mb', 's3://aws-cli')
  await aws(nodes[0], 's3', 'sync', source, 's3://aws-cli')
  await aws(nodes[1], 's3', 'sync', 's3://aws-cli', join(folder, 'copy'))
  assert.equal((await treeOf(join(folder, 'copy'))).root, (await treeOf(source)).root)
  const url = (await aws(nodes[2], 's3', 'presign', 's3://aws-cli/d0/f0')).trim()
  const opened = Buffer.from(await (await fetch(url)).arrayBuffer())
  assert.ok(opened.equals(await readFile(join(source, 'd0', 'f0'))))
}

/** restic backs up while a node is killed, verifies all data, and restores through another node. */
async function useRestic({ nodes, key, folder }: Site): Promise<void> {
  if (lacks('restic')) return
  const restic = async (node: Node, ...args: string[]) =>
    run('restic', ['--repo', `s3:${await s3Of(node)}/backup`, '--no-cache', ...args], {
      AWS_ACCESS_KEY_ID: key.id,
      AWS_SECRET_ACCESS_KEY: key.secret,
      RESTIC_PASSWORD: 'of a test'
    })
  const source = await makeTree(join(folder, 'source'), { mebibytes: 32, small: 100 })
  await restic(nodes[0], 'init')
  const backup = restic(nodes[0], 'backup', '--pack-size=4', source)
  const client = await s3ClientOf(nodes[0], key)
  try {
    const packs = { Bucket: 'backup', Prefix: 'data/' }
    await eventually('the backup has begun to store data', RUN_MS, async () => {
      const { KeyCount = 0 } = await client.send(new ListObjectsV2Command(packs))
      return KeyCount > 0 ? true : undefined
    })
  } finally {
    client.destroy()
  }
  await kill([nodes[1]])
  await backup
  await restic(nodes[0], 'check', '--read-data')
  await restic(nodes[2], 'restore', 'latest', '--target', join(folder, 'restored'))
  const restored = join(folder, 'restored', source)
  assert.equal((await treeOf(restored)).root, (await treeOf(source)).root)
}

clients(
  'the AWS SDK, rclone, the AWS CLI and restic work through every node',
  withNodes(async ({ network, folder }) => {
    const nodes = (await network(3, { flags: [...WITH_S3, '--repair-delay', '1s'] })) as Site['nodes']
    const key = await clientOf(nodes).admin.s3Keys.add()
    // The first lists all buckets, and the last kills a node.
    for (const use of [useSdk, useRclone, useAwsCli, useRestic])
      await use({ nodes, key, folder: join(folder, use.name) })
  })
)

clients.run()
