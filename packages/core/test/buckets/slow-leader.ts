import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../../src/base/block.ts'
import { suspend } from '../../src/base/task.ts'
import { createSlownessCheck } from '../../src/buckets/slow-leader.ts'

const [ROUND_TRIP_MS, FAST_COMMIT_MS] = [100, 126]
/** 1 Mbit/s. */
const BYTES_PER_MS = 125

interface Peers {
  /** Whether a full downlink delivers the replies to a pair together. */
  isBunching: boolean
}

/** A node on a slow uplink, and two fast ones. */
function slowNode({ isBunching }: Peers) {
  const world = { nowMs: 0, isDistant: true }
  const replies: { atMs: number; deliver(): void }[] = []
  const reply = <T>(afterMs: number, value: T) =>
    suspend<T>((resolve) => void replies.push({ atMs: world.nowMs + afterMs, deliver: () => resolve(value) }))
  const view = {
    self: 'self' as PeerId,
    online: () => ['a', 'b', 'self'] as PeerId[],
    isDistant: () => world.isDistant,
    shortestMs: () => ROUND_TRIP_MS,
    commitMs: (bytesPerMs: number) => ROUND_TRIP_MS + 65_536 / bytesPerMs
  }
  const timing = {
    commitMs: () => reply(ROUND_TRIP_MS, FAST_COMMIT_MS),
    echo(_: PeerId, paddingBytes: number) {
      const sendingMs = paddingBytes / BYTES_PER_MS
      const arrivedMs = 1e6 + world.nowMs + sendingMs
      return reply(ROUND_TRIP_MS + (isBunching ? 200 : sendingMs), arrivedMs)
    }
  }
  const { isSlow } = createSlownessCheck({ nowMs: () => world.nowMs }, view, { timing })
  /** Offers a batch, and returns the verdict once all replies have come. */
  const declines = (): boolean => {
    isSlow()
    for (let next = replies.shift(); next !== undefined; next = replies.shift()) {
      world.nowMs = next.atMs
      next.deliver()
    }
    return isSlow()
  }
  return { world, declines }
}

const test = suite('slow leader')

test('a slow node declines even if its full downlink bunches the replies to its probes', () => {
  assert.ok(slowNode({ isBunching: true }).declines())
})

test('a batch that comes before any distance is known does not postpone the comparison', () => {
  const { world, declines } = slowNode({ isBunching: false })
  world.isDistant = false
  assert.not.ok(declines())
  Object.assign(world, { isDistant: true, nowMs: 2_000 })
  assert.ok(declines())
})

test.run()
