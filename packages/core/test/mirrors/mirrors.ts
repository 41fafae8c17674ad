import type { RefRecord } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  createMirrors,
  isPoll,
  MIRROR_LAG_MS,
  MIRRORS_MAX,
  type Mirror,
  type MirrorAction,
  type MirrorEvent,
  type Mirrors,
  mirrorLag,
  mirrorsDeadline,
  mirrorsTick,
  onMirrorEvent,
  onMirrorPolled,
  pollRequest,
  recheckMirrors
} from '../../src/mirrors/mirrors.ts'
import { PHOTOS_ID as id, keptMirror, record, voted } from '../support/refs.ts'

const mirrorsSuite = suite('mirrors')
const one = record([])
const two = record([one])
const three = record([two])

interface World {
  mirrors: Mirrors
  best: RefRecord | undefined
  nowMs: number
  /** Whether the read rate justifies a mirror. */
  isWorth: boolean
}

function world(best?: RefRecord, kept = keptMirror()): World {
  const at: World = { mirrors: createMirrors(), best, nowMs: 0, isWorth: false }
  onMirrorEvent(at.mirrors, { type: 'mirror', id, kept }, 0)
  return at
}

const mirrorOf = ({ mirrors }: World): Mirror => mirrors.byId.get(id) as Mirror

function tick(at: World, nowMs = at.nowMs): MirrorAction[] {
  at.nowMs = nowMs
  const context = { bestOf: () => at.best, isWorth: () => at.isWorth }
  return mirrorsTick(at.mirrors, context, nowMs).filter(({ type }) => type !== 'mirror-poll')
}

function report(at: World, event: MirrorEvent): MirrorAction[] {
  return [...onMirrorEvent(at.mirrors, event, at.nowMs), ...tick(at)]
}

const fetched = (generation: number): MirrorEvent => {
  return { type: 'mirror-fetched', id, generation, outcome: { type: 'complete', blocks: 4, bytes: 40 } }
}
const lost = (generation: number): MirrorEvent => {
  return { type: 'mirror-fetched', id, generation, outcome: { type: 'lost', reason: 'nobody has it' } }
}
const kept = (generation: number): MirrorEvent => ({ type: 'mirror-persisted', id, generation })
const freed = (generation: number): MirrorEvent => ({ type: 'mirror-freed', id, generation })
const types = (actions: readonly MirrorAction[]) => actions.map(({ type }) => type)

/** Completes the current fetch, including persisting and freeing. */
function complete(at: World): void {
  const { generation } = mirrorOf(at)
  assert.equal(types(report(at, fetched(generation))), ['mirror-persist'])
  assert.equal(types(report(at, kept(generation))), ['mirror-free'])
  report(at, freed(generation))
}

mirrorsSuite('frees the previous root only after the next is complete and persisted', () => {
  const at = world(one)
  assert.equal(tick(at), [{ type: 'mirror-fetch', id, generation: 1, record: one }])
  assert.is(mirrorOf(at).complete, undefined)
  const [retain] = report(at, fetched(1))
  assert.ok(retain?.type === 'mirror-persist')
  assert.is(retain.kept.complete?.record.hash, one.hash)
  assert.equal(report(at, kept(1)), [{ type: 'mirror-free', id, generation: 1 }])
  at.best = two
  assert.equal(tick(at), [], 'not while something is being freed')
  assert.equal(report(at, freed(1)), [{ type: 'mirror-fetch', id, generation: 2, record: two }])
  assert.is(mirrorOf(at).complete?.record.hash, one.hash)
  assert.equal(report(at, kept(1)), [], 'a reply for an earlier generation is ignored')
  assert.equal(report(at, freed(1)), [])
  complete(at)
  assert.is(mirrorOf(at).complete?.record.hash, two.hash)
  assert.equal([mirrorOf(at).complete?.blocks, mirrorOf(at).complete?.bytes], [4, 40])
})

mirrorsSuite('finishes the current root, then skips to the newest', () => {
  const at = world(one)
  tick(at)
  at.best = two
  assert.equal(tick(at), [])
  at.best = three
  tick(at)
  complete(at)
  assert.is(mirrorOf(at).target?.hash, three.hash)
})

mirrorsSuite('skips a lost root for a newer one, or else retries with backoff', () => {
  const at = world(one)
  tick(at)
  assert.equal(report(at, lost(1)), [])
  assert.is(mirrorOf(at).phase, 'resting')
  const waits: number[] = []
  for (let generation = 2; generation < 5; generation++) {
    const dueMs = mirrorOf(at).retryAtMs
    waits.push(dueMs - at.nowMs)
    assert.ok(mirrorsDeadline(at.mirrors) <= dueMs)
    assert.equal(types(tick(at, dueMs - 1)), [])
    assert.equal(types(tick(at, dueMs)), ['mirror-fetch'])
    report(at, lost(generation))
  }
  assert.equal(waits, [1_000, 2_000, 4_000])
  tick(at, mirrorOf(at).retryAtMs)
  at.best = two
  tick(at)
  const [next] = report(at, lost(mirrorOf(at).generation))
  assert.ok(next?.type === 'mirror-fetch')
  assert.is(next.record.hash, two.hash)
})

mirrorsSuite('fetches a newer record of the same root if it retains more', () => {
  const metadata = [{ key: 'digests', value: 'bafy' }]
  const history = [{ sequence: 1, root: Uint8Array.of(7) }]
  for (const more of [{ metadata }, { history }, { keep: 3 }]) {
    const at = world(one)
    assert.equal(tick(at), [{ type: 'mirror-fetch', id, generation: 1, record: one }])
    for (const event of [fetched(1), kept(1), { type: 'mirror-freed', id, generation: 1 } as const])
      report(at, event)
    at.best = record([one], { root: one.root, ...more })
    assert.equal(tick(at), [{ type: 'mirror-fetch', id, generation: 2, record: at.best }])
  }
})

mirrorsSuite('a newer record of the same root needs no fetch; a removed ref keeps its last root', () => {
  const at = world(one)
  tick(at)
  complete(at)
  at.best = record([one], { root: one.root })
  const generation = 2
  assert.equal(types(tick(at)), ['mirror-persist'])
  assert.equal(report(at, kept(generation)), [])
  assert.is(mirrorOf(at).complete?.record.sequence, 2)
  assert.is(mirrorLag(mirrorOf(at), at.nowMs).updates, 0)
  at.best = record([at.best], { root: undefined })
  assert.equal(tick(at), [])
  assert.is(mirrorOf(at).complete?.record.sequence, 2)
})

mirrorsSuite('rechecks the complete root at startup and after a loss', () => {
  const full = { record: two, blocks: 4, bytes: 40 }
  const at = world(undefined, keptMirror({ lagMs: 1_000, generation: 7, complete: full }))
  assert.equal(tick(at), [{ type: 'mirror-fetch', id, generation: 8, record: two }])
  complete(at)
  assert.equal(tick(at), [])
  recheckMirrors(at.mirrors)
  assert.equal(types(tick(at)), ['mirror-fetch'])
  recheckMirrors(at.mirrors)
  assert.equal(report(at, fetched(9)), [], 'a loss during the check invalidates it')
  assert.equal(types(tick(at, mirrorOf(at).retryAtMs)), ['mirror-fetch'])
  complete(at)
  assert.is(mirrorOf(at).phase, 'following')
})

mirrorsSuite('a promotion freezes the complete root', () => {
  const at = world(one)
  tick(at)
  complete(at)
  at.best = two
  tick(at)
  const { generation } = mirrorOf(at)
  report(at, { type: 'mirror-hold', id, isFrozen: true })
  assert.equal(report(at, fetched(generation)), [], 'even if the next root has just completed')
  assert.is(mirrorOf(at).complete?.record.hash, one.hash)
  at.nowMs = mirrorOf(at).retryAtMs
  assert.equal(tick(at), [])
  assert.equal(types(report(at, { type: 'mirror-hold', id, isFrozen: false })), ['mirror-fetch'])
})

mirrorsSuite('frees nothing and retries if persisting fails', () => {
  const at = world(one)
  tick(at)
  report(at, fetched(1))
  assert.equal(report(at, { type: 'mirror-persisted', id, generation: 1, failed: 'no room' }), [])
  assert.is(mirrorOf(at).phase, 'resting')
  assert.is(mirrorOf(at).reason, 'no room')
  assert.equal(types(tick(at, mirrorOf(at).retryAtMs)), ['mirror-fetch'])
})

mirrorsSuite('measures lag in updates, and in time since the first missing one', () => {
  const at = world(one)
  tick(at)
  assert.equal(mirrorLag(mirrorOf(at), 0), { updates: undefined, ms: 0, lastReplyMs: undefined })
  complete(at)
  assert.equal(mirrorLag(mirrorOf(at), 500), { updates: 0, ms: 0, lastReplyMs: undefined })
  at.best = two
  tick(at, 1_000)
  at.best = three
  tick(at, 3_000)
  assert.equal(mirrorLag(mirrorOf(at), 4_000), { updates: 2, ms: 3_000, lastReplyMs: undefined })
  complete(at) // completes `two`, which was started first
  assert.equal(mirrorLag(mirrorOf(at), 5_000), { updates: 1, ms: 2_000, lastReplyMs: undefined })
})

mirrorsSuite('polls the ref several times per lag, and records the last quorum reply', () => {
  const at = world()
  const attempts = () => mirrorsTick(at.mirrors, { bestOf: () => undefined, isWorth: () => false }, at.nowMs)
  assert.equal(attempts(), [{ type: 'mirror-poll', id }])
  assert.equal(attempts(), [], 'one at a time')
  const { request } = pollRequest(at.mirrors, id)
  assert.ok(isPoll(request))
  onMirrorPolled(at.mirrors, { request, quorum: true, entry: { best: undefined } }, 100)
  assert.is(mirrorsDeadline(at.mirrors), 100 + MIRROR_LAG_MS / 4)
  assert.is(mirrorLag(mirrorOf(at), 350).lastReplyMs, 250)
  at.nowMs = mirrorsDeadline(at.mirrors)
  assert.equal(attempts(), [{ type: 'mirror-poll', id }])
  const found = { quorum: false, entry: { best: voted(one) } }
  onMirrorPolled(at.mirrors, { ...found, request: pollRequest(at.mirrors, id).request }, at.nowMs)
  assert.equal(
    [mirrorOf(at).lastReplyMs, mirrorOf(at).best],
    [100, one],
    'the record is adopted without a quorum'
  )
})

mirrorsSuite('an on-demand mirror holds data only while its ref is hot, plus one lease', () => {
  const at = world(one, keptMirror({ leaseMs: 10_000 }))
  assert.equal(types(tick(at)), ['mirror-persist'], 'leftovers of a previous run are freed first')
  assert.equal(report(at, kept(1)), [{ type: 'mirror-free', id, generation: 1, all: true }])
  assert.equal(report(at, freed(1)), [])
  assert.is(mirrorOf(at).phase, 'waiting')
  assert.equal(tick(at, 50_000), [])
  assert.equal(mirrorLag(mirrorOf(at), 50_000).ms, 0)
  at.isWorth = true
  assert.equal(tick(at), [{ type: 'mirror-fetch', id, generation: 2, record: one }])
  complete(at)
  at.isWorth = false
  assert.is(mirrorsDeadline(at.mirrors), 60_000)
  assert.equal(tick(at, 59_999), [])
  at.isWorth = true
  tick(at)
  at.isWorth = false
  assert.equal(tick(at, 69_998), [], 'renewed')
  const [gone] = tick(at, 69_999)
  assert.is(gone?.type === 'mirror-persist' && gone.kept.complete, undefined, 'the expiry is persisted first')
  assert.equal(report(at, kept(3)), [{ type: 'mirror-free', id, generation: 3, all: true }])
  at.isWorth = true
  assert.equal(tick(at), [], 'not while blocks are being freed')
  assert.equal(types(report(at, freed(3))), ['mirror-fetch'])
})

mirrorsSuite('a lease survives a restart, and is dropped when the mirror becomes permanent', () => {
  const full = { record: one, blocks: 4, bytes: 40 }
  const at = world(one, keptMirror({ leaseMs: 10_000, generation: 3, complete: full }))
  assert.equal(types(tick(at)), ['mirror-fetch'])
  complete(at)
  report(at, { type: 'mirror', id, kept: keptMirror({ generation: 4, complete: full }) })
  assert.equal(tick(at, 100_000), [])
  assert.is(mirrorOf(at).phase, 'following')
})

mirrorsSuite('adding again only updates the lag, removing drops everything, and the count is bounded', () => {
  const at = world(one)
  tick(at)
  const again = keptMirror({ lagMs: 60_000 })
  onMirrorEvent(at.mirrors, { type: 'mirror', id, kept: again }, 0)
  assert.equal([mirrorOf(at).generation, mirrorOf(at).lagMs], [1, 60_000])
  assert.equal(types(report(at, { type: 'unmirror', id })), ['mirror-drop'])
  assert.equal(report(at, { type: 'unmirror', id }), [])
  assert.equal(report(at, fetched(1)), [], 'a late fetch result is ignored')
  for (let n = 0; n <= MIRRORS_MAX; n++) {
    onMirrorEvent(at.mirrors, { type: 'mirror', id: `${n}`, kept: again }, 0)
  }
  assert.is(at.mirrors.byId.size, MIRRORS_MAX)
})

mirrorsSuite.run()
