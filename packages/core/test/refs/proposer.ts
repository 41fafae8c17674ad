import { type PeerId, type RefRecord, signRef, votersAfter } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { removeExpiredMembers } from '../../src/placement/holders.ts'
import type { LocalRef } from '../../src/refs/local-ref.ts'
import { onRefEvent, refsTick } from '../../src/refs/refs.ts'
import { mergeEntry, RIVALS_MAX } from '../../src/refs/rules/entry.ts'
import type { Refs } from '../../src/refs/state.ts'
import { ensureRef, REFS_MAX } from '../../src/refs/table.ts'
import { encodeMessage, MESSAGE_BYTES_MAX } from '../../src/wire.ts'
import { become, holdersOf, peer } from '../support/data.ts'
import { cryptoOf, OWNER } from '../support/refs.ts'
import {
  contextOf,
  draft,
  draftOf,
  outcome,
  perform,
  propose,
  proposeApart,
  SHARED,
  set,
  tick,
  type World,
  world
} from '../support/refs-world.ts'

const updating = suite('ref proposer')

updating('of two proposals at one rank, one commits and the other is refused', () => {
  const at = world(3)
  set(at, 0, 1)
  const [one, other] = [draft(at, 0, 2), draft(at, 1, 3)] as [RefRecord, RefRecord]
  assert.is(one.sequence, other.sequence)
  assert.is(propose(at, 0, one), 'acknowledged')
  assert.is(propose(at, 1, other), 'refused')
})

updating('a node at its limit of refs fails only the update that needs another', () => {
  const at = world(3)
  const record = draft(at, 0, 1) as RefRecord
  const { table } = at.refs[0] as Refs
  for (let i = 0; i < REFS_MAX; i++) ensureRef(table, `${i}`, true)
  assert.is(propose(at, 0, record), 'failed')
})

updating('the proposal to settle many large records fits a message', () => {
  const at = world(3)
  set(at, 0, 1)
  const { entry } = [...(at.refs[0] as Refs).table.stored.values()][0] as LocalRef
  const first = entry.best?.record as RefRecord
  // Six of these just fit an entry. With a seventh they would exceed a message.
  const metadata = Array.from({ length: 16 }, (_, n) => ({ key: `${n}`, value: 'x'.repeat(512) }))
  const history = Array.from({ length: 9 }, () => ({ sequence: 1, root: new Uint8Array(100) }))
  const after = (follows: readonly RefRecord[], root: number) => {
    const line = { predecessors: follows.map(({ hash }) => hash), voters: votersAfter(follows) }
    const sequence = (follows[0] as RefRecord).sequence + 1
    return signRef(
      { ...first, ...line, sequence, root: Uint8Array.of(root), metadata, history },
      cryptoOf(OWNER)
    )
  }
  const rivals = Array.from({ length: RIVALS_MAX }, (_, n) => after([first], n))
  mergeEntry(
    entry,
    rivals.map((record) => ({ record, receipts: new Map() }))
  )
  const event = { type: 'ref-propose', request: 2, record: after(rivals, 99) } as const
  const sizes = onRefEvent(at.refs[0] as Refs, contextOf(at), event).flatMap((action) => {
    return action.type === 'send' ? encodeMessage(action.message).length : []
  })
  assert.ok(Math.max(...sizes) > 50_000 && Math.max(...sizes) <= MESSAGE_BYTES_MAX, `${sizes} bytes`)
})

updating('a proposal without a quorum times out, and names the silent voters', () => {
  const at = world(3)
  set(at, 0, 1)
  at.down = new Set([1, 2])
  for (const n of at.down) become(at.holders, n, { state: 'dead' })
  const record = draft(at, 0, 2) as RefRecord
  assert.is(propose(at, 0, record), undefined)
  for (let i = 0; i < 20; i++) tick(at, 500)
  assert.is(outcome(at), 'too-few')
  for (const n of at.down) become(at.holders, n, { state: 'alive' })
  at.down.clear()
  const finished = draft(at, 1, 9)
  assert.is(finished, undefined, 'what was begun is to be finished first')
  assert.is(propose(at, 1, record), 'acknowledged', 'by the same bytes, at another member')
})

updating('slow online voters are awaited, with backoff', () => {
  const at = world(3)
  set(at, 0, 1)
  const record = draft(at, 0, 2) as RefRecord
  at.down = new Set([1, 2])
  propose(at, 0, record)
  at.sent.length = 0
  for (let i = 0; i < 40; i++) tick(at, 500)
  assert.is(outcome(at), undefined, 'after 20 s')
  const requested = at.sent.filter((type) => type === 'ref-propose').length
  assert.ok(requested <= 2 * 8, `${requested} times`)
  at.down.clear()
  for (let i = 0; i < 30; i++) tick(at, 500)
  assert.is(outcome(at), 'acknowledged')
})

updating('a late vote is pushed to the learners, so anti-entropy finds no difference', () => {
  const at = world(3)
  set(at, 0, 1)
  at.sent.length = 0
  assert.is(set(at, 0, 2), 'acknowledged')
  for (let i = 0; i < 8; i++) tick(at, 1_000)
  const count = (type: string) => at.sent.filter((one) => one === type).length
  assert.ok(count('ref-compare') > 0)
  assert.equal([count('ref-page'), count('ref-want')], [0, 0])
  assert.ok(count('ref-push') <= 3, `${count('ref-push')} messages`)
})

/** A split vote: two nodes each vote for their own successor while the third is offline. */
function splitVote() {
  const at = world(3)
  set(at, 0, 1)
  set(at, 1, 1)
  const want = (root: number) => ({ owner: OWNER, name: 'photos', root: Uint8Array.of(root), ifSequence: 2 })
  const drafts = [0, 1].map((n) => draftOf(at, n, want(n)) as RefRecord)
  at.down = new Set([2])
  proposeApart(
    at,
    drafts.map((record, n) => [n, record])
  )
  const settling = draftOf(at, 0, { ...want(0), settle: true }) as RefRecord
  assert.is(settling.predecessors.length, 2)
  at.reported.length = 0
  const thirdIsBack = () => {
    at.reported.length = 0
    at.down = new Set([0])
    for (let i = 0; i < 8; i++) tick(at, 500)
    return outcome(at)
  }
  return { at, settling, thirdIsBack }
}

updating('a superseded proposal is not reported as committed when a voter returns', () => {
  const { at, settling, thirdIsBack } = splitVote()
  assert.is(propose(at, 0, settling), 'acknowledged')
  assert.is(thirdIsBack(), 'refused')
})

updating('a proposal that commits when a voter returns is not superseded', () => {
  const { at, settling, thirdIsBack } = splitVote()
  assert.is(thirdIsBack(), 'acknowledged')
  at.down.clear()
  assert.is(propose(at, 0, settling), 'refused')
})

updating('an owner reconfigures its ref after a voter is lost', () => {
  const at = world(5)
  const record = draftOf(at, 0, { owner: peer(0), name: 'mine', root: Uint8Array.of(1) }) as RefRecord
  assert.is(propose(at, 0, record), 'acknowledged')
  at.reported.length = 0
  tick(at, 5_000)
  assert.not(at.reported.some(({ type }) => type === 'renew-ref'))
  const voter = record.electorate.find((id) => id !== peer(0)) as PeerId
  become(at.holders, Number(voter.slice(5)), { state: 'dead' })
  tick(at, 5_000)
  assert.equal(
    at.reported.filter(({ type }) => type === 'renew-ref'),
    [{ type: 'renew-ref', owner: peer(0), name: 'mine' }]
  )
})

updating('a failing reconfiguration backs off', () => {
  const at = world(5)
  const record = draftOf(at, 0, { owner: peer(0), name: 'mine', root: Uint8Array.of(1) }) as RefRecord
  assert.is(propose(at, 0, record), 'acknowledged')
  const voter = record.electorate.find((id) => id !== peer(0)) as PeerId
  become(at.holders, Number(voter.slice(5)), { state: 'dead' })
  const triedIn = (minutes: number) => {
    at.reported.length = 0
    for (let i = 0; i < minutes * 30; i++) tick(at, 2_000)
    return at.reported.filter(({ type }) => type === 'renew-ref').length
  }
  assert.ok(triedIn(1) >= 4)
  assert.ok(triedIn(10) <= 10)
  become(at.holders, Number(voter.slice(5)), { state: 'alive' })
  assert.is(triedIn(1), 0)
  become(at.holders, Number(voter.slice(5)), { state: 'dead' })
  assert.ok(triedIn(1) >= 4, 'another loss is not the last one')
})

updating('one node reconfigures a pin after the repair delay, unless the pin expires', () => {
  const at = world(5)
  const pins = [0, 90_000].map((lifetimeMs) => {
    const metadata = [{ key: 'pin', value: '1' }]
    const want = { owner: SHARED, name: `pin-${lifetimeMs}`, root: Uint8Array.of(1), lifetimeMs, metadata }
    const pin = draftOf(at, 0, want) as RefRecord
    assert.is(propose(at, 0, pin), 'acknowledged')
    return pin
  })
  const voter = pins[0]?.electorate.find((id) => pins[1]?.electorate.includes(id)) as PeerId
  const gone = Number(voter.slice(5))
  at.reported.length = 0
  become(at.holders, gone, { state: 'dead' })
  at.down.add(gone)
  tick(at, 5_000)
  const renewed = () => at.reported.flatMap((one) => (one.type === 'renew-ref' ? one.name : []))
  assert.equal(renewed(), [], 'it may be back soon')
  removeExpiredMembers(at.holders, 60_000)
  tick(at, 5_000)
  assert.equal(renewed(), ['pin-0'])
})

updating("a node's own pins, as in a public network, also wait for the repair delay", () => {
  const at = world(5)
  const metadata = [{ key: 'pin', value: '1' }]
  const pin = draftOf(at, 0, { owner: peer(0), name: 'pin', root: Uint8Array.of(1), metadata }) as RefRecord
  assert.is(propose(at, 0, pin), 'acknowledged')
  become(at.holders, Number(pin.electorate.find((id) => id !== peer(0))?.slice(5)), { state: 'dead' })
  const isRenewed = () => at.reported.some(({ type }) => type === 'renew-ref')
  tick(at, 5_000)
  assert.not(isRenewed())
  removeExpiredMembers(at.holders, 60_000)
  tick(at, 5_000)
  assert.ok(isRenewed())
})

updating('one node reconfigures a shared name as soon as a voter is dead', () => {
  const at = world(5)
  const name = draftOf(at, 0, { owner: SHARED, name: 'photos', root: Uint8Array.of(1) }) as RefRecord
  assert.is(propose(at, 0, name), 'acknowledged')
  const gone = Number(name.electorate[0]?.slice(5))
  at.reported.length = 0
  become(at.holders, gone, { state: 'dead' })
  at.down.add(gone)
  tick(at, 5_000)
  assert.equal(
    at.reported.flatMap((one) => (one.type === 'renew-ref' ? one.name : [])),
    ['photos']
  )
})

/** Runs each requested reconfiguration on the node that requested it. */
function renewAll(at: World): string[] {
  const names: string[] = []
  for (let n = 0; n < at.refs.length; n++) {
    if (at.down.has(n)) continue
    at.reported.length = 0
    at.nowMs += 5_000
    perform(at, n, refsTick(at.refs[n] as Refs, contextOf(at)))
    for (const one of at.reported.splice(0)) {
      if (one.type !== 'renew-ref') continue
      names.push(one.name)
      const record = draftOf(at, n, { owner: one.owner, name: one.name, root: 'same' }) as RefRecord
      assert.is(propose(at, n, record), 'acknowledged')
    }
  }
  return names
}

updating('an idle name keeps a quorum while nodes fail one after another', () => {
  const at = world(3)
  const want = { owner: SHARED, name: 'keys', root: Uint8Array.of(1) }
  assert.is(propose(at, 0, draftOf(at, 0, want) as RefRecord), 'acknowledged')
  for (const n of [0, 1, 2, 0]) {
    become(at.holders, n, { state: 'dead' })
    at.down.add(n)
    renewAll(at)
    removeExpiredMembers(at.holders, 60_000)
    renewAll(at)
    const record = draftOf(at, (n + 1) % 3, { ...want, root: Uint8Array.of(9) }) as RefRecord
    assert.is(propose(at, (n + 1) % 3, record), 'acknowledged', `without ${n}`)
    become(at.holders, n, { state: 'alive' })
    at.down.delete(n)
  }
})

updating('a name created by the founder alone gets the joining nodes as voters', () => {
  const at = world(3)
  at.holders = holdersOf(1)
  const names = ['keys', 'pin'].map((name) => {
    const metadata = name === 'keys' ? [] : [{ key: 'pin', value: '1' }]
    const want = { owner: SHARED, name, root: Uint8Array.of(1), metadata }
    assert.is(propose(at, 0, draftOf(at, 0, want) as RefRecord), 'acknowledged')
    return name
  })
  assert.equal(renewAll(at), [])
  for (const n of [1, 2]) become(at.holders, n, {})
  for (let i = 0; i < 5; i++) tick(at, 1_000) // all nodes learn the names
  assert.equal(new Set(renewAll(at)), new Set(names))
  assert.equal(renewAll(at), [])
  become(at.holders, 0, { state: 'dead' })
  at.down.add(0)
  for (const name of names) {
    const next = draftOf(at, 1, { owner: SHARED, name, root: undefined }) as RefRecord
    // the first vote after a start runs rollback detection, and one peer is silent
    const reported = propose(at, 1, next)
    if (reported === undefined) tick(at, 1_000)
    assert.is(reported ?? outcome(at), 'acknowledged', name)
  }
})

updating.run()
