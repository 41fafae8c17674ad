// limit: 480 s
// own network
// beside others
// campaign
/** Real clients upload and download over a line of 100 Mbit/s, and every byte is compared. */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Client } from '@cairn/client'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { seededDraw } from '../../packages/gateway/test/support/pieces.ts'
import { sampleOf } from '../support/campaign.ts'
import { someBytes } from '../support/data.ts'
import { limitRate, type Space, spaces, WHY_NO_SPACES } from '../support/netns.ts'
import { cairn, clientOf, lastJson, met, type Node, type World, withNodes } from '../support/nodes.ts'
import { lacks, run, runAws, runRclone, type S3Access } from '../support/programs.ts'
import { s3Of, WITH_S3 } from '../support/s3.ts'

const SMALL_FILES = sampleOf(16, 200)
const SMALL_BYTES_MAX = 60_000
/** More than one chunk. In a release, enough for the AWS CLI to upload parts. */
const LARGE_BYTES = sampleOf(1_200_000, 20_000_000)

interface Transfer {
  node: Node
  client: Client
  s3: S3Access
  bucket: string
  prefix: string
  names: string[]
  /** The directory to upload, and the one to download into. */
  source: string
  copy: string
}

/** Uploads by URL. Downloads through S3, because the file server serves no encrypted bucket. */
async function byCurl({ node, s3, bucket, prefix, names, source, copy }: Transfer, ...flags: string[]) {
  const curl = (...args: string[]) =>
    run('curl', ['-q', '-sSf', '--fail-early', '--noproxy', '*', ...args], {})
  const each = (flag: string, directory: string, base: string) =>
    names.flatMap((name) => [flag, join(directory, name), `${base}/${bucket}/${prefix}/${name}`])
  await curl(...flags, '-H', `authorization: Bearer ${node.token}`, ...each('-T', source, `${node.url}/name`))
  const signing = ['--aws-sigv4', 'aws:amz:cairn:s3', '-u', `${s3.key.id}:${s3.key.secret}`]
  await curl(...signing, '-H', 'x-amz-content-sha256:UNSIGNED-PAYLOAD', ...each('-o', copy, s3.endpoint))
}

/** Each uploads the source, and downloads it again. No program retries, because that would hide a refusal. */
const CLIENTS: Record<string, (transfer: Transfer) => Promise<void>> = {
  curl: (transfer) => byCurl(transfer),
  'curl-without-expect': (transfer) => byCurl(transfer, '-H', 'Expect:'),
  async rclone({ s3, bucket, prefix, source, copy }) {
    const command = ['copy', '--retries=1', '--low-level-retries=1']
    await runRclone(s3, [...command, source, `cairn:${bucket}/${prefix}`])
    await runRclone(s3, [...command, `cairn:${bucket}/${prefix}`, copy])
  },
  async aws({ s3, bucket, prefix, source, copy }) {
    const once = { AWS_MAX_ATTEMPTS: '1' }
    await runAws(s3, ['s3', 'sync', source, `s3://${bucket}/${prefix}`], once)
    await runAws(s3, ['s3', 'sync', `s3://${bucket}/${prefix}`, copy], once)
  },
  async library({ client, bucket, prefix, names, source, copy }) {
    for (const name of names) {
      await client.bucket(bucket).put(`${prefix}/${name}`, await readFile(join(source, name)))
      const object = await client.bucket(bucket).get(`${prefix}/${name}`)
      assert.ok(object)
      await writeFile(join(copy, name), await object.bytes())
    }
  }
}

/** Two nodes behind the line, so that a handler waits for a quorum while its body arrives. */
async function startSite({ start, folder }: World, { name: netns, inner }: Space) {
  const node = await start('n1', { netns, flags: [...WITH_S3, '--host', inner, '--replicas', '2'] })
  const other = await start('n2', { netns, flags: ['--host', inner], join: await clientOf([node]).invite() })
  await met([node, other])
  const command = async (...args: string[]) => {
    const { exit, stdout, stderr } = await cairn(['--home', node.home, '--json', ...args], { netns })
    assert.is(exit, 0, stdout + stderr)
    return lastJson(stdout)
  }
  const { secret } = await command('key', 'phrase')
  await command('s3', 'bucket', 'plain')
  await command('s3', 'bucket', 'encrypted', '--encrypt')
  const client = clientOf([node], { secrets: [Buffer.from(`${secret}`, 'hex')] })
  const key = await client.admin.s3Keys.add({ private: true })
  return { node, client, s3: { endpoint: await s3Of(node), key, folder } }
}

async function makeFiles(directory: string, seed: number): Promise<Map<string, Uint8Array>> {
  const below = seededDraw(seed)
  const sizes = [0, LARGE_BYTES, ...Array.from({ length: SMALL_FILES }, () => 16 + below(SMALL_BYTES_MAX))]
  const files = new Map(sizes.map((size, i) => [`f${i}`, someBytes(size, below(2 ** 30))]))
  for (const [name, bytes] of files) await writeFile(join(directory, name), bytes)
  return files
}

test(
  'curl, rclone, the AWS CLI and the library get back every byte, from plain and encrypted names',
  withNodes(async (world) => {
    const { folder } = world
    if (WHY_NO_SPACES !== undefined) return console.log(`SKIPPED: ${WHY_NO_SPACES}`)
    if (lacks('curl') || lacks('rclone') || lacks('aws', 'awscli')) return
    await spaces(async (space) => {
      limitRate(space, '100mbit')
      const { node, client, s3 } = await startSite(world, space)
      let seed = 0
      for (const bucket of ['plain', 'encrypted']) {
        for (const [prefix, transfer] of Object.entries(CLIENTS)) {
          const [source, copy] = [join(folder, `source-${++seed}`), join(folder, `copy-${seed}`)]
          for (const directory of [source, copy]) await mkdir(directory)
          const files = await makeFiles(source, seed)
          await transfer({ node, client, s3, bucket, prefix, names: [...files.keys()], source, copy })
          for (const [name, bytes] of files)
            assert.ok((await readFile(join(copy, name))).equals(bytes), `${bucket}/${prefix}/${name} differs`)
        }
      }
    })
  })
)

test.run()
