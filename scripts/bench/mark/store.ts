/**
 * Marks of one node that retains many files of three leaves, as unencrypted photos have. A mark reads no
 * leaves, so it reads a quarter of these blocks. Tiny leaves stand in for those of 1 MiB.
 */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { type Block, carOf, type TreeEntry, treeBlocks } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import { BLOCK_BYTES, UPLOAD_BLOCKS } from '../large-fill.ts'
import { untilQuiet, withNode } from './probe.ts'
import { collectAll, measureQuietMark } from './quiet-mark.ts'
import { figure, progress } from './report.ts'
import { reportLargeDeletion, reportSchedule } from './schedule.ts'

export const ONE_NODE = ['--replicas', '1']
export const SMALL_DELETION_BLOCKS = 100
const FILE_LEAVES = 3
const FOLDER_FILES = 100

export interface StoreOptions {
  directory: string
  blocks: number
  /** Blocks of the large deletion that is performed. 0 omits it. */
  garbage: number
}

export async function measureStores({ directory, blocks, garbage }: StoreOptions): Promise<void> {
  const tenth = Math.round(blocks / 10)
  for (const retained of [0, tenth, blocks]) {
    const home = join(directory, `store-${retained}`)
    await withNode(home, { flags: ONE_NODE }, ({ client }) => fill(client, retained))
    // A new process, so that the memory of the fill does not count.
    await withNode(home, { flags: ONE_NODE }, async (node) => {
      await collectAll(node.client)
      await untilQuiet(node)
      console.log(`\nOne node with ${figure((await node.client.node()).usage.blocks)} retained blocks`)
      reportSchedule(await measureQuietMark(node, SMALL_DELETION_BLOCKS))
      if (garbage === 0 || retained === tenth) return
      reportLargeDeletion(blocks, await measureQuietMark(node, garbage))
    })
  }
}

/** Adds names until the node has this many blocks. */
async function fill(client: Client, blocks: number): Promise<void> {
  const held = async (): Promise<number> => (await client.node()).usage.blocks
  for (let count = await held(); count < blocks; count = await held()) {
    progress(`filling: ${figure(count)} of ${figure(blocks)} blocks`)
    const all: Block[] = []
    const files = Math.ceil(Math.min(UPLOAD_BLOCKS, blocks - count) / (FILE_LEAVES + 1))
    const tree = treeBlocks(randomFiles(files), { chunkBytes: BLOCK_BYTES })
    for await (const { cid, bytes } of tree) all.push({ cid, bytes: Uint8Array.from(bytes) })
    await client.car.import(carOf([(all.at(-1) as Block).cid], all), { ref: { name: `files-${count}` } })
  }
}

function* randomFiles(count: number): Generator<TreeEntry> {
  yield { type: 'directory', path: [] }
  for (let i = 0; i < count; i++) {
    const folder = `folder-${Math.floor(i / FOLDER_FILES)}`
    if (i % FOLDER_FILES === 0) yield { type: 'directory', path: [folder] }
    const content = [randomBytes(FILE_LEAVES * BLOCK_BYTES)]
    yield { type: 'file', path: [folder, `file-${i}`], content }
  }
}
