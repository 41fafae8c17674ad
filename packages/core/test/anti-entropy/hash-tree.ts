import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  areValidSpans,
  cursorAfter,
  differingParts,
  differingSpans,
  digestsWith,
  isSameGroup,
  partDigests,
  sharedIn,
  shortFingerprint,
  summariesIn
} from '../../src/anti-entropy/hash-tree.ts'
import { createLocalSummaries, createPeer, setSummary } from '../../src/anti-entropy/state.ts'
import { DATA_LIMITS } from '../../src/base/limits.ts'
import { holdersOf, peer, sha256 } from '../support/data.ts'

const TWO = holdersOf(2)

function held(partitions: readonly { slot: number; replicas?: number; content?: number }[]) {
  const all = createLocalSummaries()
  for (const { slot, replicas = 3, content = 1 } of partitions) {
    const fingerprint = content.toString(16).padStart(32, '0')
    setSummary(all, { slot, replicas, fingerprint, blocks: 1, bytes: 1 })
  }
  return all
}

/** The digests that member 0 sends to member 1. */
function digestsOf(all: ReturnType<typeof held>, known = createPeer(peer(1)), hash = sha256) {
  return digestsWith({ ...all, self: peer(0), sha256: hash, peers: new Map([[known.id, known]]) }, TWO, known)
}

const shared = suite('hash tree')

shared('hashes do not depend on insertion order', () => {
  const partitions = [{ slot: 5 }, { slot: 300 }, { slot: 5, replicas: 2 }, { slot: 65_535 }]
  assert.equal(digestsOf(held(partitions)), digestsOf(held([...partitions].reverse())))
})

shared('a different fingerprint, N or slot changes only the root and its group', () => {
  const { root, digests } = digestsOf(held([{ slot: 5 }, { slot: 300 }]))
  for (const other of [{ slot: 5, content: 2 }, { slot: 5, replicas: 4 }, { slot: 6 }]) {
    const changed = digestsOf(held([other, { slot: 300 }]))
    assert.is.not(changed.root, root)
    assert.not.ok(isSameGroup(digests, changed.digests, 0))
    assert.ok(isSameGroup(digests, changed.digests, 1))
  }
})

shared('recomputes only stale groups', () => {
  const all = held([{ slot: 5 }, { slot: 300 }])
  const known = createPeer(peer(1))
  let hashes = 0
  const counting = (bytes: Uint8Array) => {
    hashes++
    return sha256(bytes)
  }
  const check = () => digestsOf(all, known, counting).root
  const before = check()
  hashes = 0
  assert.is(check(), before)
  assert.is(hashes, 0)
  known.outdated.add(1)
  assert.is(check(), before)
  assert.is(hashes, 1, 'only the group, because its digest is unchanged')
  hashes = 0
  for (const value of held([{ slot: 300, content: 2 }]).mine.values()) setSummary(all, value)
  known.outdated.add(1)
  assert.is.not(check(), before)
  assert.is(hashes, 2, 'the group and the root')
})

shared('reads each place once for all peers', () => {
  const three = holdersOf(3)
  const [one, other] = [createPeer(peer(1)), createPeer(peer(2))]
  const all = held(Array.from({ length: 500 }, (_, slot) => ({ slot })))
  const state = { ...all, self: peer(0), sha256, peers: new Map([one, other].map((each) => [each.id, each])) }
  const { root } = digestsWith(state, three, one)
  assert.is(digestsWith(state, three, other).root, root, 'at N = 3, three members share every slot')
  assert.is(state.partitionsRead, 500)
})

shared('the hashes cover only shared partitions, with their latest fingerprints', () => {
  const all = held([{ slot: 5 }, { slot: 6, replicas: 1 }, { slot: 7 }])
  digestsOf(all)
  for (const value of held([{ slot: 7, content: 2 }]).mine.values()) setSummary(all, value)
  assert.equal(digestsOf(all), digestsOf(held([{ slot: 5 }, { slot: 7, content: 2 }])))
})

shared('a removed place no longer affects the hashes', () => {
  const all = held([{ slot: 5 }, { slot: 300 }])
  const known = createPeer(peer(1))
  const check = () => digestsOf(all, known).root
  check()
  for (const value of held([{ slot: 300 }]).mine.values()) setSummary(all, { ...value, blocks: 0 })
  known.outdated.add(1)
  known.digested = false
  assert.is(check(), digestsOf(held([{ slot: 5 }])).root)
})

shared('a place is shared only if both members are acting holders', () => {
  const all = held(Array.from({ length: 256 }, (_, slot) => ({ slot, replicas: 1 })))
  assert.equal(sharedIn(all, TWO, { self: peer(0), peer: peer(1), group: 0 }), [])
})

shared('visits all differing groups, starting at the cursor and wrapping around', () => {
  const mine = new Uint8Array(2_048)
  const theirs = new Uint8Array(2_048).fill(1)
  let cursor = 0
  const seen = new Set<number>()
  let rounds = 0
  for (let done = false; !done; rounds++) {
    const { spans, round } = differingSpans(mine, theirs, cursor)
    assert.ok(spans.length <= DATA_LIMITS.groupsPerRound && areValidSpans(spans))
    for (const { from } of spans) seen.add(from >> 8)
    const next = cursorAfter(spans, cursor)
    done = round || next <= cursor
    cursor = next
  }
  assert.is(seen.size, 256)
  assert.is(rounds, 256 / DATA_LIMITS.groupsPerRound)
})

shared('resumes a partly examined group at the cursor', () => {
  const mine = new Uint8Array(2_048)
  const theirs = new Uint8Array(2_048)
  theirs[8] = 1
  assert.equal(differingSpans(mine, theirs, 300), { spans: [{ from: 300, to: 511 }], round: true })
  assert.equal(differingSpans(mine, theirs, 600), { spans: [{ from: 256, to: 511 }], round: true })
})

shared('truncates a message at a slot boundary and reports the covered spans', () => {
  const partitions = Array.from({ length: 512 * 17 }, (_, i) => ({
    slot: i % 512,
    replicas: 2 + Math.floor(i / 512)
  }))
  const two = [
    { from: 0, to: 255 },
    { from: 256, to: 511 }
  ]
  const requested = { self: peer(0), peer: peer(1), spans: two }
  const { spans, summaries, all } = summariesIn(held(partitions), TWO, requested)
  const cut = Math.floor(DATA_LIMITS.shortFingerprintsPerMessage / 17)
  assert.equal(spans, [
    { from: 0, to: 255 },
    { from: 256, to: cut - 1 }
  ])
  assert.equal([summaries.length, all], [17 * cut, false])
  assert.is(cursorAfter(spans, 0), cut)
  const rest = summariesIn(held(partitions), TWO, { ...requested, spans: [{ from: cut, to: 511 }] })
  assert.equal([rest.summaries.length, rest.all], [17 * (512 - cut), true])
})

shared('rejects malformed spans', () => {
  assert.ok(areValidSpans([]))
  assert.ok(areValidSpans([{ from: 0, to: 255 }]))
  assert.not.ok(areValidSpans([{ from: 0, to: 256 }]), 'over two groups')
  assert.not.ok(areValidSpans([{ from: 9, to: 8 }]), 'backwards')
  const [first, next] = [
    { from: 0, to: 15 },
    { from: 32, to: 47 }
  ]
  assert.ok(areValidSpans([first, next]))
  assert.not.ok(areValidSpans([next, first]), 'falling')
  assert.not.ok(areValidSpans([first, { from: 15, to: 20 }]), 'a slot twice')
})

shared('finds the differing parts of a group and merges adjacent ones', () => {
  const digests = (partitions: Parameters<typeof held>[0]) =>
    partDigests(held(partitions), TWO, { self: peer(0), peer: peer(1), group: 1, sha256 })
  const mine = digests([{ slot: 256 }, { slot: 300 }, { slot: 511 }])
  const theirs = digests([{ slot: 257 }, { slot: 300 }, { slot: 290 }, { slot: 511, content: 2 }])
  assert.equal(differingParts(1, { mine, theirs }, 0), [
    { from: 256, to: 271 },
    { from: 288, to: 303 },
    { from: 496, to: 511 }
  ])
  assert.equal(differingParts(1, { mine, theirs }, 290)[0], { from: 290, to: 303 })
  const all = differingParts(1, { mine: new Uint8Array(128), theirs: new Uint8Array(128).fill(1) }, 0)
  assert.equal(all, [{ from: 256, to: 511 }])
})

shared('fingerprints whose short forms collide differ in another round', () => {
  const [one, two] = ['ab'.repeat(16), `${'ab'.repeat(15)}cd`]
  const rounds = Array.from(
    { length: 13 },
    (_, round) => shortFingerprint(one, round) === shortFingerprint(two, round)
  )
  assert.is(rounds.filter((same) => !same).length, 1)
  assert.ok(
    Number.isInteger(shortFingerprint('ff'.repeat(16), 12)) &&
      shortFingerprint('ff'.repeat(16), 12) === 2 ** 32 - 1
  )
})

shared.run()
