/**
 * Traffic of one mark among five friends with three replicas, each of whom has an encrypted backup and some
 * garbage. Nodes see only the block set of an encrypted tree, which depends on the number of its blocks and
 * not on their sizes. So one tiny file stands in for each block.
 */
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { SECRET_BYTES } from '@cairn/blocks'
import { type Client, createClient } from '@cairn/client'
import { until } from '../daemons.ts'
import { isIsolated } from '../network.ts'
import { reportHomeLine, type Traffic } from './home-line.ts'
import { type Metrics, type Probe, scrape, untilQuiet, withNode } from './probe.ts'
import { collectAll, makeGarbage, untilUnclaimed } from './quiet-mark.ts'
import { figure, progress, row } from './report.ts'

const FRIENDS = 5
/** Enough that every node has some of each person's garbage, and therefore walks everybody's trees. */
const GARBAGE_BLOCKS = 40
const FOLDER_FILES = 100
/** The sample from which the blocks per gigabyte are counted. */
const PHOTOS = 30
const PHOTO_BYTES = 3_000_000

export interface FriendsOptions {
  directory: string
  /** Blocks of each person's backup. */
  sizes: readonly number[]
  /** The share of the blocks that the second state of a backup replaces. */
  change: number
}

interface Backups extends Pick<FriendsOptions, 'change'> {
  size: number
  /** Only the largest size is extrapolated. */
  isLargest: boolean
}

export async function measureFriends({ directory, sizes, change }: FriendsOptions): Promise<void> {
  for (const size of sizes) {
    const folder = await mkdtemp(join(directory, 'friends-'))
    try {
      await withFriends(folder, [], (nodes) =>
        measure(nodes, { size, change, isLargest: size === Math.max(...sizes) })
      )
    } finally {
      await rm(folder, { recursive: true, force: true, maxRetries: 5 })
    }
  }
}

async function withFriends(folder: string, nodes: Probe[], work: (nodes: Probe[]) => Promise<void>) {
  const [first] = nodes
  if (first !== undefined && nodes.length === FRIENDS) {
    await until('the friends have met', async () => {
      const seen = await Promise.all(nodes.map(({ client }) => client.status()))
      if (seen.some(({ alive }) => alive < FRIENDS)) throw new Error('not yet')
    })
    return await work(nodes)
  }
  const start = first
    ? { flags: [], env: { CAIRN_JOIN: await first.client.invite() } }
    : { flags: ['--friends'] }
  await withNode(
    join(folder, `${nodes.length}`),
    start,
    (node): Promise<void> => withFriends(folder, [...nodes, node], work)
  )
}

async function measure(nodes: readonly Probe[], { size, change, isLargest }: Backups): Promise<void> {
  const owners = nodes.map(({ url, token }) =>
    createClient({ url, token, secrets: [randomBytes(SECRET_BYTES)] })
  )
  const changed = Math.max(1, Math.round(change * size))
  console.log(`\nFive friends with ${figure(size)} files each, of which a second state replaces ${changed}`)
  const backUpAll = async (changedFiles: number): Promise<number> => {
    progress('backing up')
    let blocks = 0
    for (const owner of owners) blocks += await backUp(owner, size, changedFiles)
    return blocks
  }
  const none = await measureMark(nodes, 'mark without backups')
  const blocks = await backUpAll(0)
  const first = await measureMark(nodes, `mark of one state, ${figure(blocks)} blocks in all`)
  row('  added per retained block, bytes', (first.bytes - none.bytes) / blocks)
  await backUpAll(changed)
  const both = await measureMark(nodes, 'mark of two states')
  if (!isLargest) return
  const perByte = await blocksPerByte(owners[0] as Client)
  reportHomeLine({ none, first, both, blocks, friends: FRIENDS, blocksPerByte: perByte })
}

/** Returns the number of blocks sent. The first `changed` files differ from those of the first state. */
async function backUp(owner: Client, size: number, changed: number): Promise<number> {
  const files = Array.from({ length: size }, (_, i) => ({
    path: `${Math.floor(i / FOLDER_FILES)}/${i}`,
    content: `${i < changed ? 'second' : 'first'} content of file ${i}`
  }))
  const kept = await owner.kept('backup')
  const options = { ref: { name: 'backup' }, encrypt: true, digests: [], ...(kept && { kept }) }
  return (await owner.putDir(files, options)).blocks
}

/** Of photos that are chunked and encrypted as `cairn backup --encrypt` does it. */
async function blocksPerByte(owner: Client): Promise<number> {
  const photos = Array.from({ length: PHOTOS }, (_, i) => ({
    path: `${i}.jpg`,
    content: randomBytes(PHOTO_BYTES)
  }))
  const { blocks } = await owner.putDir(photos, { encrypt: true, chunker: 'cdc', replicas: 1 })
  return blocks / (PHOTOS * PHOTO_BYTES)
}

/** The first node marks, and the others only serve it. */
async function measureMark(nodes: readonly Probe[], title: string): Promise<Traffic> {
  const [marker] = nodes as [Probe]
  for (const { client } of nodes) await makeGarbage(client, GARBAGE_BLOCKS)
  for (const { client } of nodes) await untilUnclaimed(client, GARBAGE_BLOCKS)
  await Promise.all(nodes.map(untilQuiet))
  const before = await Promise.all(nodes.map(scrape))
  const bytesBefore = loopbackBytes()
  await marker.client.admin.gc({ now: true })
  const bytes = loopbackBytes() - bytesBefore
  const after = await Promise.all(nodes.map(scrape))
  const added = (field: keyof Metrics, from = 0): number =>
    after.reduce((sum, one, i) => (i < from ? sum : sum + one[field] - (before[i] as Metrics)[field]), 0)
  if (added('marks') !== 1 || added('rescued') > 0)
    throw new Error(`expected one mark, but saw ${added('marks')}, and ${added('rescued')} rescued blocks`)
  for (const { client } of nodes) await collectAll(client)
  // The first node also reads for its compaction, so the fetched blocks are counted where they are served.
  const [fetchedBytes, fetchedBlocks] = [added('fetchedBytes'), added('blocksRead', 1)]
  row(title, `${figure(bytes / 1e6)} MB of packets`)
  row('  fetched', `${figure(fetchedBlocks)} blocks, ${figure(fetchedBytes / 1e6)} MB`)
  return { bytes, fetchedBytes, fetchedBlocks }
}

/** The bytes of all packets so far, in both directions and with their headers. */
function loopbackBytes(): number {
  if (!isIsolated) throw new Error('counting packets needs a network namespace: install unshare and ip')
  return Number(/lo:\s*(\d+)/.exec(readFileSync('/proc/self/net/dev', 'utf8'))?.[1])
}
