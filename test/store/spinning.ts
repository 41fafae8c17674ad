/** Seeks and syncs of the store on a modelled spinning disk. They are counts, not timings. */
// beside others
// own process
// limit: 180 s
import '../../scripts/bench/spinning/mount.ts'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { BYTES_PER_MS, DiskModel } from '../../scripts/bench/spinning/disk-model.ts'
import { measureOperations } from '../../scripts/bench/spinning/operations.ts'

const MIB = 1024 * 1024

const spinning = suite('a spinning disk')

function between(least: number, value: number, most: number, what: string): void {
  assert.ok(value >= least && value <= most, `${what}: ${value}, expected ${least} to ${most}`)
}

spinning('the model charges seeks, skipped bytes and syncs, and nothing for cached pages', () => {
  const disk = new DiskModel()
  disk.reset(MIB)
  const read = (offset: number, direct = true) => disk.read({ path: 'a', offset, length: 4_096, direct })
  for (const offset of [0, 4_096, 12_288]) read(offset)
  assert.is(disk.costs.seeks, 1)
  assert.is(Math.round((disk.costs.busyMs - 8) * BYTES_PER_MS), 16_384)
  read(0, false)
  read(0, false)
  assert.is(disk.costs.seeks, 2)
  disk.write({ path: 'b', offset: 0, length: 10, direct: false })
  disk.sync('b')
  assert.equal([disk.costs.seeks, disk.costs.syncs], [4, 1])
})

spinning('large blocks: one seek per read, and maintenance in disk order', async () => {
  const costs = await measureOperations({ blocks: 36, blockBytes: MIB, batch: 3, capacity: 256 * MIB })
  const { put, backlog, read, serve, scrub, compact, start } = costs
  between(12, put.syncs, 14, 'syncs for 12 puts and 2 full segments')
  between(1, backlog.syncs, 3, 'syncs for 12 puts at once')
  between(1, read.seeks, read.blocks, 'seeks to read')
  between(1, serve.seeks, serve.blocks, 'seeks to serve blocks with their claims')
  between(3, scrub.seeks, 4, 'seeks to scrub, one per segment')
  between(48 * MIB, scrub.readBytes, 49 * MIB, 'bytes read by the scrub')
  between(1, compact.syncs, 6, 'syncs to compact')
  between(1, start.seeks, 2, 'seeks to start')
})

spinning('small blocks: maintenance does not seek or sync per group', async () => {
  const load = { blocks: 1_024, blockBytes: 4_096, batch: 16, capacity: 32 * MIB }
  const { put, scrub, compact, rebuild } = await measureOperations(load)
  assert.is(put.syncs, 64)
  between(1, scrub.seeks, 2, 'seeks to scrub')
  between(1, compact.syncs, 5, 'syncs to compact')
  between(1, compact.seeks, 20, 'seeks to compact')
  between(1, rebuild.seeks, 8, 'seeks to rebuild the index')
})

spinning.run()
