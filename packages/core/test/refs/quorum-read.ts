import type { RefRecord } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { onRefEvent, refsTick } from '../../src/refs/refs.ts'
import { refId } from '../../src/refs/rules/record.ts'
import type { Refs } from '../../src/refs/state.ts'
import { holdersOf, peer } from '../support/data.ts'
import { cryptoOf, OWNER } from '../support/refs.ts'
import {
  contextOf,
  draftOf,
  perform,
  proposeApart,
  set,
  start,
  tick,
  type World,
  world
} from '../support/refs-world.ts'

const reading = suite('quorum reads and drafts')

reading('an isolated node drafts no record, unless it is the only voter', () => {
  for (const [count, drafted] of [[3, 'unknown'] as const, [1, 'draft'] as const]) {
    const at = world(count)
    set(at, 0, 1)
    const again = start(0, 2, [...(at.states[0]?.values() ?? [])])
    const context = { ...contextOf(at), holders: holdersOf(1), isIsolated: true, isStarting: true }
    const want = { owner: OWNER, name: 'photos', root: Uint8Array.of(2) }
    const reported = onRefEvent(again, context, { type: 'ref-draft', request: 1, want })
    reported.push(...refsTick(again, { ...context, nowMs: 5_000 }))
    const drafts = reported.flatMap((one) => (one.type === 'ref-drafted' ? one.draft.type : []))
    assert.equal(drafts, [drafted], `of ${count}`)
  }
})

reading('a plain read asks the learners, and a latest read a majority', () => {
  const at = world(5)
  set(at, 0, 1)
  const id = [...(at.refs[0] as Refs).table.stored.keys()][0] as string
  for (const latest of [false, true]) {
    for (let n = 0; n < 5; n++) {
      at.reported.length = 0
      perform(
        at,
        n,
        onRefEvent(at.refs[n] as Refs, contextOf(at), { type: 'ref-read', request: 3, id, latest })
      )
      const reported = at.reported.find((one) => one.type === 'ref-read-finished')
      assert.is(reported?.type === 'ref-read-finished' && reported.entry.best?.record.sequence, 1)
      if (latest) assert.ok(reported?.type === 'ref-read-finished' && reported.quorum)
    }
  }
})

reading('a voter sends its entry only to a reader that lacks it', () => {
  const at = world(3)
  set(at, 0, 1)
  const id = [...(at.refs[0] as Refs).table.stored.keys()][0] as string
  const read = (node: number): string[] => {
    at.sent.length = 0
    const event = { type: 'ref-read', request: 5, id, latest: true } as const
    perform(at, node, onRefEvent(at.refs[node] as Refs, contextOf(at), event))
    return [...at.sent]
  }
  at.down = new Set([2])
  set(at, 0, 2)
  at.down = new Set()
  assert.equal(read(2).slice(0, 2), ['ref-check', 'ref-entry'])
  assert.is(at.refs[2]?.table.stored.get(id)?.entry.best?.record.sequence, 2)
  assert.equal(read(2), ['ref-check', 'ref-unchanged'])
})

reading('a latest read asks the faster of two other voters, and both once that one is late', () => {
  const at = world(3)
  set(at, 0, 1)
  const id = [...(at.refs[0] as Refs).table.stored.keys()][0] as string
  const ask = { type: 'ref-read', request: 5, id, latest: true } as const
  const read = (): string[] => {
    at.reported.length = at.sent.length = 0
    perform(at, 0, onRefEvent(at.refs[0] as Refs, contextOf(at), ask))
    return at.sent.filter((type) => type === 'ref-check')
  }
  const answers = () => at.reported.filter((one) => one.type === 'ref-read-finished' && one.quorum).length
  for (let i = 0; i < 4; i++) {
    assert.is(read().length, 1)
    assert.is(answers(), 1)
  }
  at.down = new Set([1])
  let waited = 0
  for (let i = 0; i < 4; i++) {
    assert.is(read().length, 1)
    if (answers() === 1) continue
    waited++
    tick(at, 50)
    assert.is(at.sent.filter((type) => type === 'ref-check').length, 2)
    assert.is(answers(), 1)
  }
  assert.ok(waited <= 1, 'who was late is asked last from then on')
})

reading('of two concurrent proposals one may be committed, unless all voters deny it', () => {
  const at = world(3)
  set(at, 0, 1)
  set(at, 1, 1)
  const want = (root: number) => ({ owner: OWNER, name: 'photos', root: Uint8Array.of(root) })
  const drafts = [1, 2].map((n) => draftOf(at, n, want(n)) as RefRecord)
  at.down = new Set([0])
  proposeApart(
    at,
    drafts.map((record, i) => [i + 1, record])
  )
  const { id } = drafts[0] as RefRecord
  const begun = (n: number): number | undefined => {
    at.reported.length = 0
    const ask = { type: 'ref-read', request: 7, id, latest: true } as const
    perform(at, n, onRefEvent(at.refs[n] as Refs, contextOf(at), ask))
    const find = () => at.reported.find((one) => one.type === 'ref-read-finished')
    for (let i = 0; i < 4 && find() === undefined; i++) tick(at, 500)
    const reported = find()
    return reported?.type === 'ref-read-finished' && reported.quorum ? reported.begun.length : undefined
  }
  assert.is(begun(1), 2, 'the third voter may have voted for either')
  at.down.clear()
  assert.is(begun(1), 0, 'it did not')
})

reading(
  'an inline record that no voter of a quorum has voted for is not finished: its blocks may be lost',
  () => {
    for (const isInline of [true, false]) {
      const at = world(3)
      set(at, 0, 1)
      const metadata = isInline ? [{ key: 'inline', value: '2' }] : []
      const want = { owner: OWNER, name: 'photos', root: Uint8Array.of(2) }
      const lost = draftOf(at, 0, { ...want, metadata }) as RefRecord
      proposeApart(at, [[0, lost]])
      // Member 1 learns of it by a read, which is no vote.
      at.down = new Set([2])
      const read = { type: 'ref-read', request: 5, id: lost.id, latest: true } as const
      perform(at, 1, onRefEvent(at.refs[1] as Refs, contextOf(at), read))
      tick(at, 50)
      at.down = new Set([0])
      assert.is(draftOf(at, 1, { ...want, root: Uint8Array.of(3) })?.sequence, isInline ? 2 : undefined)
    }
  }
)

/** The result of a `latest` read on a node without state, while the nodes in `down` are silent. */
function absence(at: World, down: readonly number[] = []) {
  const id = refId({ owner: OWNER, name: 'nothing' }, cryptoOf(OWNER).sha256)
  at.reported.length = 0
  at.down = new Set(down)
  const ask = { type: 'ref-read', request: 4, id, latest: true } as const
  perform(at, 0, onRefEvent(at.refs[0] as Refs, contextOf(at), ask))
  const early = at.reported.length
  tick(at, 5_000)
  const reported = at.reported.find((one) => one.type === 'ref-read-finished')
  return { early: early > 0, sure: reported?.type === 'ref-read-finished' && reported.quorum }
}

reading('absence needs enough answers to rule out a committed first record', () => {
  assert.equal(absence(world(5)), { early: true, sure: true })
  assert.equal(absence(world(5), [1]), { early: true, sure: true })
  assert.equal(absence(world(5), [1, 2]), { early: false, sure: false })
  assert.equal(absence(world(2), [1]), { early: false, sure: false })
  assert.equal(absence(world(1)), { early: true, sure: true })
})

reading('a node that has run for a while knows locally whether it owns a name', () => {
  const at = world(3)
  const id = refId({ owner: peer(0), name: 'nothing' }, cryptoOf(OWNER).sha256)
  const requested = (): number => {
    at.sent.length = 0
    const ask = { type: 'ref-read', request: 6, id, latest: false, own: true } as const
    perform(at, 0, onRefEvent(at.refs[0] as Refs, contextOf(at), ask))
    return at.sent.length
  }
  assert.ok(requested() > 0, 'its disk may have been lost')
  tick(at, 60_000)
  assert.is(requested(), 0)
})

reading('a node that has just started waits for unknown peers before it reports absence', () => {
  const at = world(5)
  at.young = true
  assert.equal(absence(at), { early: false, sure: true })
})

reading('a plain read of a name that a majority does not know waits for no silent node', () => {
  const at = world(3)
  const id = refId({ owner: OWNER, name: 'nothing' }, cryptoOf(OWNER).sha256)
  at.down = new Set([1])
  const ask = { type: 'ref-read', request: 4, id, latest: false } as const
  perform(at, 0, onRefEvent(at.refs[0] as Refs, contextOf(at), ask))
  assert.equal(at.reported, [], 'it may know')
  tick(at, 250)
  assert.ok(at.reported.some((one) => one.type === 'ref-read-finished' && one.quorum))
})

reading('a node that has just started waits a few seconds for voters that it has not heard of', () => {
  for (const appear of [true, false]) {
    const at = world(3)
    set(at, 0, 1)
    Object.assign(at, { young: true, holders: holdersOf(1), reported: [] })
    const id = refId({ owner: OWNER, name: 'photos' }, cryptoOf(OWNER).sha256)
    const ask = { type: 'ref-read', request: 4, id, latest: true } as const
    const quorums = () => at.reported.flatMap((one) => (one.type === 'ref-read-finished' ? one.quorum : []))
    perform(at, 0, onRefEvent(at.refs[0] as Refs, contextOf(at), ask))
    tick(at, 2_000)
    assert.equal(quorums(), [])
    if (appear) at.holders = holdersOf(3)
    for (let i = 0; i < 8; i++) tick(at, 500)
    assert.equal(quorums(), [appear])
  }
})

reading.run()
