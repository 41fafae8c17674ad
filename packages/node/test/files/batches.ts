/** Long files in batches, with holders that answer when the test says so. */
// own process
import { type Block, cidOf, type Root } from '@cairn/blocks'
import { createUploadWindow } from '@cairn/client/internal'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { putInBatches } from '../../src/files/batches.ts'
import { acquireMemoryShare } from '../../src/files/memory-share.ts'
import { liveBytes } from '../support/live-bytes.ts'

const MIB = 1024 * 1024
const { cid } = { cid: cidOf(new Uint8Array(1)) }
/** The window of a fast line, however slow this machine is. */
const window = { ...createUploadWindow(Number.POSITIVE_INFINITY), record() {} }
const batches = suite('putInBatches')

async function* blocksOf(count: number, make = () => new Uint8Array(MIB)): AsyncGenerator<Block, Root> {
  for (let i = 0; i < count; i++) yield { cid, bytes: make() }
  return { cid, size: count * MIB, dagSize: count * MIB }
}

/** Lets everything happen that waits for nothing. */
const round = () => new Promise((resolve) => setImmediate(resolve))

/** Puts so many files at once; holders answer once nothing moves. The most that was on its way, MiB. */
async function mostOnTheWay(files: number, blocks: number): Promise<number> {
  const bytes = new Uint8Array(MIB)
  const answers: (() => void)[] = []
  let [now, most, all, over] = [0, 0, 0, 0]
  const put = async (batch: readonly Block[]): Promise<void> => {
    now += batch.length
    all += batch.length
    most = Math.max(most, now)
    await new Promise<void>((resolve) => answers.push(resolve))
    now -= batch.length
  }
  const positions = Array.from({ length: files }, acquireMemoryShare)
  for (const position of positions) position.grow()
  const puts = positions.map(async (position) => {
    const { size } = await putInBatches(
      [],
      blocksOf(blocks, () => bytes),
      { put, window, memory: position }
    )
    assert.is(size, blocks * MIB)
    position.release()
    over++
  })
  while (over < files) {
    for (let i = 0; i < 20; i++) await round()
    for (const answer of answers.splice(0)) answer()
  }
  await Promise.all(puts)
  assert.is(all, files * blocks)
  return most
}

batches('one file keeps the disks busy, and many files share a bounded total', async () => {
  assert.is(await mostOnTheWay(1, 60), 24)
  const most = await mostOnTheWay(64, 8)
  assert.ok(most <= 64 + 64, `${most} MiB`) // one block of each may always go
  assert.is(await mostOnTheWay(1, 60), 24, 'all places were given back')
})

batches('a batch that fails ends the file at once, though its source has stopped', async () => {
  async function* stuck(): AsyncGenerator<Block, Root> {
    for await (const block of blocksOf(7)) yield block
    return await new Promise<Root>(() => {})
  }
  const put = () => Promise.reject(new Error('no disk'))
  try {
    await putInBatches([], stuck(), { put, window, memory: { bytes: () => 24 * MIB } })
    assert.unreachable()
  } catch (error) {
    assert.is((error as Error).message, 'no disk')
  }
})

batches('stored batches are released before the file ends', async () => {
  const before = liveBytes()
  let [made, most] = [0, 0]
  const make = () => {
    if (++made % 200 === 0) most = Math.max(most, liveBytes() - before)
    return new Uint8Array(MIB)
  }
  const put = () => Promise.resolve()
  await putInBatches([], blocksOf(600, make), { put, window, memory: { bytes: () => 24 * MIB } })
  assert.ok(most < 100 * MIB, `${Math.round(most / MIB)} MiB`)
})

batches.run()
