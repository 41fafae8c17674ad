import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { deflateRawSync } from 'node:zlib'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { CAPACITY_MIN, FreeSpace } from '../../src/segments/free-space.ts'
import { inScratch } from '../scratch.ts'

const groups = suite('Room')

async function withFreeSpace(
  capacity: number,
  work: (capacity: FreeSpace, directory: string) => Promise<void>
): Promise<void> {
  await inScratch(async (directory) => {
    const available = new FreeSpace(directory, capacity)
    await available.ballast(0)
    available.opened(0)
    await work(available, directory)
  })
}

groups('a put is refused before the reserve is touched, a delete only at the cap', () =>
  withFreeSpace(CAPACITY_MIN, async (capacity) => {
    const { free } = capacity
    assert.ok(free > CAPACITY_MIN / 2, `${free} bytes`)
    assert.is(capacity.admits(free, 'store'), true)
    assert.is(capacity.full, false)
    assert.is(capacity.admits(free + 1, 'store'), false)
    assert.is(capacity.full, true)
    assert.is(capacity.admits(free + 1, 'free'), true)
    assert.is(capacity.admits(CAPACITY_MIN, 'free'), false)
  })
)

groups('a full store accepts tombstones, and keeps the reserve for compaction', () =>
  withFreeSpace(CAPACITY_MIN, async (capacity, directory) => {
    capacity.segments = capacity.free
    assert.is(capacity.admits(1_000, 'store'), false)
    assert.is(capacity.admits(100_000, 'end'), true)
    assert.is(capacity.admits(1_000_000, 'end'), false)
    assert.is(capacity.admits(1_000_000, 'free'), true)
    await capacity.release(directory)
    for (const isAdmitted of [true, false]) {
      assert.is(capacity.admits(200_000, 'end'), isAdmitted, 'half of the ballast is for what makes room')
    }
  })
)

groups('a full store accepts claims on its blocks, and leaves space for tombstones and deletes', () =>
  withFreeSpace(CAPACITY_MIN, async (capacity) => {
    capacity.segments = capacity.free
    assert.is(capacity.admits(1_000, 'store'), false)
    assert.is(capacity.admits(60_000, 'claim'), true)
    assert.is(capacity.full, true)
    capacity.segments += 60_000
    assert.is(capacity.admits(10_000, 'claim'), false)
    assert.is(capacity.admits(60_000, 'end'), true)
    assert.is(capacity.admits(500_000, 'delete'), true)
  })
)

groups('deletes borrow part of the reserve, and leave space for their tombstones', () =>
  withFreeSpace(CAPACITY_MIN, async (capacity) => {
    capacity.segments = capacity.free
    assert.is(capacity.admits(1_000_000, 'delete'), true)
    capacity.segments += 1_000_000
    assert.is(capacity.admits(100_000, 'delete'), false)
    assert.is(capacity.admits(100_000, 'end'), true)
    assert.is(capacity.admits(3_000_000, 'free'), true)
  })
)

groups(
  'a store above its capacity admits deletes and compaction within a reserve, at any excess',
  async () => {
    const largest = 256 * 2 ** 20
    for (const times of [0.9, 1, 2, 1_000]) {
      await withFreeSpace(CAPACITY_MIN, async (capacity) => {
        capacity.segments = times * CAPACITY_MIN
        capacity.opened(largest)
        assert.is(capacity.admits(1_000, 'store'), false)
        assert.is(capacity.admits(1_000_000, 'delete'), true)
        assert.is(capacity.admits(capacity.segments / 256, 'end'), true)
        assert.is(capacity.admits(largest, 'free'), true)
        assert.is(capacity.admits(capacity.segments / 4, 'delete'), false)
        capacity.segments = 0
        assert.is(capacity.admits(CAPACITY_MIN, 'delete'), false, 'once it fits, the capacity holds again')
      })
    }
  }
)

groups('a store is full until the rejected size fits', () =>
  withFreeSpace(CAPACITY_MIN, async (capacity) => {
    capacity.segments = capacity.free
    assert.is(capacity.admits(1000, 'store'), false)
    capacity.segments -= 999
    assert.is(capacity.full, true)
    capacity.segments -= 1
    assert.is(capacity.full, false)
    assert.is(capacity.admits(1000, 'store'), true)
  })
)

groups('estimated index growth counts until it is measured', () =>
  withFreeSpace(CAPACITY_MIN, async (capacity) => {
    const before = capacity.used
    assert.is(capacity.indexGrew(1000), false)
    assert.is(capacity.used, before + 1000)
    assert.is(capacity.indexGrew(1024 * 1024), true)
    capacity.indexMeasured(5000)
    assert.is(capacity.used, before + 5000)
  })
)

groups('an index of ten times the size is measured a tenth as often', () =>
  withFreeSpace(2 ** 40, async (capacity) => {
    const writesUntilDue = (indexMib: number): number => {
      capacity.indexMeasured(indexMib * 2 ** 20)
      let writes = 1
      while (!capacity.indexGrew(2 ** 20)) writes++
      return writes
    }
    assert.is(writesUntilDue(3_200), 10 * writesUntilDue(320))
  })
)

groups('the ballast exists until it is released, and is then recreated', () =>
  withFreeSpace(CAPACITY_MIN, async (capacity, directory) => {
    const before = capacity.used
    assert.ok(statSync(join(directory, 'ballast', '7')).size > 0)
    assert.is(await capacity.release(directory), true)
    assert.is(await capacity.release(directory), false)
    assert.ok(capacity.used < before)
    assert.is(capacity.full, true, 'without it nothing may be put')
    assert.is(capacity.free, 0)
    assert.is(await capacity.ballast(500), false, 'not at once again')
    assert.is(await capacity.ballast(5000), true)
    assert.is(capacity.used, before)
  })
)

groups('a ballast that is being released does not count as present', () =>
  withFreeSpace(CAPACITY_MIN, async (capacity, directory) => {
    const [, isPresent] = await Promise.all([capacity.release(directory), capacity.ballast(5000)])
    assert.not.ok(existsSync(join(directory, 'ballast')))
    assert.is(isPresent, false)
    assert.is(capacity.admits(1000, 'store'), false)
  })
)

groups('all writers that find the disk full wait for the same release', () =>
  withFreeSpace(CAPACITY_MIN, async (capacity, directory) => {
    const first = capacity.release(directory)
    assert.is(await capacity.release(directory), true)
    assert.not.ok(existsSync(join(directory, 'ballast')))
    assert.is(await first, true)
  })
)

groups('failing to create the ballast leaves the store full, not broken', () =>
  inScratch(async (directory) => {
    mkdirSync(join(directory, 'gone'))
    const capacity = new FreeSpace(join(directory, 'gone'), CAPACITY_MIN)
    assert.is(capacity.full, true)
  })
)

groups('a capacity below the minimum is rejected', () => {
  assert.throws(() => new FreeSpace('/', CAPACITY_MIN - 1), /too small/)
  assert.throws(() => new FreeSpace('/', Number.NaN), /too small/)
})

groups('the ballast reserves space on a compressing file system, even if first written as zeros', () =>
  withFreeSpace(CAPACITY_MIN, async (_, directory) => {
    const paths = readdirSync(join(directory, 'ballast')).map((name) => join(directory, 'ballast', name))
    const bytes = (): Buffer => Buffer.concat(paths.map((path) => readFileSync(path)))
    const { length } = bytes()
    const reservesSpace = (): boolean => deflateRawSync(bytes()).length >= length
    assert.ok(reservesSpace())
    for (const path of paths) writeFileSync(path, Buffer.alloc(length / paths.length))
    assert.not.ok(reservesSpace())
    await new FreeSpace(directory, CAPACITY_MIN).ballast(0)
    assert.ok(reservesSpace())
    assert.is(bytes().length, length)
  })
)

groups.run()
