import type { PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { BOOTS_MAX, newBallot } from '../../../src/refs/rules/ballot.ts'
import {
  findingOf,
  newProof,
  noteBoot,
  PROOF_WAIT_MS,
  peerVotersOf,
  REST_WAIT_MS,
  type Told
} from '../../../src/refs/rules/rollback-detection.ts'
import { ids } from '../../support/refs.ts'

const catchUp = suite('rollback detection')
const self = 'a' as PeerId

function finding(
  boot: number,
  told: Record<string, Told>,
  group = ids('a', 'b', 'c'),
  nowMs = PROOF_WAIT_MS
) {
  const proof = { ...newProof(0), told: new Map(Object.entries(told) as [PeerId, Told][]) }
  return findingOf(proof, { voters: [group], sequence: 10 }, { self, boot }, nowMs)
}

catchUp('a voter votes once a majority reports no later boot', () => {
  assert.is(finding(5, { b: { boot: 4, sequence: 9 }, c: { boot: 3, sequence: 9 } }).type, 'sound')
  assert.is(finding(5, { b: { boot: 4, sequence: 9 } }).type, 'sound')
  assert.is(finding(5, {}).type, 'unknown')
  assert.is(finding(5, { b: { boot: 4, sequence: 9 } }, ids('a', 'b', 'c'), 0).type, 'wait')
  assert.is(finding(1, {}, ids('a'), 0).type, 'sound', 'who votes alone has nobody to ask')
})

catchUp('the wait is longer while the answers of a majority are inconclusive', () => {
  const early = (told: Record<string, Told>, ms: number) => finding(5, told, ids('a', 'b', 'c'), ms).type
  const [one, later] = [{ b: { boot: 4, sequence: 9 } }, { b: { boot: 7, sequence: 9 } }]
  assert.equal([early(one, REST_WAIT_MS - 1), early(one, REST_WAIT_MS)], ['wait', 'sound'])
  assert.equal([early({}, REST_WAIT_MS), early(later, REST_WAIT_MS)], ['wait', 'wait'])
  assert.is(early(later, PROOF_WAIT_MS), 'unknown')
})

catchUp('dead voters are not awaited once a majority has answered', () => {
  const isLiving = (peer: PeerId) => peer !== 'c'
  const asked = (told: Record<string, Told>) => {
    const proof = { ...newProof(0), told: new Map(Object.entries(told) as [PeerId, Told][]) }
    return findingOf(proof, { voters: [ids('a', 'b', 'c')], sequence: 10 }, { self, boot: 5, isLiving }, 0)
      .type
  }
  assert.is(asked({ b: { boot: 4, sequence: 9 } }), 'sound')
  assert.is(asked({ b: { boot: 7, sequence: 9 } }), 'wait', 'it may know how far the lost votes reach')
  assert.is(asked({}), 'wait')
})

catchUp('a rolled-back voter abstains past everything that it may have voted for', () => {
  const told = { b: { boot: 7, sequence: 10 }, c: { boot: 2, sequence: 9 } }
  assert.equal(finding(5, told), { type: 'floor', sequence: 12, boot: 8 })
  assert.equal(finding(7, told), { type: 'floor', sequence: 12, boot: 8 })
})

catchUp('any reported boot counter leaves the next question encodable', () => {
  const most = Number.MAX_SAFE_INTEGER
  const found = finding(5, { b: { boot: most, sequence: 10 }, c: { boot: 2, sequence: 9 } })
  assert.equal(found, { type: 'floor', sequence: 12, boot: most })
})

catchUp('a voter abstains if too few peers answer', () => {
  assert.is(finding(5, { b: { boot: 7, sequence: 10 } }).type, 'unknown')
  const five = ids('a', 'b', 'c', 'd', 'e')
  const two = { b: { boot: 7, sequence: 9 }, c: { boot: 1, sequence: 9 } }
  assert.is(finding(5, two, five).type, 'unknown')
  assert.is(finding(5, { ...two, d: { boot: 1, sequence: 9 } }, five).type, 'floor')
  const ahead = { b: { boot: 7, sequence: 12 }, c: { boot: 1, sequence: 9 } }
  assert.is(finding(5, ahead).type, 'unknown', 'the proposal is behind what others voted on')
})

catchUp('peer voters are those in the same groups', () => {
  assert.equal(
    peerVotersOf({ voters: [ids('a', 'b'), ids('c', 'd'), ids('b', 'a', 'e')] }, self),
    ids('b', 'e')
  )
})

catchUp('the highest boot counter is stored, the previous one returned, and the oldest evicted', () => {
  const ballot = newBallot()
  let start = 0
  const note = (peer: string, boot: number) => noteBoot(ballot, peer as PeerId, { boot, start: `${++start}` })
  assert.is(note('b', 3), 0)
  assert.is(note('b', 2), 3)
  assert.is(note('b', 4), 3)
  for (let i = 0; i < BOOTS_MAX; i++) note(`p${i}`, 1)
  assert.equal([ballot.boots.size, ballot.asked.size], [BOOTS_MAX, BOOTS_MAX])
  assert.not(ballot.boots.has('b' as PeerId))
})

catchUp('a repeated question gets the same answer; another start with the same counter does not', () => {
  const ballot = newBallot()
  const note = (boot: number, start: string) => noteBoot(ballot, 'b' as PeerId, { boot, start })
  assert.is(note(3, 'one'), 0)
  assert.is(note(3, 'one'), 0, 'its first question is no other life of it')
  assert.is(note(3, 'put back'), 3)
  assert.is(note(3, 'put back'), 3)
})

catchUp.run()
