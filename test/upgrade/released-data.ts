/**
 * Data compatibility: the current code opens a cluster from each release, returns every byte, accepts an
 * update of each name, and loses nothing when a node is killed. CI opens the oldest and the latest, and a
 * release all of them.
 */
// limit: 400 s
// campaign
// beside others
import { createHash } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  DeleteObjectCommand,
  GetObjectCommand,
  GetObjectTaggingCommand,
  ListObjectVersionsCommand,
  PutObjectCommand
} from '@aws-sdk/client-s3'
import type { S3Key } from '@cairn/client'
import { hasOnlyGroupClaims } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { assertConsistent } from '../../packages/node/test/support/fsck.ts'
import { sampleOf } from '../support/campaign.ts'
import { eventually } from '../support/eventually.ts'
import { cairn, clientOf, healed, kill, type Node, type World, withNodes } from '../support/nodes.ts'
import { contentOf, type Release, secretsOf, startRelease } from '../support/released.ts'
import { s3ClientOf, WITH_S3 } from '../support/s3.ts'

const HEAL_MS = 60_000
const BUCKETS = ['bucket', 'overlay', 'diary']
const TEXT = 'written after the upgrade\n'

const sha256 = (data: string | Uint8Array): string => createHash('sha256').update(data).digest('hex')

async function changedFolder(world: World): Promise<string> {
  const folder = join(world.folder, 'changed')
  await mkdir(folder)
  await writeFile(join(folder, 'today.txt'), TEXT)
  return folder
}

async function succeed(home: string, ...args: string[]): Promise<void> {
  const { exit, stderr } = await cairn(['--home', home, ...args])
  assert.is(exit, 0, stderr)
}

function mustBeListed({ sections }: Release, { id, secret }: S3Key): void {
  assert.match([...sections.keys()][0] ?? '', sha256(`${id} ${secret}`))
}

const released = suite('released data directories')

released(
  '3422303: names with history, pins and a name with its own key',
  withNodes(async (world) => {
    const { home, nodes, sections, contents } = await startRelease(world, '3422303')
    const [first, ...others] = nodes
    const rows = (sections.get('refs') ?? []).slice(1).map((line) => line.split(/ +/))
    const names = new Map(rows.map(([name = '', , , , owner = '', root = '']) => [name, { owner, root }]))
    assert.ok(contents.size > 0 && names.size > 0, 'the manifest is empty')
    for (const [where, content] of contents)
      assert.equal(await contentOf(clientOf([first]), where), content, where)
    for (const [name, { owner, root }] of names)
      assert.is(`${await clientOf([first]).content.locate(`${owner}/${name}`)}`, root, name)

    const changed = await changedFolder(world)
    for (const [name, { owner }] of names)
      await succeed(home, ...(owner === first.id ? [] : ['--key', 'mine']), 'put', changed, '--name', name)
    await healed(nodes, HEAL_MS)
    await assertConsistent(clientOf([first]).admin)
    await kill([first])
    for (const node of others) {
      const client = clientOf([node])
      for (const [name, { owner }] of names)
        assert.is(await (await client.get(`${owner}/${name}/today.txt`)).text(), TEXT, name)
      for (const [where, content] of contents) {
        const [name = '', sequence = '2'] = where.split('@')
        const owner = names.get(name)?.owner
        const path = owner === undefined ? where : `${owner}/${name}@${sequence}`
        assert.equal(await contentOf(client, path), content, `${where} from ${node.name}`)
      }
    }
  })
)

/** Reads and updates the buckets and names that 892b72d2 and later releases have, and then loses a node. */
async function exercise(world: World, release: Release, key: S3Key, buckets: string[]): Promise<void> {
  const { home, nodes, contents } = release
  const [first, ...others] = nodes
  const secrets = await secretsOf(home)

  const verify = async (node: Node): Promise<void> => {
    const s3 = await s3ClientOf(node, key)
    try {
      for (const [where, content] of contents) {
        assert.equal(await contentOf(clientOf([node], { secrets }), where), content, where)
        for (const line of buckets.includes(where) ? content : []) {
          const Key = line.slice(66)
          const { Body } = await s3.send(new GetObjectCommand({ Bucket: where, Key }))
          assert.is(`${sha256((await Body?.transformToByteArray()) ?? '')}  ${Key}`, line, where)
        }
      }
    } finally {
      s3.destroy()
    }
  }
  await verify(first)

  const added = `${sha256(TEXT)}  ÿ-today.txt` // sorts after every key of the manifest
  const s3 = await s3ClientOf(first, key)
  for (const Bucket of buckets) {
    await s3.send(new PutObjectCommand({ Bucket, Key: 'ÿ-today.txt', Body: TEXT }))
    contents.get(Bucket)?.push(added)
  }
  s3.destroy()
  const changed = await changedFolder(world)
  await succeed(home, 'put', changed, '--name', 'secret')
  await succeed(home, 'backup', changed, '--name', 'photos')
  for (const name of ['secret', 'photos']) contents.set(name, [`${sha256(TEXT)}  today.txt`])

  await healed(nodes, HEAL_MS)
  await assertConsistent(clientOf([first]).admin)
  await kill([first])
  for (const node of sampleOf(others.slice(0, 1), others)) await verify(node)
}

if (sampleOf(false, true))
  released(
    '892b72d2: the S3 key, plain and encrypted buckets, an encrypted name and a backup',
    withNodes(async (world) => {
      const release = await startRelease(world, '892b72d2', WITH_S3)
      const [key] = await clientOf([release.nodes[0]]).admin.s3Keys.list()
      assert.ok(key)
      mustBeListed(release, key)
      assert.is(release.contents.size, 7)
      // The documented upgrade step for a key that opens an encrypted bucket.
      await succeed(release.home, 's3', 'keys', 'make-private', key.id)
      await exercise(world, release, key, BUCKETS)
    })
  )

async function s3KeysOf(release: Release) {
  const { home, nodes } = release
  const keys = await clientOf([nodes[0]], { secrets: await secretsOf(home) }).admin.s3Keys.list()
  const [key, privateKey] = [keys.find((one) => !one.private), keys.find((one) => one.private)]
  assert.ok(key && privateKey)
  mustBeListed(release, key)
  return { key, privateKey }
}

async function checkLockedVersion({ nodes, sections }: Release, key: S3Key): Promise<void> {
  const s3 = await s3ClientOf(nodes[1] as Node, key)
  try {
    const { Versions = [] } = await s3.send(
      new ListObjectVersionsCommand({ Bucket: 'versions', Prefix: 'doc' })
    )
    const earlier = {
      Bucket: 'versions',
      Key: 'doc',
      VersionId: Versions.find((one) => !one.IsLatest)?.VersionId
    }
    const { Body, ObjectLockRetainUntilDate } = await s3.send(new GetObjectCommand(earlier))
    assert.match(
      sections.values().next().value?.join() ?? '',
      sha256((await Body?.transformToByteArray()) ?? '')
    )
    assert.is(ObjectLockRetainUntilDate?.getUTCFullYear(), 2099)
    assert.equal((await s3.send(new GetObjectTaggingCommand(earlier))).TagSet, [{ Key: 'a', Value: 'b' }])
    assert.is(await s3.send(new DeleteObjectCommand(earlier)).catch(({ name }) => name), 'AccessDenied')
  } finally {
    s3.destroy()
  }
}

if (sampleOf(false, true))
  released(
    '354d8ba1: the same with a private S3 key, and a locked and tagged earlier version',
    withNodes(async (world) => {
      const release = await startRelease(world, '354d8ba1', WITH_S3)
      const { nodes, contents } = release
      const { key, privateKey } = await s3KeysOf(release)
      assert.is(contents.size, 8)
      await eventually('the backup state has joined its claim group', HEAL_MS, async () => {
        const refs = await clientOf([nodes[0]]).refs.list({ all: true, pins: true })
        return refs.find(
          ({ metadata }) => metadata.title?.startsWith('photos@') && hasOnlyGroupClaims(metadata)
        )
      })
      await exercise(world, release, privateKey, [...BUCKETS, 'versions'])
      await checkLockedVersion(release, key)
    })
  )

for (const commit of sampleOf(['210c0ced'], ['77e0b0e4', 'f15954a6', '0c7e2c9b', '210c0ced']))
  released(
    `${commit}: the same with compressed backups, a trash entry, a token, and a log that was open at a kill`,
    withNodes(async (world) => {
      const release = await startRelease(world, commit, WITH_S3)
      const { home, nodes, sections, contents } = release
      const client = clientOf([nodes[0]])
      // The entry may be overdue, but a node's first expiry of trash comes long after this test's limit.
      const [entry] = await client.trash.list()
      assert.ok(entry)
      await client.trash.restore(entry)
      const [, digest] = /in the trash, with the sha256 (\w+)/.exec([...sections.values()].join()) ?? []
      contents.get('trashed')?.unshift(`${digest}  a.jpg`)
      assert.equal(
        (await client.admin.tokens.list()).map(({ label }) => label),
        ['fixture']
      )
      const { key, privateKey } = await s3KeysOf(release)
      assert.is(contents.size, 12)
      for (const name of ['chunked', 'chunked-secret']) {
        const folder = join(world.folder, name)
        await succeed(home, 'restore', name, '--target', folder)
        await writeFile(join(folder, 'today.txt'), TEXT)
        await succeed(home, 'backup', folder, '--name', name)
        contents.get(name)?.push(`${sha256(TEXT)}  today.txt`)
      }
      await exercise(world, release, privateKey, [...BUCKETS, 'versions', 'logged'])
      await checkLockedVersion(release, key)
    })
  )

released.run()
