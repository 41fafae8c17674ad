import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { InlineReads } from '../../src/segments/inline-reads.ts'

const atOnce = suite('inline reads')

/** A fake disk with configurable read latency. */
function slowDisk() {
  const disk = { nowMs: 0, reads: 0 }
  const reading = new InlineReads(() => disk.nowMs)
  const read = (tookMs: number) =>
    reading.read(() => {
      disk.nowMs += tookMs
      return ++disk.reads
    })
  return { disk, reading, read }
}

atOnce('cached reads stay synchronous', () => {
  const { read } = slowDisk()
  assert.equal([read(0.01), read(0.9), read(1), read(0)], [1, 2, 3, 4])
})

atOnce('after a slow read, the thread pool is used for a second', () => {
  const { disk, read } = slowDisk()
  assert.is(read(1.1), 1)
  disk.nowMs += 999
  assert.is(read(0), undefined)
  assert.is(disk.reads, 1, 'not even tried')
  disk.nowMs += 1
  assert.is(read(0), 2)
})

atOnce('a failing read propagates its error, and its time counts', () => {
  const { disk, reading, read } = slowDisk()
  const failing = () => {
    disk.nowMs += 5
    throw new Error('EIO')
  }
  assert.throws(() => reading.read(failing), /EIO/)
  assert.is(read(0), undefined)
})

atOnce.run()
