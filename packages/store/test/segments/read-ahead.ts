import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { CACHED_MS, READ_AHEAD_BYTES, ReadAhead } from '../../src/segments/read-ahead.ts'

const stretches = suite('Stretches')

function open(read: () => Promise<void> = async () => {}) {
  const seen = { nowMs: 0, reads: [] as number[] }
  const all = new ReadAhead(() => seen.nowMs)
  const fetch = (offset: number, segment = 1) =>
    all.fetch({ segment, offset }, (from) => {
      seen.reads.push(from)
      return read()
    })
  return { seen, fetch }
}

stretches('the second miss in a range triggers one read-ahead', async () => {
  const { seen, fetch } = open()
  const offsets = [5_000, 0, 9_000, READ_AHEAD_BYTES - 1].map((offset) => READ_AHEAD_BYTES + offset)
  assert.equal(await Promise.all(offsets.map((offset) => fetch(offset))), [false, true, true, true])
  assert.equal(seen.reads, [READ_AHEAD_BYTES])
})

stretches('reads that are far apart in position or time trigger no read-ahead', async () => {
  const { seen, fetch } = open()
  assert.equal([await fetch(0), await fetch(READ_AHEAD_BYTES), await fetch(0, 2)], [false, false, false])
  seen.nowMs = CACHED_MS
  assert.not(await fetch(100))
  assert.equal(seen.reads, [])
})

stretches('a range counts as cached only briefly, and not at all if reading it failed', async () => {
  const { seen, fetch } = open()
  assert.equal([await fetch(0), await fetch(100)], [false, true])
  seen.nowMs = CACHED_MS
  assert.not(await fetch(200))
  const broken = open(() => Promise.reject(new Error('EIO')))
  assert.equal(
    [await broken.fetch(0), await broken.fetch(100), await broken.fetch(200)],
    [false, false, false]
  )
})

stretches.run()
