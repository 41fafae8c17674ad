/** The agreed time, with peers that are wrong, silent or older. */
import { EMPTY_FILE, NO_ETAG } from '@cairn/blocks'
import { CairnError, EARLIEST_TIME_MS, encode, varint } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { within } from '../../src/base/within.ts'
import { withCorrectedDates } from '../../src/buckets/locked-writes.ts'
import { createPeerClocks, type PeerClocksDeps } from '../../src/health/peer-clocks.ts'
import { codeOf } from '../support/peers.ts'

const clocks = suite('peer clocks')
const HOUR_MS = 3_600_000

/** Hours count from the earliest plausible time. */
const msOf = (hours: number): number => EARLIEST_TIME_MS + hours * HOUR_MS
const hoursOf = (ms: number): number => Math.round((ms - EARLIEST_TIME_MS) / HOUR_MS)

/** A peer is its clock in hours, or how it fails. */
type Peer = number | 'older' | 'unreachable' | Promise<undefined>

function clocksOf(own: number, peers: readonly Peer[], forgotten: string[] = []) {
  const stateOf = (i: number) => (forgotten.includes(`${i}`) ? 'dead' : 'alive')
  const known = new Map(peers.map((_, i) => [`${i}`, { member: { id: `${i}`, state: stateOf(i) } }]))
  const ask = async (id: string) => {
    const peer = peers[Number(id)]
    if (peer === 'unreachable') throw new CairnError('UNREACHABLE', 'cut')
    return typeof peer === 'number' ? encode(varint, msOf(peer)) : peer === 'older' ? undefined : peer
  }
  const shell = {
    id: 'self',
    core: { membership: { table: { known } }, refs: { roster: { removed: new Set(forgotten) } } },
    transport: { ask }
  }
  return createPeerClocks(shell as unknown as PeerClocksDeps, () => msOf(own))
}

function agreedHours(own: number, peers: readonly Peer[], forgotten: string[] = []): Promise<number[]> {
  return clocksOf(own, peers, forgotten)
    .agreedTime()
    .then(({ earliestMs, latestMs }) => [earliestMs, latestMs].map(hoursOf))
}

clocks("this node's wrong clock is outvoted, and alone it proves nothing", async () => {
  assert.equal(await agreedHours(99, [5, 5]), [5, 5])
  assert.equal(await agreedHours(99, ['unreachable', 5]), [5, 99])
  assert.equal(await agreedHours(99, []), [99, 99])
  assert.equal(await agreedHours(99, ['unreachable'], ['0']), [99, 99], 'a forgotten node does not count')
  assert.is(await codeOf(agreedHours(99, ['unreachable', 'older'])), 'CLOCK_UNCONFIRMED')
})

clocks('clocks that have all lost their time agree on nothing', async () => {
  for (const peers of [[], [-99, -99], [-99, 5]])
    assert.is(await codeOf(agreedHours(-99, peers)), 'CLOCK_UNCONFIRMED')
})

clocks('a peer that never answers is not waited for once another has', async () => {
  const silent = Promise.withResolvers<undefined>()
  try {
    const agreed = agreedHours(5, [silent.promise, 5])
    assert.equal(await within(4_000, agreed), [5, 5])
  } finally {
    silent.resolve(undefined)
  }
})

clocks(
  'a node that a majority shows to be slow dates its objects by their time, and no other does',
  async () => {
    const dateOf = async (own: number, peers: readonly Peer[]): Promise<number> => {
      let dateMs = Number.NaN
      const write = withCorrectedDates(async (_, [change]) => {
        dateMs = change?.object?.modifiedMs ?? dateMs
        return {}
      }, clocksOf(own, peers).timeIfSlow)
      await write('b', [
        { key: 'a', object: { cid: EMPTY_FILE, size: 0, etag: NO_ETAG, modifiedMs: msOf(own) } }
      ])
      return hoursOf(dateMs)
    }
    assert.is(await dateOf(5, [99, 99]), 99)
    for (const peers of [[5, 99], [99], ['unreachable', 'older'], []] satisfies Peer[][])
      assert.is(await dateOf(5, peers), 5, `${peers}`)
  }
)

clocks.run()
