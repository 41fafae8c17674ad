/**
 * One mark on a node that does nothing else. It is timed from `gc --now` until the first block is deleted,
 * so the figures include one round of the collector.
 */
import { randomBytes } from 'node:crypto'
import { setTimeout as wait } from 'node:timers/promises'
import { type Block, carOf, fileBlocks } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import { eventually } from '../../../test/support/eventually.ts'
import { BLOCK_BYTES } from '../large-fill.ts'
import { type Probe, scrape, startMeter, TIMEOUT_MS, type Usage, untilQuiet } from './probe.ts'
import { cost, figure, memory, row } from './report.ts'

/** The interval between polls is this share of the time so far, within these limits. */
const POLL_SHARE = 0.03
const POLL_MS_MIN = 50
const POLL_MS_MAX = 500

/** Stores a file of this many leaves, and removes it. */
export async function makeGarbage(client: Client, leaves: number): Promise<void> {
  const blocks: Block[] = []
  const file = fileBlocks([randomBytes(leaves * BLOCK_BYTES)], { chunkBytes: BLOCK_BYTES })
  for await (const { cid, bytes } of file) blocks.push({ cid, bytes: Uint8Array.from(bytes) })
  const name = `garbage-${Date.now()}`
  await client.car.import(carOf([(blocks.at(-1) as Block).cid], blocks), { ref: { name } })
  await client.refs.rm(name)
}

/** Repeats `gc --now`, because one call ends after a minute. */
export async function collectAll(client: Client): Promise<void> {
  await eventually('the garbage is freed', TIMEOUT_MS, async () => {
    const { withheldBecause, inProgress } = await client.admin.gc({ now: true })
    if (withheldBecause !== undefined) throw new Error(`garbage is withheld: ${withheldBecause}`)
    return (!inProgress && (await client.admin.gc()).blocks === 0) || undefined
  })
}

/** Waits until the node has at least this many unclaimed blocks. */
export async function untilUnclaimed(client: Client, blocks: number): Promise<void> {
  const isReleased = async () => (await client.admin.gc()).blocks >= blocks || undefined
  await eventually('the blocks are unclaimed', TIMEOUT_MS, isReleased, POLL_MS_MAX)
}

/** Deletes `garbage` blocks, and reports the mark that confirms them. */
export async function measureQuietMark(node: Probe, garbage: number): Promise<Usage> {
  const { client } = node
  await makeGarbage(client, garbage)
  await untilUnclaimed(client, garbage)
  const before = await scrape(node)
  await untilQuiet(node)
  const { blocks } = await client.admin.gc()
  const meter = startMeter(node)
  const [mark] = await Promise.all([untilFewer(client, blocks, meter), collectAll(client)])
  const [all, after] = [meter(), await scrape(node)]
  row(`mark for ${figure(garbage)} deleted blocks`, cost(mark))
  row('  peak memory', memory(mark))
  row('  all of gc --now, with deletion and compaction', cost(all))
  row('  blocks read', after.blocksRead - before.blocksRead)
  const counts = [after.marks - before.marks, before.blocks - after.blocks, after.rescued]
  row('  marks; freed blocks; rescued blocks', counts.map(figure).join('; '))
  return mark
}

async function untilFewer(client: Client, blocks: number, meter: () => Usage): Promise<Usage> {
  for (let usage = meter(); usage.ms < TIMEOUT_MS; usage = meter()) {
    await wait(Math.min(POLL_MS_MAX, Math.max(POLL_MS_MIN, POLL_SHARE * usage.ms)))
    if ((await client.admin.gc()).blocks < blocks) return meter()
  }
  throw new Error('no block was deleted')
}
