import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isWatched } from '../../src/audits/faults.ts'
import { signHold } from '../../src/audits/statements.ts'
import { seeded } from '../../src/base/random.ts'
import { coreDeadline, coreStep } from '../../src/core.ts'
import { createCore } from '../../src/create.ts'
import { signMetadata } from '../../src/membership/signed-metadata.ts'
import type { Core, CoreAction, CoreEvent } from '../../src/types.ts'
import type { Message } from '../../src/wire.ts'
import { encrypted, keyIn, member, peer } from '../support/data.ts'

const KEY = keyIn(1)
const NETWORK = '00'.repeat(16)

function coreOf(): Core {
  const { addresses, capacity, zone, name, full, http, version } = member(0)
  const metadata = { addresses, capacity, zone, name, full, http, version }
  const crypto = encrypted(peer(0))
  // Disable probing, so that no member dies before the judgement.
  const config = { probeIntervalMs: 1e6, suspicionMinMs: 2e6 }
  const core = createCore(
    { id: peer(0), life: '0a'.repeat(8), facts: metadata, incarnation: 0, config, random: seeded(1), crypto },
    0
  )
  for (const n of [1, 2]) {
    const rumours = [{ type: 'metadata', member: signMetadata(member(n), encrypted(peer(n))) } as const]
    on(core, { type: 'message', from: peer(n), message: { type: 'news', rumours } })
  }
  return core
}

const on = (core: Core, event: CoreEvent, nowMs = 0): CoreAction[] => coreStep(core, event, nowMs)
const receive = (core: Core, message: Message, nowMs = 0) =>
  on(core, { type: 'message', from: peer(1), message }, nowMs)

/** Asks the core to attest a stored block. Returns the number of attested blocks. */
function signsFor(core: Core, nowMs = 0): number {
  const check = receive(core, { type: 'ask-hold', token: 1, keys: [KEY] }, nowMs).find(
    ({ type }) => type === 'look-up'
  )
  assert.ok(check?.type === 'look-up')
  on(
    core,
    {
      type: 'lookup-result',

      token: check.token,
      found: new Map([[KEY, { claims: '', held: true }]])
    },
    nowMs
  )
  return core.auditing.holding.attested.size
}

const audits = suite('auditing')

audits('does not attest a lost or released block', () => {
  const events: CoreEvent[] = [
    { type: 'lost', key: KEY, replicas: 3 },
    { type: 'gone', keys: [KEY] }
  ]
  for (const event of events) {
    const core = coreOf()
    on(core, event)
    assert.is(signsFor(core), 0, event.type)
    on(core, { type: 'stored', keys: [KEY] })
  }
  assert.is(signsFor(coreOf()), 1)
})

audits('sends the retraction before fetching an attested block', () => {
  const core = coreOf()
  signsFor(core)
  const actions = on(core, { type: 'want', keys: [KEY], replicas: 3 })
  const kinds = actions.map((action) => (action.type === 'send' ? action.message.type : action.type))
  const [retract, fetch] = [kinds.indexOf('retract'), kinds.indexOf('fetch-blocks')]
  assert.ok(retract >= 0 && retract < fetch, kinds.join(' '))
})

audits('ignores an unsigned statement', () => {
  const core = coreOf()
  for (const type of ['witness', 'accuse'] as const) {
    assert.equal(receive(core, { type, signed: new Uint8Array(100) }), [])
  }
  assert.not.ok(isWatched(core.auditing.faults, peer(1), KEY))
})

audits('judges a request for an attested block at its deadline', () => {
  const core = coreOf()
  const { faults } = core.auditing
  receive(core, { type: 'retract', token: 1, runId: 7, upMs: 0, keys: [] })
  const hold = { network: NETWORK, holder: peer(1), auditor: peer(2), runId: 7, upMs: 1, keys: [KEY] }
  receive(core, { type: 'witness', signed: signHold(hold, encrypted(peer(1))) })
  assert.ok(isWatched(faults, peer(1), KEY))
  on(core, { type: 'requested', from: peer(1), key: KEY }, 10)
  assert.is(faults.cases.length, 1)
  let found: CoreAction | undefined
  for (
    let nowMs = 10;
    nowMs < 70_000 && found === undefined;
    nowMs = Math.max(nowMs + 1, coreDeadline(core))
  ) {
    // the member must keep sending, or it is not judged
    const reported = receive(core, { type: 'retracted', token: 1 }, nowMs)
    found = [...reported, ...on(core, { type: 'tick' }, nowMs)].find(({ type }) => type === 'fault')
  }
  assert.ok(found?.type === 'fault' && found.peer === peer(1))
})

audits.run()
