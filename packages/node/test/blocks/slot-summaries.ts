import { mock } from 'node:test'
import { keyOf } from '@cairn/blocks'
import type { CoreEvent, PeerId } from '@cairn/core'
import { memoryStore } from '@cairn/store/memory'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { FRIENDS_SURPLUS_SHARE, startSummaries } from '../../src/blocks/slot-summaries.ts'
import { blocksOf } from '../support/nodes.ts'

const CLAIM = { claimant: '01', sequence: 1, live: true, replicas: 3, proof: new Uint8Array(1) }

const summaries = suite('startSummaries')

summaries('full, read-only and recovered disks are logged and advertised', async () => {
  const store = memoryStore({ capacity: 1_000_000 })
  const [reported, output]: [CoreEvent[], string[]] = [[], []]
  let state = { full: false, readOnly: false }
  const started = startSummaries(
    { ...store, usage: () => ({ ...store.usage(), ...state }) },
    (event) => reported.push(event),
    (level) => output.push(level)
  )
  const attributes = (): unknown[] =>
    reported.flatMap((event) => (event.type === 'describe' ? [event.metadata] : []))
  try {
    await started.flush()
    assert.equal([attributes(), output], [[], []], 'with room nothing is said')
    for (const next of [
      { full: true, readOnly: false },
      { full: true, readOnly: true },
      { full: false, readOnly: true },
      { full: false, readOnly: false }
    ]) {
      state = next
      await started.flush()
      await started.flush()
    }
  } finally {
    await started.stop()
  }
  assert.equal(attributes(), [{ full: true }, { full: false }])
  assert.equal(output, ['warn', 'error', 'info'])
})

summaries('among friends, surplus replicas are retained on a disk that is more than half full', async () => {
  const store = memoryStore({ capacity: 1_000 })
  const isShortAt = async (diskBytes: number, surplusShare?: number): Promise<boolean> => {
    const reported: CoreEvent[] = []
    const usage = () => ({ ...store.usage(), diskBytes })
    const started = startSummaries(
      { ...store, usage },
      (event) => reported.push(event),
      () => {},
      { surplusShare }
    )
    await started.flush().finally(started.stop)
    return reported.some(({ type }) => type === 'free-space')
  }
  const friends = FRIENDS_SURPLUS_SHARE
  assert.equal(
    [await isShortAt(750), await isShortAt(750, friends), await isShortAt(850, friends)],
    [true, false, true]
  )
})

summaries('pending changes are summarized before anti-entropy, once per peer root hash', async () => {
  const store = memoryStore({ capacity: 1_000_000 })
  const reported: CoreEvent[] = []
  let nowMs = 0
  const started = startSummaries(
    store,
    (event) => reported.push(event),
    () => undefined,
    { nowMs: () => nowMs }
  )
  const slots = (): number => reported.filter(({ type }) => type === 'summaries').length
  const by = '12D3KooWA' as PeerId
  try {
    await store.put(blocksOf(1).map(({ cid, bytes }) => ({ key: keyOf(cid), bytes, claims: [CLAIM] })))
    started.changed()
    assert.is(started.compared(by, 'one'), undefined, 'what came a moment ago may wait')
    nowMs = 3_000
    assert.is(started.compared(by, 'one'), undefined, 'nothing is new there')
    assert.is(slots(), 0)
    await started.compared(by, 'two')
    assert.is(slots(), 1)
    assert.is(started.compared(by, 'three'), undefined, 'nothing waits any more')
  } finally {
    await started.stop()
  }
})

summaries('a pause in a long put does not trigger a summary, unless status is requested', async () => {
  const store = memoryStore({ capacity: 100_000_000 })
  const by = '12D3KooWA' as PeerId
  let requested = 0
  const put = async (count: number): Promise<void> => {
    await store.put(
      blocksOf(count, 16).map(({ cid, bytes }) => ({ key: keyOf(cid), bytes, claims: [CLAIM] }))
    )
  }
  mock.timers.enable({ apis: ['setTimeout', 'setInterval'] })
  const started = startSummaries(
    store,
    () => undefined,
    () => undefined,
    { nowMs: () => 0 }
  )
  const reading = (): Promise<void> | undefined => started.compared(by, `${++requested}`)
  try {
    await put(1)
    started.changed()
    mock.timers.tick(400)
    const first = reading()
    assert.ok(first, 'a short one has ended')
    await first
    await put(2_000)
    await started.flush()
    started.changed()
    mock.timers.tick(1_900)
    assert.not(reading(), 'a long one may go on')
    mock.timers.tick(100)
    const second = reading()
    assert.ok(second)
    await second
    await put(2_000)
    await started.flush()
    started.changed()
    started.hasten()
    mock.timers.tick(400)
    assert.ok(reading(), 'somebody has asked')
  } finally {
    await started.stop()
    mock.timers.reset()
  }
})

summaries('a large store pauses its summaries under writes, until a caller waits', async () => {
  const piece = Array.from({ length: 1_024 }, (_, slot) => {
    return { slot, replicas: 3, blocks: 150, bytes: 150, fingerprint: 'ab'.repeat(16) }
  })
  let [reads, nowMs] = [0, 0]
  const changes = async () => {
    await undefined
    nowMs += 500
    started.changed()
    return ++reads <= 3 ? piece : []
  }
  const ignore = (): void => undefined
  const started = startSummaries({ ...memoryStore({ capacity: 1_000 }), changes }, ignore, ignore, {
    nowMs: () => nowMs
  })
  try {
    started.changed()
    nowMs = 3_000
    const waiting = started.compared('12D3KooWA' as PeerId, 'root')
    await new Promise(setImmediate)
    assert.is(reads, 1)
    await started.flush()
    await waiting
    assert.is(reads, 5)
  } finally {
    await started.stop()
  }
})

summaries('an overdue read is not scheduled with a negative delay, of which Node would warn', async () => {
  let nowMs = 0
  const ignore = (): void => undefined
  const started = startSummaries(memoryStore({ capacity: 1_000 }), ignore, ignore, { nowMs: () => nowMs })
  const timers = mock.method(globalThis, 'setTimeout').mock
  try {
    started.changed()
    nowMs = 60_000
    started.changed()
    assert.is(timers.calls.at(-1)?.arguments[1], 0)
  } finally {
    timers.restore()
    await started.stop()
  }
})

summaries.run()
