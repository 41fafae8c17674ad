import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { nextPeer, nextRoundAt, roundWaitMs } from '../../src/anti-entropy/scheduler.ts'
import { createPeer, type Peer } from '../../src/anti-entropy/state.ts'
import { CONFIG, peer } from '../support/data.ts'

const STATE = { config: CONFIG, version: 5, isIdle: () => false }

/** The current time. `waited` builds peers whose last round was the given times before it. */
const NOW_MS = 100_000
const waited = (...ms: number[]): Peer[] =>
  ms.map((each, n) => ({ ...createPeer(peer(n)), comparedMs: NOW_MS - each, offerDueMs: Infinity }))
const differs = (one: Peer | undefined) => one?.differing.set(1, undefined)
const next = (peers: readonly Peer[]) => nextPeer(STATE, peers, NOW_MS)?.id

const rounds = suite('anti-entropy scheduler')

rounds('prioritises a last replica, then the longest wait, weighted for differing peers', () => {
  const all = waited(5_000, 8_000, 2_500, 300)
  assert.is(next(all), peer(1))
  differs(all[2])
  assert.is(next(all), peer(2))
  differs(all[3])
  assert.is(next(all), peer(2), 'a differing peer does not starve the others')
  Object.assign(all[3] as Peer, { isLastHope: true })
  assert.is(next(all), peer(3))
})

rounds('respects the minimum interval even for a last replica', () => {
  const [one] = waited(100) as [Peer]
  differs(one)
  one.isLastHope = true
  assert.is(next([one]), undefined)
})

rounds('an idle member waits longer only for a peer with which nothing is open', () => {
  const dueAfter = (ms: number, open: Partial<Peer> = {}) => {
    const settled = { ...(waited(ms)[0] as Peer), agreedVersion: 5, offerDueMs: 0 }
    return nextPeer({ ...STATE, isIdle: () => true }, [{ ...settled, ...open }], NOW_MS) !== undefined
  }
  assert.equal([dueAfter(59_000), dueAfter(60_000)], [false, true])
  const differing = new Map([[1, undefined]])
  for (const open of [{ agreedVersion: 4 }, { differing }, { unheeded: 1 }, { offered: new Set([1]) }])
    assert.ok(dueAfter(5_000, open), Object.keys(open).join())
})

rounds('the wait for a round grows with the number of peers', () => {
  assert.is(roundWaitMs(CONFIG, 4), CONFIG.compareChangedMs)
  assert.is(roundWaitMs(CONFIG, 400), 25_000)
})

rounds('pauses in proportion to the places read', () => {
  const state = { nextRoundMs: 250, lastRoundMs: 0 }
  assert.is(nextRoundAt({ ...state, partitionsRead: 1_000 }), 250)
  const rest = nextRoundAt({ ...state, partitionsRead: 100_000 })
  assert.ok(rest > 5_000 && rest < 30_000, `${rest} ms`)
})

rounds.run()
