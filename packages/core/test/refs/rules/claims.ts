import { hash } from 'node:crypto'
import {
  claimantOf,
  claimantsOfName,
  claimGroupName,
  claimsInGroup,
  claimsToAbandon,
  claimsToEnd,
  claimsToMake,
  type PeerId,
  type RefBody,
  type RefRecord,
  refId,
  type TreeClaims,
  toHex,
  toReplace,
  toUtf8
} from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { OWNER, record } from '../../support/refs.ts'

const claims = suite('claims of names')
const parseCid = (text: string) => (text === '' ? undefined : toUtf8(text))
const by = { self: 'a' as PeerId, id: OWNER, shared: true, parseCid }
const root = (n: number) => Uint8Array.of(n)
const hex = (roots: readonly Uint8Array[]) => roots.map(toHex).join(' ')
const [FIRST, SECOND] = ['1'.repeat(64), '2'.repeat(64)]
const metadata = (reported: Record<string, string>) => ({
  metadata: Object.entries(reported).map(([key, value]) => ({ key, value }))
})
const first = record([], { root: root(1) })
const after = (before: RefRecord, n: number | undefined, more: Partial<RefBody> = {}): RefRecord => {
  const history = [{ sequence: before.sequence, root: before.root }, ...before.history]
  return record([before], { root: n === undefined ? undefined : root(n), history, keep: 1, ...more })
}
const options = (all: readonly TreeClaims[]) =>
  all.map(({ kind, roots, except }) => `${kind} ${hex(roots)} but ${hex(except)}`)

claims('an update claims what it retains, except what its predecessor claimed', () => {
  const second = after(first, 2)
  const holding = claimsToMake(by, second, first, [])
  assert.is(hex(holding?.roots ?? []), '02 01')
  assert.is(hex(holding?.except ?? []), '01')
  assert.is(hex(holding?.logged.map((one) => one.root) ?? []), '02 01')
  assert.is(claimsToMake(by, after(second, 2), second, []), undefined, 'the same root once more')
  assert.is(claimsToMake(by, after(second, undefined), second, []), undefined, 'a removal keeps nothing')
  const alone = { ...by, shared: false }
  assert.is(
    hex(claimsToMake(alone, second, first, [])?.except ?? []),
    '',
    'claims of others are none of its own'
  )
  const logged = [{ root: root(1), sequence: 1, replicas: 3 }]
  assert.is(hex(claimsToMake(alone, second, first, logged)?.except ?? []), '01')
})

claims('an earlier root is claimed again when it returns, because it may have been collected', () => {
  const third = after(after(first, 2), 3)
  const raised = after(third, 3, { keep: 5 })
  assert.equal(options([claimsToMake(by, after(raised, 1, { keep: 5 }), raised, [])!]), ['ref 01 03 but 03'])
  assert.equal(options([claimsToMake(by, after(raised, 4, { keep: 5 }), raised, [])!]), ['ref 04 03 but 03'])
})

claims('a proposal that was overtaken claims only what it adds to its predecessor', () => {
  const [second, rival] = [after(first, 2, { keep: 0 }), after(first, 3, { keep: 0 })]
  for (const last of [second, rival, after(rival, 4)])
    assert.is(hex(claimsToMake(by, second, last, [])?.except ?? []), '01')
  assert.equal(claimsToMake(by, second, after(first, 3, { epoch: 1 }), [])?.except, [], 'it may be a fork')
})

claims('a settlement relies on the claims of the commit that it is built on', () => {
  const [second, rival] = [after(first, 2, { keep: 0 }), after(first, 3, { keep: 0 })]
  const ofRivals = record([second, rival], { root: root(5) })
  const ofCommit = record([second, after(second, 4)], { root: root(5) })
  assert.is(hex(claimsToMake(by, ofRivals, first, [])?.except ?? []), '01')
  assert.is(hex(claimsToMake(by, ofCommit, second, [])?.except ?? []), '02')
  assert.equal(claimsToMake(by, ofCommit, first, [])?.except, [], 'its successor has released them')
  assert.equal(
    claimsToMake({ ...by, shared: false }, ofRivals, first, [])?.except,
    [],
    'only with a shared key'
  )
})

claims('a digest record is retained as long as its root', () => {
  const second = after(first, 2, metadata({ digests: 'C B A' }))
  assert.is(hex(claimsToMake(by, second, first, [])?.roots ?? []), '02 01 43 42')
  assert.equal(options(claimsToEnd(by, second, false)), ['ref 41 but 02 01 43 42'])
  assert.equal(options(claimsToEnd(by, second, false, [after(first, 4)])), ['ref 41 but 02 01 43 42 04 01'])
  assert.equal(options(claimsToEnd(by, second, true)), ['ref 02 01 43 42 41 but '])
})

claims('claims of a lost proposal end; those of a pending proposal or a fork stay', () => {
  const best = after(after(first, 2), 3)
  const fork = after(after(first, 2), 4)
  const logged = [1, 3, 4, 5].map((n) => ({ root: root(n), sequence: best.sequence, replicas: 3 }))
  const begun = { root: root(6), sequence: best.sequence + 1, replicas: 3 }
  const { tombstones, remaining, isFinished } = claimsToAbandon(by, { best, forks: [fork] }, [
    ...logged,
    begun
  ])
  assert.equal(options([tombstones]), ['ref 01 05 but 03 02 04 02'])
  assert.is(hex(remaining.map((one) => one.root)), '03 04 06')
  assert.is(isFinished, false)
  assert.is(claimsToAbandon(by, { best, forks: [] }, logged).isFinished, true)
})

claims('a proposer leaves the roots in the history to the collector, if that can end its claims', () => {
  const best = after(after(first, 2), 3)
  const logged = [1, 5].map((n) => ({ root: root(n), sequence: best.sequence, replicas: 3 }))
  const plan = (claimer: typeof by, record: RefRecord) => {
    const { tombstones, isFinished } = claimsToAbandon(claimer, { best: record, forks: [] }, logged, true)
    return [hex(tombstones.roots), isFinished]
  }
  assert.equal(plan(by, best), ['05', false])
  assert.equal(plan({ ...by, shared: false }, best), ['01 05', true])
  assert.equal(plan(by, after(best, undefined)), ['01 05', true], 'a removed name needs no reference counts')
})

claims('the claims of a failed update end if the pin still relies on its upload alone (seed 59003)', () => {
  const adopting = metadata({ uploads: FIRST })
  const pin = record([], { root: root(1), ...adopting })
  const failed = after(pin, 1)
  const { logged = [] } = claimsToMake(by, failed, pin, []) ?? {}
  const plan = (best: RefRecord) => {
    const { tombstones, isFinished } = claimsToAbandon(by, { best, forks: [] }, logged)
    return [...options([tombstones]), isFinished]
  }
  assert.equal(plan(pin), ['ref  but ', false], 'it may still be committed')
  assert.equal(plan(failed), ['ref  but 01', true])
  assert.equal(plan(after(pin, 1, adopting)), ['ref 01 but ', true])
})

claims('a pin keeps the claims of its uploads until it is removed or replaces them', () => {
  const pin = record([], { root: root(1), ...metadata({ uploads: FIRST, past: SECOND }) })
  assert.is(claimsToMake(by, pin, undefined, []), undefined, 'the upload has claimed all of it')
  assert.equal(options(claimsToEnd(by, pin, false)), [])
  assert.equal(options(toReplace(by, pin)), ['upload 01 but '])
  const gone = claimsToEnd(by, after(pin, undefined, { metadata: pin.metadata }), false)
  assert.equal(options(gone), ['upload 01 but ', 'upload 01 but '])
  const another = { ...by, id: 'b' as PeerId }
  assert.ok(
    claimsToMake(another, pin, undefined, []),
    'another key than the owner’s may not hand claims over'
  )
  const anew = after(pin, 1, metadata({ past: FIRST, holds: '1' }))
  assert.is(hex(claimsToMake(by, anew, pin, [])?.except ?? [root(9)]), '', 'what the upload claimed ends')
})

claims('a pin that joins a claim group ends all its other claims, and never those of the group', () => {
  const sha256 = (bytes: Uint8Array) => hash('sha256', bytes, 'buffer')
  const group = claimGroupName('photos', 3, sha256)
  const joined = (before: Record<string, string> | undefined) => {
    const now = before && { root: root(1), metadata: before, replicas: 3, lifetimeMs: 0 }
    return after(first, 1, metadata(claimsInGroup(now, group)))
  }
  assert.equal(options(toReplace(by, joined({ uploads: FIRST }))), ['upload 01 but '])
  assert.equal(options(toReplace(by, joined({ holds: '1' }))), ['ref 01 but '])
  const member = joined(undefined)
  assert.is(claimsToMake(by, member, undefined, []), undefined)
  assert.equal(toReplace(by, member), [])
  assert.equal(claimsToEnd(by, after(member, undefined, { metadata: member.metadata }), false), [])
  const { protecting } = claimantsOfName(member, OWNER, sha256)
  const id = refId({ owner: OWNER, name: group }, sha256)
  assert.ok(protecting.includes(claimantOf({ kind: 'ref', owner: OWNER, id }, sha256)), 'as fsck sees it')
  const left = after(member, 1, metadata({ past: member.metadata[0]?.value ?? '', holds: '1' }))
  assert.equal(claimsToMake(by, left, member, [])?.except, [], 'a former member claims every block')
  assert.equal(toReplace(by, left), [])
})

claims.run()
