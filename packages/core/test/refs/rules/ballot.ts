import type { PeerId, RefRecord } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Ballot, decideVote, newBallot } from '../../../src/refs/rules/ballot.ts'
import { guardRefUpdate } from '../../../src/refs/rules/bucket-guard.ts'
import { emptyEntry, type KnownRef, mergeEntry } from '../../../src/refs/rules/entry.ts'
import { ids, record, voted } from '../../support/refs.ts'

const ballots = suite('ballots')
const first = record([])
const second = record([first])
const rival = record([first], { root: Uint8Array.of(9) })

function judged(
  one: RefRecord,
  chain: KnownRef[],
  ballot: Partial<Ballot> = {},
  known: KnownRef[] = []
): string {
  const entry = emptyEntry(first.id)
  mergeEntry(entry, known)
  const reported = decideVote({ ...newBallot(), ...ballot }, entry, { record: one, chain }, 'a' as PeerId)
  return reported.type === 'refuse' ? reported.why : reported.type
}

function votedFor({ epoch, sequence, hash }: RefRecord): Partial<Ballot> {
  return { vote: { epoch, sequence, hash } }
}

ballots('a first record and the successor of a committed one get the vote', () => {
  assert.is(judged(first, []), 'vote')
  assert.is(judged(second, [voted(first, 'b', 'c')]), 'vote')
  assert.is(judged(second, [], {}, [voted(first, 'b', 'c')]), 'vote', 'known here already')
})

ballots('one vote per sequence: repeated for the same record, refused for a rival', () => {
  const chain = [voted(first, 'a', 'b')]
  assert.is(judged(second, chain, votedFor(second)), 'again')
  assert.is(judged(rival, chain, votedFor(second)), 'rival')
  assert.is(judged(second, chain, votedFor(record([second]))), 'stale')
})

ballots('a successor of an uncommitted record is refused', () => {
  assert.is(judged(second, [voted(first, 'b')]), 'bad-ancestry')
  assert.is(judged(second, []), 'bad-ancestry')
  const skipping = record([first], { sequence: 5 })
  assert.is(judged(skipping, [voted(first, 'b', 'c')]), 'bad-ancestry')
})

ballots('a record must have the voters that its predecessor named', () => {
  const chosen = record([first], { voters: [ids('a', 'x', 'y')] })
  assert.is(judged(chosen, [voted(first, 'b', 'c')]), 'bad-ancestry')
  const elsewhere = record([record([], { electorate: ids('x', 'y', 'z') })])
  assert.is(judged(elsewhere, []), 'not-a-voter')
  const packed = record([], { voters: [ids('a')], electorate: ids('a', 'b', 'c') })
  assert.is(judged(packed, []), 'bad-ancestry')
})

ballots('a node that does not know object lock cannot move a locked bucket', () => {
  const locked = record([], { metadata: [{ key: 'bucket.rules', value: 'lock' }] })
  const checked = (before: RefRecord, root: Uint8Array) => {
    const { metadata } = guardRefUpdate(before, record([before], { root, metadata: before.metadata }), true)
    return record([before], { root, metadata })
  }
  const committed = checked(locked, Uint8Array.of(8))
  const vote = (one: RefRecord) => judged(one, [], {}, [voted(committed, 'b', 'c')])
  const copied = (root: Uint8Array | undefined) => record([committed], { root, metadata: committed.metadata })
  assert.equal([copied(Uint8Array.of(9)), copied(undefined)].map(vote), ['bad-ancestry', 'bad-ancestry'])
  assert.equal([copied(committed.root), checked(committed, Uint8Array.of(9))].map(vote), ['vote', 'vote'])
})

ballots('a record that ranks below a committed one is refused', () => {
  const known = [voted(second, 'b', 'c')]
  assert.is(judged(rival, [voted(first, 'b', 'c')], {}, known), 'stale')
  assert.is(judged(first, [], {}, known), 'stale')
})

ballots('a settlement must cover the last vote', () => {
  const third = record([first], { root: Uint8Array.of(7) })
  const settling = record([second, rival])
  const chain = [voted(second, 'a'), voted(rival, 'b'), voted(first, 'a', 'b')]
  assert.is(judged(settling, chain, votedFor(second)), 'vote')
  assert.is(judged(settling, chain, votedFor(third)), 'bad-ancestry')
  assert.is(judged(settling, chain, votedFor(first)), 'vote')
  assert.is(judged(settling, chain), 'vote')
})

ballots('a settlement of two settlements covers a vote for either', () => {
  const [one, other] = [record([second, rival]), record([second, rival], { root: Uint8Array.of(3) })]
  const last = record([one, other])
  const chain = [one, other, second, rival].map((each) => voted(each)).concat(voted(first, 'a', 'b'))
  assert.is(judged(last, chain, votedFor(one)), 'vote')
  assert.is(judged(last, chain, votedFor(second)), 'vote', 'the settled are behind both')
  assert.is(judged(last, chain, votedFor(record([first], { root: Uint8Array.of(8) }))), 'bad-ancestry')
})

ballots('a settlement is refused unless it is built on the latest commit that the voter knows', () => {
  const earlier = record([second, rival])
  const known = [voted(second, 'a', 'b')]
  const chain = [earlier, second, rival].map((each) => voted(each)).concat(voted(first, 'a', 'b'))
  assert.is(judged(record([first, earlier]), chain, votedFor(second), known), 'stale')
  assert.is(judged(earlier, chain, votedFor(earlier), known), 'stale', 'not even a vote is repeated')
  assert.is(judged(record([second, earlier]), chain, votedFor(second), known), 'vote')
})

ballots('a voter abstains below its rollback floor', () => {
  const chain = [voted(first, 'b', 'c')]
  assert.is(judged(second, chain, { floor: 3 }), 'unproven')
  assert.is(judged(second, chain, { floor: 2 }), 'vote')
  const supported = [voted(second, 'b', 'c'), voted(first, 'b', 'c')]
  assert.is(judged(second, chain, { floor: 3 }, supported), 'vote', 'enough others voted for the same')
  assert.is(judged(second, chain, { floor: 3 }, [voted(second, 'b')]), 'unproven')
})

ballots('a recovery outranks any vote of an older epoch', () => {
  const recovered = record([first], { epoch: 1, since: 2, voters: [ids('a', 'b', 'c')] })
  assert.is(judged(recovered, [], votedFor(record([second]))), 'vote')
  assert.is(judged(second, [voted(first, 'b', 'c')], votedFor(recovered)), 'stale')
})

ballots.run()
