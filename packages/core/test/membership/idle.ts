import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { coreDeadline, coreStep } from '../../src/core.ts'
import { IDLE_AFTER_MS } from '../../src/membership/idle.ts'
import { digestOf } from '../../src/membership/table.ts'
import type { CoreAction, CoreEvent } from '../../src/types.ts'
import { createUplink } from '../../src/uplink/uplink.ts'
import { meet, newCore, receive } from '../support/core.ts'
import { peer } from '../support/data.ts'

const OTHERS = [1, 2, 3]
const ID = '0'.repeat(64)

/** A core that has had no work for a while. Its peers answer every probe, unless they are `silent`. */
function rested({ isLocal = false } = {}) {
  const core = newCore(0, { uplink: createUplink(() => isLocal) })
  const silent = new Set<number>()
  let nowMs = 0
  /** Returns the number of probes. */
  const answer = (actions: readonly CoreAction[]): number => {
    let probes = 0
    for (const action of actions) {
      if (action.type !== 'send' || action.message.type !== 'ping') continue
      probes++
      const from = OTHERS.find((n) => peer(n) === action.to) as number
      const ack = { seq: action.message.seq, digest: digestOf(core.membership.table), rumours: [] }
      if (!silent.has(from)) receive(core, from, { type: 'ack', ...ack }, nowMs)
    }
    return probes
  }
  const on = (event: CoreEvent): number => answer(coreStep(core, event, nowMs))
  const probesIn = (ms: number): number => {
    const untilMs = nowMs + ms
    let probes = 0
    while (coreDeadline(core) <= untilMs) {
      nowMs = Math.max(nowMs, coreDeadline(core))
      probes += on({ type: 'tick' })
    }
    nowMs = untilMs
    return probes
  }
  for (const n of OTHERS) {
    meet(core, n)
    on({ type: 'connected', peer: peer(n) })
  }
  probesIn(IDLE_AFTER_MS + 5_000)
  const stateOf = (n: number) => core.membership.table.known.get(peer(n))?.member.state
  return { on, probesIn, silent, stateOf }
}

const idle = suite('idle mode')

idle('a member without work probes every sixth second, unless its peers are on its machine', () => {
  assert.is(rested().probesIn(120_000), 20)
  assert.is(rested({ isLocal: true }).probesIn(120_000), 120)
})

idle('the first work probes every member, and restores the normal rate for a minute', () => {
  const read = { type: 'ref-read', request: 1, id: ID, latest: true } as const
  for (const work of [{ type: 'served' } as const, read]) {
    const { on, probesIn } = rested()
    on(work)
    assert.ok(probesIn(1_000) >= OTHERS.length)
    assert.is(probesIn(50_000), 50)
    probesIn(10_000)
    assert.is(probesIn(60_000), 10)
  }
})

idle('a periodic read of a name is no work', () => {
  const { on, probesIn } = rested()
  on({ type: 'ref-read', request: 1, id: ID, latest: false })
  assert.is(probesIn(60_000), 10)
})

idle('a closed connection is noticed at once, and a silent member within one round of probes', () => {
  const closed = rested()
  closed.silent.add(1)
  closed.on({ type: 'disconnected', peer: peer(1) })
  closed.probesIn(1_000)
  assert.is(closed.stateOf(1), 'suspect')

  const { silent, probesIn, stateOf } = rested()
  silent.add(1)
  probesIn(2 * OTHERS.length * 6_000)
  assert.not(stateOf(1) === 'alive')
})

idle('a member that is leaving, or lacks a path to another, does not idle', () => {
  for (const event of [{ type: 'leave' }, { type: 'disconnected', peer: peer(1) }] as const) {
    const { on, probesIn } = rested()
    on(event)
    probesIn(2 * IDLE_AFTER_MS)
    assert.is(probesIn(60_000), 60)
  }
})

idle.run()
