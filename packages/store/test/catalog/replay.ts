import { join } from 'node:path'
import type { BlockKey } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { CommitGroup } from '../../src/blocks/commit-group.ts'
import { effectOf, type Op } from '../../src/blocks/operations.ts'
import { Catalog, type SegmentRow } from '../../src/catalog/catalog.ts'
import { Replay } from '../../src/catalog/replay.ts'
import type { Row } from '../../src/catalog/row.ts'
import { type Position, readRecord, recordSectionBytes } from '../../src/segments/record.ts'
import type { ScannedGroup } from '../../src/segments/scan.ts'
import { sampleBlock, sampleClaim } from '../conformance/samples.ts'
import { inScratch } from '../scratch.ts'

const NOW_S = 1_000

const intake = suite('Intake')

const NONCE = Buffer.alloc(16, 1)
const { key, bytes } = sampleBlock(1)
const PUT: Op = { type: 'put', key, bytes, claims: [sampleClaim('01', { sequence: 3 })] }
const HELD: Row = { block: { segment: 1, offset: 9000, size: bytes.length }, claims: [] }

function groupOf(op: Op, row: Row | undefined, at: Position): ScannedGroup {
  const group = new CommitGroup()
  const effect = effectOf(op, row)
  if (effect === undefined) throw new Error('the operation changes nothing')
  group.add(effect)
  const section = Buffer.concat(group.layOut(at, { nonce: NONCE, durable: 0 }).buffers)
  const record = readRecord(section.subarray(0, recordSectionBytes(section)), NONCE, at)
  if (record === undefined) throw new Error('no record')
  return { record, section }
}

/** The block's index row and the live bytes of each segment after replaying the groups. */
async function after(
  groups: readonly ScannedGroup[],
  later: readonly ScannedGroup[] = []
): Promise<{ row: Row | undefined; live: number[]; blocks: number }> {
  const segments = new Map<number, SegmentRow>()
  for (const n of [1, 2, 3]) segments.set(n, { size: 0, live: 0, sealed: true, scrubbedAtMs: 0 })
  const totals = { blocks: 0, bytes: 0 }
  let row: Row | undefined
  await inScratch(async (directory) => {
    const catalog = await Catalog.open(join(directory, 'index'), 1 << 20)
    const into = {
      catalog,
      nonce: NONCE.toString('hex'),
      segments,
      totals,
      applied: { segment: 0, offset: 0 },
      nowS: NOW_S
    }
    const taken = new Replay(into)
    for (const group of groups) await taken.apply(group, () => true)
    await taken.flush(true)
    const again = new Replay({ ...into, nowS: NOW_S + 100 })
    for (const group of later) await again.apply(group, () => true)
    await again.flush(true)
    row = await catalog.row(key as BlockKey)
    await catalog.close()
  })
  return { row, live: [...segments.values()].map(({ live }) => live), blocks: totals.blocks }
}

intake('a put, a delete and a second put replay in order', async () => {
  const put = groupOf(PUT, undefined, { segment: 1, offset: 4096 })
  const gone = groupOf({ type: 'delete', key }, HELD, { segment: 1, offset: 8192 })
  const again = groupOf(PUT, undefined, { segment: 2, offset: 4096 })
  assert.is((await after([put])).row?.block?.segment, 1)
  assert.is((await after([put, gone])).row, undefined)
  const { row, blocks } = await after([put, gone, again])
  assert.is(row?.block?.segment, 2)
  assert.is(row?.claims[0]?.segment, 2)
  assert.is(blocks, 1)
})

intake('a relocated deletion covers only its original range', async () => {
  const put = groupOf(PUT, undefined, { segment: 1, offset: 4096 })
  const again = groupOf(PUT, undefined, { segment: 2, offset: 4096 })
  const moved = groupOf({ type: 'bury', key, before: { segment: 1, offset: 8192 } }, undefined, {
    segment: 3,
    offset: 4096
  })
  assert.is((await after([put, moved])).row, undefined)
  assert.is((await after([put, again, moved])).row?.block?.segment, 2)
})

intake('a relocated block and its claims count at their new position', async () => {
  const put = groupOf(PUT, undefined, { segment: 1, offset: 4096 })
  const moved = groupOf(PUT, undefined, { segment: 3, offset: 4096 })
  const { row, live, blocks } = await after([put, moved])
  assert.is(row?.block?.segment, 3)
  assert.is(row?.claims[0]?.segment, 3)
  assert.is(live[0], 0, 'nothing of the first segment is in use')
  assert.ok((live[2] ?? 0) > bytes.length)
  assert.is(blocks, 1)
})

intake('the highest sequence wins in any order', async () => {
  const put = groupOf(PUT, undefined, { segment: 1, offset: 4096 })
  const older = { type: 'put', key, claims: [sampleClaim('01', { sequence: 2, replicas: 9 })] } as const
  const late = groupOf(older, HELD, { segment: 2, offset: 4096 })
  assert.is((await after([put, late])).row?.claims[0]?.sequence, 3)
  assert.is((await after([late, put])).row?.claims[0]?.sequence, 3)
})

intake('tombstones are dated, and keep their date when moved', async () => {
  const over = { ...sampleClaim('01'), sequence: 2, live: false }
  const end = { type: 'put', key, claims: [over] } as const
  const one = groupOf(end, HELD, { segment: 2, offset: 4096 })
  const moved = groupOf(end, HELD, { segment: 3, offset: 4096 })
  const { row } = await after([one], [moved])
  assert.equal(
    row?.claims.map(({ segment, tombstonedAtS }) => [segment, tombstonedAtS]),
    [[3, NOW_S]]
  )
})

intake('claims without a block are not a block', async () => {
  const claims = groupOf({ type: 'put', key, claims: [sampleClaim('01')] }, HELD, {
    segment: 2,
    offset: 4096
  })
  const { row, blocks } = await after([claims])
  assert.is(row?.block, undefined)
  assert.is(row?.claims.length, 1)
  assert.is(blocks, 0)
})

intake.run()
