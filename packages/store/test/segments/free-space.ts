import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { deflateRawSync } from 'node:zlib'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { CAPACITY_MIN, FreeSpace } from '../../src/segments/free-space.ts'
import { inScratch } from '../scratch.ts'

const rooms = suite('Room')

async function withRoom(
  capacity: number,
  work: (room: FreeSpace, directory: string) => Promise<void>
): Promise<void> {
  await inScratch(async (directory) => {
    const room = new FreeSpace(directory, capacity)
    await room.ballast(0)
    await work(room, directory)
  })
}

rooms('a put is refused before the reserve is touched, a delete only at the cap', () =>
  withRoom(CAPACITY_MIN, async (room) => {
    const { free } = room
    assert.ok(free > CAPACITY_MIN / 2, `${free} bytes`)
    assert.is(room.admits(free, 'keep'), true)
    assert.is(room.full, false)
    assert.is(room.admits(free + 1, 'keep'), false)
    assert.is(room.full, true)
    assert.is(room.admits(free + 1, 'free'), true)
    assert.is(room.admits(CAPACITY_MIN, 'free'), false)
  })
)

rooms('a full store accepts tombstones, and keeps the reserve for compaction', () =>
  withRoom(CAPACITY_MIN, async (room, directory) => {
    room.segments = room.free
    assert.is(room.admits(1_000, 'keep'), false)
    assert.is(room.admits(100_000, 'end'), true)
    assert.is(room.admits(1_000_000, 'end'), false)
    assert.is(room.admits(1_000_000, 'free'), true)
    await room.release(directory)
    for (const isAdmitted of [true, false]) {
      assert.is(room.admits(200_000, 'end'), isAdmitted, 'half of the ballast is for what makes room')
    }
  })
)

rooms('deletes borrow part of the reserve, and leave space for their tombstones', () =>
  withRoom(CAPACITY_MIN, async (room) => {
    room.segments = room.free
    assert.is(room.admits(1_000_000, 'delete'), true)
    room.segments += 1_000_000
    assert.is(room.admits(100_000, 'delete'), false)
    assert.is(room.admits(100_000, 'end'), true)
    assert.is(room.admits(3_000_000, 'free'), true)
  })
)

rooms('a store is full until the rejected size fits', () =>
  withRoom(CAPACITY_MIN, async (room) => {
    room.segments = room.free
    assert.is(room.admits(1000, 'keep'), false)
    room.segments -= 999
    assert.is(room.full, true)
    room.segments -= 1
    assert.is(room.full, false)
    assert.is(room.admits(1000, 'keep'), true)
  })
)

rooms('estimated index growth counts until it is measured', () =>
  withRoom(CAPACITY_MIN, async (room) => {
    const before = room.used
    assert.is(room.indexGrew(1000), false)
    assert.is(room.used, before + 1000)
    assert.is(room.indexGrew(1024 * 1024), true)
    room.indexMeasured(5000)
    assert.is(room.used, before + 5000)
  })
)

rooms('the ballast exists until it is released, and is then recreated', () =>
  withRoom(CAPACITY_MIN, async (room, directory) => {
    const before = room.used
    assert.ok(statSync(join(directory, 'ballast', '7')).size > 0)
    assert.is(await room.release(directory), true)
    assert.is(await room.release(directory), false)
    assert.ok(room.used < before)
    assert.is(room.full, true, 'without it nothing may be put')
    assert.is(room.free, 0)
    assert.is(await room.ballast(500), false, 'not at once again')
    assert.is(await room.ballast(5000), true)
    assert.is(room.used, before)
  })
)

rooms('failing to create the ballast leaves the store full, not broken', () =>
  inScratch(async (directory) => {
    mkdirSync(join(directory, 'gone'))
    const room = new FreeSpace(join(directory, 'gone'), CAPACITY_MIN)
    assert.is(room.full, true)
  })
)

rooms('a capacity below the minimum is rejected', () => {
  assert.throws(() => new FreeSpace('/', CAPACITY_MIN - 1), /too small/)
  assert.throws(() => new FreeSpace('/', Number.NaN), /too small/)
})

rooms('the ballast reserves space on a compressing file system, even if first written as zeros', () =>
  withRoom(CAPACITY_MIN, async (_, directory) => {
    const paths = readdirSync(join(directory, 'ballast')).map((name) => join(directory, 'ballast', name))
    const bytes = (): Buffer => Buffer.concat(paths.map((path) => readFileSync(path)))
    const { length } = bytes()
    const holdsRoom = (): boolean => deflateRawSync(bytes()).length >= length
    assert.ok(holdsRoom())
    for (const path of paths) writeFileSync(path, Buffer.alloc(length / paths.length))
    assert.not.ok(holdsRoom())
    await new FreeSpace(directory, CAPACITY_MIN).ballast(0)
    assert.ok(holdsRoom())
    assert.is(bytes().length, length)
  })
)

rooms.run()
