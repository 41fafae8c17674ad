import { type RefWant, votersAfter } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { refFailure } from '../../../src/refs/rules/errors.ts'
import { newRefWriter, onRefWriter, type RefNews, type RefStep } from '../../../src/refs/rules/writer.ts'
import { OWNER, record, voted } from '../../support/refs.ts'

const writers = suite('writers')
const first = record([])
const second = record([first], { root: Uint8Array.of(5) })
const rival = record([first], { root: Uint8Array.of(9) })

const body = (one: typeof first) => {
  const { id: _, hash: __, bytes: ___, ...rest } = one
  return rest
}

function begin(more: Partial<RefWant> = {}) {
  const { writer, step } = newRefWriter({ owner: OWNER, name: 'photos', root: Uint8Array.of(5), ...more })
  return { writer, step, on: (news: Parameters<typeof onRefWriter>[1]): RefStep => onRefWriter(writer, news) }
}

function endOf(step: RefStep): string {
  return step.type === 'end' ? step.result.type : step.type
}
const acknowledged = (one: typeof first): RefNews => ({
  type: 'updated',
  outcome: { type: 'acknowledged', record: one, receipts: [] }
})
const refused = (one: typeof first): RefNews => ({
  type: 'updated',
  outcome: { type: 'refused', record: one, receipts: [], refusals: [] }
})

writers('a draft is signed, proposed and acknowledged', () => {
  const { step, on } = begin()
  assert.is(step.type, 'draft')
  assert.is(on({ type: 'drafted', draft: { type: 'draft', body: body(second), chain: [] } }).type, 'sign')
  assert.is(on({ type: 'signed', record: second }).type, 'propose')
  assert.is(endOf(on(acknowledged(second))), 'acknowledged')
})

writers('a pending proposal is finished first, and counts as this update if it has the same root', () => {
  const same = begin()
  assert.is(
    same.on({ type: 'drafted', draft: { type: 'finish', record: second, chain: [] } }).type,
    'propose'
  )
  assert.is(endOf(same.on(acknowledged(second))), 'acknowledged')
  for (const more of [{ keep: 7 }, { metadata: [{ key: 'by', value: 'another' }] }]) {
    const other = begin(more)
    other.on({ type: 'drafted', draft: { type: 'finish', record: second, chain: [] } })
    assert.is(other.on(acknowledged(second)).type, 'draft', 'the same root, and not the same update')
  }
  const other = begin()
  other.on({ type: 'drafted', draft: { type: 'finish', record: rival, chain: [] } })
  assert.is(other.on(acknowledged(rival)).type, 'draft')
})

writers('a lost race is retried; a conflict is reported, and settled only on request', () => {
  const one = begin()
  one.on({ type: 'signed', record: second })
  assert.is(one.on(refused(second)).type, 'draft')
  assert.is(endOf(one.on({ type: 'drafted', draft: { type: 'split', rivals: [second, rival] } })), 'conflict')
  const settling = begin({ settle: true })
  assert.is(
    settling.step.type === 'draft' && settling.step.want.settle,
    false,
    'finished first, if it can be'
  )
  const next = settling.on({ type: 'drafted', draft: { type: 'split', rivals: [second, rival] } })
  assert.is(next.type === 'draft' && next.want.settle, true)
})

writers('after a failover the writer recognizes its own committed record', () => {
  const one = begin({ ifSequence: 1 })
  one.on({ type: 'signed', record: second })
  assert.is(one.on({ type: 'lost' }).type, 'draft')
  assert.is(
    endOf(one.on({ type: 'drafted', draft: { type: 'moved', best: voted(second, 'a', 'b', 'c') } })),
    'acknowledged'
  )
  const two = begin()
  two.on({ type: 'signed', record: second })
  two.on({ type: 'lost' })
  const after = { ...body(record([second])), voters: votersAfter([second]) }
  const step = two.on({
    type: 'drafted',
    draft: { type: 'draft', body: after, chain: [voted(second, 'a', 'b')] }
  })
  assert.equal(step, { type: 'propose', record: second }, 'one that is not final is confirmed first')
})

writers('an update ends after too many rounds, without a quorum, or when its condition fails', () => {
  const { on } = begin()
  let step: RefStep = { type: 'end', result: { type: 'absent' } }
  for (let i = 0; i < 8; i++) {
    on({ type: 'signed', record: second })
    step = on(refused(second))
  }
  assert.is(endOf(step), 'too-few')
  assert.is(endOf(begin().on({ type: 'drafted', draft: { type: 'unknown' } })), 'too-few')
  assert.is(endOf(begin().on({ type: 'drafted', draft: { type: 'moved', best: voted(first) } })), 'moved')
  assert.is(endOf(begin().on({ type: 'drafted', draft: { type: 'absent' } })), 'absent')
  assert.is(endOf(begin().on({ type: 'updated', outcome: { type: 'failed', reason: 'x' } })), 'failed')
})

writers('a refused proposal is settled, not proposed again', () => {
  const { on } = begin({ settle: true })
  on({ type: 'signed', record: second })
  on(refused(second))
  const next = on({ type: 'drafted', draft: { type: 'finish', record: second, chain: [] } })
  assert.is(next.type === 'draft' && next.want.settle, true)
})

writers('rounds back off randomly and exponentially', () => {
  const want = { owner: OWNER, name: 'photos', root: Uint8Array.of(5) }
  const { writer, step } = newRefWriter(want, () => 0.5)
  const waits = [step, ...Array.from({ length: 3 }, () => onRefWriter(writer, { type: 'lost' }))]
  assert.equal(
    waits.map((one) => one.type === 'draft' && one.afterMs),
    [0, 20, 40, 80]
  )
})

writers('an error has the name as people type it, and its hint is a command that works', () => {
  const error = refFailure('my%20web%2Fsite', { type: 'too-few', record: undefined, silent: [] }, String)
  assert.match(error.message, /no quorum for my web\/site: nothing was changed/)
  const count = { online: 1, voters: 3, isKnown: true }
  const counted = refFailure('a', { type: 'too-few', record: undefined, silent: [] }, String, count)
  assert.is(counted.message, 'no quorum for a (1 of 3 voters online, 2 needed): nothing was changed')
  assert.match(error.shellHint ?? '', /cairn ref recover 'my web\/site'$/)
  assert.match(error.hint ?? '', /client\.refs\.set\('my web\/site', 'same'/)
})

writers('an error does not count the voters of a new name as if enough were online', () => {
  const count = { online: 1, voters: 1, isKnown: false }
  const { message } = refFailure('a', { type: 'too-few', record: undefined, silent: [] }, String, count)
  assert.is(message, 'no quorum for a (too few nodes answered in time): nothing was changed')
})

writers.run()
