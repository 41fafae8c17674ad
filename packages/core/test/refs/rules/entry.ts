import { type RefRecord, seeded, shuffle } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hasValidAncestry, newBallot } from '../../../src/refs/rules/ballot.ts'
import {
  ENTRY_BYTES_MAX,
  emptyEntry,
  entryDigest,
  type KnownRef,
  mergeEntry,
  RIVALS_MAX,
  readEntry,
  writeEntry
} from '../../../src/refs/rules/entry.ts'
import { sha256 } from '../../support/data.ts'
import { cryptoOf, ids, NETWORK, record, voted } from '../../support/refs.ts'

const entries = suite('ref entry')
const first = record([])
const second = record([first])
const rival = record([first], { root: Uint8Array.of(9) })

function entryOf(...known: KnownRef[]) {
  const entry = emptyEntry(first.id)
  mergeEntry(entry, known)
  return entry
}

entries('the highest acknowledged record is the best, and lower ones are forgotten', () => {
  const entry = entryOf(voted(first, 'a', 'b'), voted(second, 'b', 'c'))
  assert.is(entry.best?.record.hash, second.hash)
  assert.is(entry.rivals.length + entry.forks.length, 0)
})

entries('proposals stay rivals until one has a majority', () => {
  const split = entryOf(voted(first, 'a', 'b'), voted(second, 'a'), voted(rival, 'b'))
  assert.is(split.best?.record.hash, first.hash)
  assert.is(split.rivals.length, 2)
  assert.ok(mergeEntry(split, [voted(rival, 'c')]))
  assert.is(split.best?.record.hash, rival.hash)
  assert.is(split.rivals.length, 0)
})

entries('receipts from any source accumulate, and merging is idempotent', () => {
  const entry = entryOf(voted(first, 'a'))
  assert.is(entry.best, undefined)
  assert.ok(mergeEntry(entry, [voted(first, 'b')]))
  assert.is(entry.best?.record.hash, first.hash)
  assert.not(mergeEntry(entry, [voted(first, 'a', 'b')]))
  assert.not(mergeEntry(entry, [voted(record([], { name: 'other' }), 'a', 'b')]))
})

entries('receipts of non-voters do not displace those of voters', () => {
  const entry = emptyEntry(first.id)
  const strangers = Array.from({ length: 64 }, (_, n) => `stranger-${n}`)
  const receive = (...voters: string[]) => {
    const reported = writeEntry(entryOf(voted(first, ...voters)))
    mergeEntry(entry, readEntry(reported, NETWORK, cryptoOf('a')))
  }
  receive(...strangers)
  receive('a', 'b')
  const again = emptyEntry(first.id)
  mergeEntry(again, readEntry(writeEntry(entry), NETWORK, cryptoOf('a')))
  assert.equal([...(again.best?.receipts.keys() ?? [])], ids('a', 'b'))
})

entries('merging is commutative', () => {
  const settled = record([second, rival])
  const known = [
    voted(first, 'a', 'b'),
    voted(second, 'a'),
    voted(rival, 'b'),
    voted(rival, 'c'),
    voted(settled, 'a')
  ]
  const random = seeded(3)
  const digests = Array.from({ length: 20 }, () => {
    const entry = emptyEntry(first.id)
    for (const one of shuffle(random, [...known])) mergeEntry(entry, [one])
    for (const one of shuffle(random, [...known])) mergeEntry(entry, [one])
    return entryDigest(entry, sha256)
  })
  assert.is(new Set(digests).size, 1)
})

/** A chain of uncommitted records, each settling the previous one. */
function line(count: number) {
  const all = [record([first]), record([first], { root: Uint8Array.of(9) })]
  while (all.length < count) all.push(record([first, all.at(-1) ?? first]))
  return all as [RefRecord, RefRecord, RefRecord, ...RefRecord[]]
}

entries('of too many rivals, those with the most latest votes stay, then the highest', () => {
  const all = line(RIVALS_MAX + 3)
  const [low, , third, ...later] = all
  const entry = entryOf(voted(first, 'a', 'b', 'c'), voted(low, 'a'), voted(third, 'a'))
  for (const one of later) mergeEntry(entry, [voted(one)])
  const kept = entry.rivals.map(({ record: { hash } }) => hash)
  assert.is(kept.length, RIVALS_MAX)
  assert.ok(kept.includes(third.hash), 'a voted for it last')
  assert.not(kept.includes(low.hash), 'what it voted for before')
  assert.ok(kept.includes(all.at(-1)?.hash ?? ''), 'the latest')
})

entries('a name whose creation has split twice keeps every predecessor of the next settlement', () => {
  const three = (follows: RefRecord[]) => [1, 2, 3].map((n) => record(follows, { root: Uint8Array.of(n) }))
  const rivals = [...three([]), ...three(three([]))]
  const settlement = record(rivals)
  const entry = entryOf(...[...rivals, settlement].map((one) => voted(one)))
  assert.ok(hasValidAncestry(newBallot(), entry, { record: settlement, chain: [] }))
})

entries('the rival that this node voted for is never evicted', () => {
  const [mine, ...others] = line(RIVALS_MAX + 4)
  const entry = entryOf(voted(first, 'a', 'b', 'c'))
  const known = [voted(mine), ...others.map((one, i) => voted(one, `p${i}`))]
  mergeEntry(entry, known, mine.hash)
  assert.is(entry.rivals.length, RIVALS_MAX)
  assert.ok(entry.rivals.some(({ record: { hash } }) => hash === mine.hash))
  mergeEntry(entry, known)
  assert.not(
    entry.rivals.some(({ record: { hash } }) => hash === mine.hash),
    'of others it does not'
  )
})

entries('a second commit at one rank, and a commit that a recovery missed, are forks', () => {
  const twice = entryOf(voted(second, 'a', 'b'), voted(rival, 'b', 'c'))
  assert.is(twice.forks.length, 1)
  const electorate = ids('x', 'y', 'z')
  const recovered = record([first], { epoch: 1, since: 2, electorate, voters: [electorate] })
  const third = record([second])
  const left = entryOf(voted(recovered, 'x', 'y'), voted(third, 'a', 'b'), voted(first, 'a', 'b'))
  assert.is(left.best?.record.hash, recovered.hash)
  assert.equal(
    left.forks.map((one) => one.record.hash),
    [third.hash]
  )
})

entries('an older record is a fork if the history has another root at its sequence', () => {
  const third = record([second], {
    history: [second, first].map(({ sequence, root }) => ({ sequence, root }))
  })
  const forks = (...known: KnownRef[]) => entryOf(voted(third, 'a', 'b'), ...known).forks
  const alone = record([], { root: Uint8Array.of(9), electorate: ids('z'), voters: [ids('z')] })
  assert.equal(
    forks(voted(alone, 'z'), voted(first, 'a', 'b'), voted(second, 'a', 'b')).map((one) => one.record.hash),
    [alone.hash]
  )
  const later = record([third], { history: third.history.slice(0, 1) })
  assert.equal(entryOf(voted(later, 'a', 'b'), voted(alone, 'z')).forks, [], 'of that time it tells nothing')
})

entries('a record superseded by nested settlements is no fork once its votes are known', () => {
  const [mine, other] = [second, rival]
  const one = record([mine, other], { root: Uint8Array.of(5) })
  const two = record([mine, other], { root: Uint8Array.of(6) })
  const head = record([first], { root: Uint8Array.of(7) })
  const history = [one, two, head, first].map(({ sequence, root }) => ({ sequence, root }))
  const best = record([one, two, head], { history })
  assert.equal(entryOf(voted(best, 'a', 'b'), voted(mine, 'a', 'b')).forks, [])
})

entries('an entry round-trips through its encoding, and fits one message', () => {
  const entry = entryOf(voted(first, 'a', 'b'), voted(second, 'a'), voted(rival, 'b'))
  const bytes = writeEntry(entry)
  assert.is(bytes.records.length, 3)
  const again = entryOf(...readEntry(bytes, NETWORK, cryptoOf('anybody')))
  assert.is(entryDigest(again, sha256), entryDigest(entry, sha256))
  const none = { ...cryptoOf('anybody'), verify: () => false }
  assert.is(readEntry(bytes, NETWORK, none, entry).length, 3, 'known bytes are not verified again')
  const value = 'v'.repeat(512)
  const metadata = Array.from({ length: 16 }, (_, i) => ({ key: `${i}`, value }))
  const large = Array.from({ length: 6 }, (_, i) =>
    voted(record([first], { metadata, root: Uint8Array.of(i) }), 'a')
  )
  const size = writeEntry(entryOf(...large)).records.reduce((sum, one) => sum + one.record.length, 0)
  assert.ok(size > 40_000 && size <= ENTRY_BYTES_MAX)
})

entries.run()
