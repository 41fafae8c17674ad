import { type RefRecord, refId, signRef } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { bestRef, onRefEvent } from '../../src/refs/refs.ts'
import { draftRef } from '../../src/refs/rules/draft.ts'
import { mergeEntry, type RefEntry } from '../../src/refs/rules/entry.ts'
import { QUORUM_TIMEOUT_MS } from '../../src/refs/rules/update.ts'
import type { Refs } from '../../src/refs/state.ts'
import { cryptoOf, NETWORK, OWNER } from '../support/refs.ts'
import {
  contextOf,
  draft,
  outcome,
  perform,
  propose,
  proposeApart,
  set,
  start,
  tick,
  type World,
  world
} from '../support/refs-world.ts'

const NAME = { owner: OWNER, name: 'photos' }
const ID = refId(NAME, cryptoOf(OWNER).sha256)

const entryAt = (at: World, n: number) => at.refs[n]?.table.stored.get(ID)?.entry as RefEntry

/**
 * Nodes 0 and 1 have committed node 0's record, which only node 0 knows. Node 2 has voted for a rival, has
 * read node 1, and has drafted a settlement of both.
 */
function collision(): { at: World; record: RefRecord; settlement: RefRecord } {
  const at = world(3)
  set(at, 0, 1)
  const [record, rival] = [draft(at, 0, 2), draft(at, 2, 3)] as [RefRecord, RefRecord]
  proposeApart(at, [[2, rival]])
  at.down = new Set([2])
  begin(at, record)
  assert.is(bestRef(at.refs[0] as Refs, ID)?.hash, record.hash)
  const entry = entryAt(at, 2)
  mergeEntry(entry, entryAt(at, 1).rivals)
  const metadata = { network: NETWORK, replicas: 3, electorate: () => [...record.electorate] }
  const drafted = draftRef(entry, { ...NAME, root: Uint8Array.of(4), settle: true }, metadata)
  assert.ok(drafted.type === 'draft')
  return { at, record, settlement: signRef(drafted.body, cryptoOf(OWNER)) }
}

function begin(at: World, record: RefRecord): void {
  at.reported.length = 0
  perform(at, 0, onRefEvent(at.refs[0] as Refs, contextOf(at), { type: 'ref-propose', request: 7, record }))
}

const confirmation = suite('confirmation of a commit')

confirmation('a unanimous commit needs no second phase', () => {
  const at = world(3)
  set(at, 0, 1)
  const record = draft(at, 0, 2) as RefRecord
  at.sent.length = 0
  at.writes.fill(0)
  begin(at, record)
  assert.is(outcome(at), 'acknowledged')
  assert.equal(at.writes, [1, 1, 1])
  assert.not(at.sent.includes('ref-push-ack'))
})

confirmation('an acknowledged record is not superseded, although its proposer and voter then crash', () => {
  const { at, record, settlement } = collision()
  tick(at, 50)
  assert.is(outcome(at), 'acknowledged')
  at.refs[1] = start(1, 2, [...(at.states[1]?.values() ?? [])])
  at.down = new Set([0])
  propose(at, 2, settlement)
  tick(at, 5_000)
  assert.is(outcome(at), 'refused')
  assert.is(bestRef(at.refs[2] as Refs, ID)?.hash, record.hash)
})

confirmation('a committed record is not acknowledged if a settlement reaches its voter first', () => {
  const { at, settlement } = collision()
  assert.is(outcome(at), undefined)
  at.down = new Set([0])
  assert.is(propose(at, 2, settlement), 'acknowledged')
  at.down = new Set()
  at.reported.length = 0
  tick(at, 50)
  assert.is(outcome(at), 'too-few')
})

confirmation('a commit that no majority can confirm has an unknown outcome', () => {
  const at = world(3)
  set(at, 0, 1)
  const record = draft(at, 0, 2) as RefRecord
  at.down = new Set([2])
  begin(at, record)
  at.down = new Set([1, 2])
  tick(at, QUORUM_TIMEOUT_MS - 1)
  assert.is(outcome(at), undefined)
  tick(at, 1)
  assert.is(outcome(at), 'too-few')
})

confirmation.run()
