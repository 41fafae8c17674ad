import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { slotOf } from '../../src/base/block.ts'
import { actingHolders, writeOrder } from '../../src/placement/holders.ts'
import { allowSleep } from '../../src/placement/sleepers.ts'
import {
  cancelPut,
  createWrites,
  onAnswered,
  onSendEnd,
  type SendOutcome,
  startPut,
  type WriteAction,
  writesDeadline,
  writesForget,
  writesTick
} from '../../src/transfer/write.ts'
import { type Ack, FULL_PREFIX } from '../../src/transfer/write-quorum.ts'
import { isCopyUnderWay } from '../../src/transfer/write-state.ts'
import { become, CONFIG, holdersOf, keyIn, member, peer } from '../support/data.ts'

type Send = WriteAction & { type: 'send-blocks' }

/** A put of one block at N = 3, by default among six members, answered by hand. */
function script(
  count = 6,
  { ack = 'all', bytes = true, minimum = 1 }: { ack?: Ack; bytes?: boolean; minimum?: number } = {}
) {
  const holders = holdersOf(count)
  const writes = createWrites(SELF, CONFIG)
  const key = keyIn(7)
  const sent: Send[] = []
  const ends: WriteAction[] = []
  const take = (actions: readonly WriteAction[]) => {
    for (const action of actions) action.type === 'send-blocks' ? sent.push(action) : ends.push(action)
  }
  take(startPut(writes, holders, { put: 1, ack, minimum, entries: [{ key, replicas: 3, bytes }] }, 0))
  return {
    holders,
    writes,
    key,
    sent,
    ends,
    order: writeOrder(holders, slotOf(key), 3),
    answer(to: number, outcome: SendOutcome, nowMs = 1) {
      const { transfer } = sent[to] as Send
      take(onAnswered(writes, holders, { transfer, items: [{ key, outcome }] }, nowMs))
    },
    end(to: number, nowMs = 1, reason = 'closed') {
      take(onSendEnd(writes, holders, { transfer: (sent[to] as Send).transfer, reason }, nowMs))
    },
    tick: (nowMs: number) => take(writesTick(writes, holders, nowMs)),
    die(n: number, nowMs: number) {
      become(holders, n, { state: 'dead' }, nowMs)
      take(writesForget(writes, holders, peer(n), nowMs))
    },
    block: () => {
      const settled = ends.find((end) => end.type === 'put-settled')
      return settled?.type === 'put-settled' ? settled.blocks[0] : undefined
    }
  }
}

/** The coordinator, which is not one of the holders. */
const SELF = peer(99)
const writing = suite('writing')

writing('a block goes to its N holders at once, and the put settles at N receipts', () => {
  const put = script()
  assert.equal(
    put.sent.map(({ to }) => to),
    put.order.slice(0, 3)
  )
  put.answer(0, 'held')
  put.answer(1, 'held')
  assert.is(put.ends.length, 0)
  put.answer(2, 'held')
  assert.equal(
    put.ends.map(({ type }) => type),
    ['put-settled', 'put-finished']
  )
  assert.is(put.block()?.receipts.length, 3)
  assert.is(put.block()?.reason, undefined)
})

writing('a full, refusing or failing holder gets a fallback at once', () => {
  for (const outcome of ['full', 'refused', 'failed'] as const) {
    const put = script()
    put.answer(0, outcome)
    assert.is(put.sent[3]?.to, put.order[3])
  }
})

writing('a member that answers full lowers the quorum, as if gossip had reported it', () => {
  for (const ack of ['all', 'quorum'] as const) {
    for (const [outcome, needed] of [
      ['full', 1],
      ['failed', 2]
    ] as const) {
      const put = script(2, { ack })
      put.answer(0, 'held')
      put.answer(1, outcome)
      assert.is(put.block()?.needed, needed)
    }
  }
})

writing(
  'neither offline nor full members lower the quorum below the minimum, and the put ends at once',
  () => {
    for (const members of [1, 2]) {
      const put = script(members, { ack: 'quorum', minimum: 2 })
      put.answer(0, 'held')
      if (members === 2) put.answer(1, 'full')
      assert.equal([put.block()?.receipts.length, put.block()?.needed], [1, 2])
    }
  }
)

writing('a silent holder gets one fallback, and its late receipt still counts', () => {
  const put = script()
  put.answer(0, 'held')
  put.answer(1, 'held')
  assert.is(writesDeadline(put.writes), CONFIG.standInLeastMs)
  put.tick(CONFIG.standInLeastMs)
  put.tick(CONFIG.standInLeastMs + 1)
  assert.is(put.sent.length, 4)
  put.answer(2, 'held', CONFIG.standInLeastMs + 2)
  assert.is(put.block()?.receipts.length, 3)
  assert.is(put.ends.length, 1, 'the transfer to the fallback is still running')
  put.answer(3, 'held', CONFIG.standInLeastMs + 3)
  assert.is(put.ends.length, 2)
  assert.is(put.writes.transfers.size, 0)
})

writing('waits longer for a fallback when no holder replies or all are slow', () => {
  const alone = script()
  assert.is(writesDeadline(alone.writes), CONFIG.standInAfterMs)
  const slow = script()
  slow.answer(0, 'held', 900)
  slow.answer(1, 'held', 1_000)
  assert.ok(writesDeadline(slow.writes) > 1_000, 'an equally slow third holder is awaited')
})

writing('the fallback timeout follows the median response time', () => {
  const silentAfterMs = (usual: readonly number[]) => {
    const put = script()
    const entries = [{ key: put.key, replicas: 3, bytes: true }]
    const items = [{ key: put.key, outcome: 'held' as const }]
    cancelPut(put.writes, 1, 0)
    let sentMs = 10_000
    for (let id = 2; id < 9; id++, sentMs += 10_000) {
      const sends = startPut(put.writes, put.holders, { put: id, ack: 'all', entries }, sentMs) as Send[]
      sends.forEach(({ transfer }, i) => {
        const atMs = sentMs + (usual[i] as number)
        onAnswered(put.writes, put.holders, { transfer, items }, atMs)
      })
    }
    startPut(put.writes, put.holders, { put: 9, ack: 'all', entries }, sentMs)
    return writesDeadline(put.writes) - sentMs
  }
  assert.is(silentAfterMs([2_000, 2_500, 3_000]), 5_000)
  assert.is(silentAfterMs([20, 30, 3_000]), CONFIG.standInAfterMs)
  assert.is(silentAfterMs([9_000, 9_000, 9_000]), 10_000, 'the timeout is capped')
})

writing('the last awaited holder gets the short timeout', () => {
  const put = script()
  for (const holder of [0, 1, 2]) put.answer(holder, 'held')
  const entries = [{ key: put.key, replicas: 3, bytes: true }]
  const sent = startPut(put.writes, put.holders, { put: 2, ack: 'all', entries }, 500) as Send[]
  const items = [{ key: put.key, outcome: 'held' as const }]
  onAnswered(put.writes, put.holders, { transfer: (sent[0] as Send).transfer, items }, 500)
  assert.is(
    writesDeadline(put.writes),
    500 + CONFIG.standInAfterMs,
    'with two silent holders, the fault may be local'
  )
  onAnswered(put.writes, put.holders, { transfer: (sent[1] as Send).transfer, items }, 500)
  assert.is(writesDeadline(put.writes), 500 + CONFIG.standInLeastMs)
})

writing('a silent member is asked last until it replies or the bypass expires', () => {
  const put = script()
  put.answer(0, 'held')
  put.answer(1, 'held')
  put.tick(CONFIG.standInLeastMs)
  const [a, b, silent, other] = put.order
  assert.is(put.sent[2]?.to, silent)
  const again = (nowMs: number, replicas = 3) => {
    const entries = [{ key: put.key, replicas, bytes: true }]
    const actions = startPut(put.writes, put.holders, { put: 2, ack: 'all', entries }, nowMs)
    cancelPut(put.writes, 2, 0)
    return actions.flatMap((action) => (action.type === 'send-blocks' ? [action.to] : []))
  }
  assert.equal(again(700), [a, b, other])
  assert.is(again(700, 6).length, 6, 'it is asked if all members are needed')
  assert.equal(again(CONFIG.standInLeastMs + 5_000), [a, b, silent])
  put.answer(2, 'held', 800)
  assert.equal(again(900), [a, b, silent])
})

writing('a cancelled put ends at once and ignores later events', () => {
  const put = script()
  put.answer(0, 'held')
  assert.equal(cancelPut(put.writes, 1, 0), [
    { type: 'put-finished', put: 1, late: put.sent.slice(1).map(({ transfer }) => transfer) }
  ])
  put.answer(1, 'held')
  put.end(2)
  put.tick(CONFIG.putTimeoutMs)
  assert.equal([put.sent.length, put.ends.length], [3, 0])
  assert.equal([put.writes.puts.size, put.writes.transfers.size], [0, 0])
  assert.equal(cancelPut(put.writes, 1, 0), [])
})

writing('on a slow line, repair leaves the blocks of an interrupted put to its repeat for a while', () => {
  const { writes, key, tick } = script()
  writes.lines.uplink.reporting.add(peer(1))
  writes.lines.uplink.limitBytesPerSecond = 1e6
  cancelPut(writes, 1, 0)
  tick(29_000)
  assert.ok(isCopyUnderWay(writes, peer(1), key))
  tick(30_000)
  assert.not.ok(isCopyUnderWay(writes, peer(1), key))
})

writing('a dead member gets a fallback at once', () => {
  const put = script()
  put.die(Number(put.order[1]?.slice(5)), 10)
  assert.is(put.sent.length, 4)
})

writing('ignores duplicate replies, and replies for another transfer or block', () => {
  const put = script()
  put.answer(0, 'held')
  put.answer(0, 'held')
  put.answer(1, 'held')
  const items = [{ key: keyIn(9), outcome: 'held' as const }]
  assert.equal(onAnswered(put.writes, put.holders, { transfer: put.sent[2]?.transfer ?? 0, items }, 2), [])
  assert.equal(onAnswered(put.writes, put.holders, { transfer: 99, items }, 2), [])
  assert.is(put.ends.length, 0)
})

writing('ack quorum and one settle early, and the other transfers continue', () => {
  for (const [ack, needed] of [
    ['quorum', 2],
    ['one', 1]
  ] as const) {
    const put = script(6, { ack })
    for (let i = 0; i < needed; i++) put.answer(i, 'held')
    assert.is(put.block()?.receipts.length, needed)
    assert.is(put.block()?.needed, needed)
    assert.is(put.ends.length, 1)
    for (let i = needed; i < 3; i++) put.answer(i, 'held')
    assert.is(put.ends.length, 2)
  }
})

writing('with fewer than N members, all of them suffice and the shortfall is reported', () => {
  const put = script(2)
  assert.is(put.sent.length, 2)
  put.answer(0, 'held')
  put.answer(1, 'held')
  assert.equal([put.block()?.needed, put.block()?.wanted], [2, 3])
  assert.is(put.block()?.reason, 'waiting for a member')
})

writing('names a repeatedly failing member once', () => {
  const put = script(1)
  const [only = peer(0)] = put.order
  let finished = 0
  for (let nowMs = 1; put.block() === undefined; nowMs += 1_000) {
    while (finished < put.sent.length) put.end(finished++, nowMs, `${only} did not answer`)
    put.tick(nowMs)
  }
  assert.ok(put.sent.length > 1)
  assert.is(put.block()?.reason, `${only} did not answer`)
})

writing('fails at once with a reason when the only member is full', () => {
  const holders = holdersOf(1)
  become(holders, 0, { full: true })
  const writes = createWrites(SELF, CONFIG)
  const entries = [{ key: keyIn(1), replicas: 3 }]
  const [settled, over] = startPut(writes, holders, { put: 1, ack: 'one', entries }, 0)
  assert.is(settled?.type === 'put-settled' && settled.blocks[0]?.receipts.length, 0)
  assert.is(settled?.type === 'put-settled' && settled.blocks[0]?.needed, 1)
  assert.ok(settled?.type === 'put-settled' && settled.blocks[0]?.reason?.startsWith(FULL_PREFIX))
  assert.is(over?.type, 'put-finished')
})

/** A put of a tombstone at N = 3 among four members, some of which are full. */
function ending(full: readonly number[]) {
  const holders = holdersOf(4)
  for (const n of full) become(holders, n, { full: true })
  const writes = createWrites(SELF, CONFIG)
  const key = keyIn(7)
  const entries = [{ key, replicas: 3 }]
  const sent = startPut(writes, holders, { put: 1, ack: 'quorum', ends: true, entries }, 0) as Send[]
  const answer = ({ transfer }: Send, outcome: SendOutcome) =>
    onAnswered(writes, holders, { transfer, items: [{ key, outcome }] }, 1)
  return { holders, writes, sent, answer, acting: actingHolders(holders, slotOf(key), 3) }
}

writing('a tombstone goes to all holders, even full ones', () => {
  for (const full of [[0, 1, 2, 3], [2], []]) {
    const { sent, answer, acting } = ending(full)
    assert.equal(
      sent.map(({ to }) => to),
      acting.slice(0, 3)
    )
    assert.equal(answer(sent[0] as Send, 'held'), [])
    const [settled] = answer(sent[1] as Send, 'held')
    assert.is(settled?.type === 'put-settled' && settled.blocks[0]?.receipts.length, 2)
  }
})

writing('a holder that lacks the block does not end a tombstone write', () => {
  const { sent, answer, acting } = ending([0, 1, 2, 3].slice(0, 1))
  const requested = answer(sent[0] as Send, 'absent') as Send[]
  assert.equal(
    requested.map(({ to }) => to),
    acting.slice(3),
    'the next holder is asked instead'
  )
  const rest = [...sent.slice(1), ...requested].flatMap((one) => answer(one, 'absent'))
  const settled = rest.find(({ type }) => type === 'put-settled')
  assert.ok(settled?.type === 'put-settled' && settled.blocks[0]?.absent, 'no holder has the block')
})

writing('a tombstone write does not report absence if a holder was unreachable', () => {
  const { writes, holders, sent, answer } = ending([])
  for (const one of sent.slice(0, 2)) answer(one, 'absent')
  let actions: WriteAction[] = []
  for (let nowMs = 2; !actions.some(({ type }) => type === 'put-settled'); nowMs = writesDeadline(writes)) {
    actions = writesTick(writes, holders, nowMs)
    for (const transfer of [...writes.transfers.keys()]) {
      actions.push(...onSendEnd(writes, holders, { transfer, reason: 'closed' }, nowMs))
    }
  }
  const settled = actions.find(({ type }) => type === 'put-settled')
  assert.is(settled?.type === 'put-settled' && settled.blocks[0]?.absent, false)
})

writing('an empty put ends at once', () => {
  const actions = startPut(createWrites(SELF, CONFIG), holdersOf(3), { put: 1, ack: 'all', entries: [] }, 0)
  assert.equal(
    actions.map(({ type }) => type),
    ['put-settled', 'put-finished']
  )
})

writing(
  'among sleepers, a claim passes a holder that lacks the block, and needs no bytes if others have it',
  () => {
    const claimWith = (ack: Ack, ...outcomes: SendOutcome[]) => {
      const claim = script(4, { ack, bytes: false })
      allowSleep(claim.holders, [member(0)])
      for (const [to, outcome] of outcomes.entries()) claim.answer(to, outcome)
      const { absent, receipts } = claim.block() ?? {}
      return { absent, receipts: receipts?.length, asked: claim.sent.length }
    }
    assert.equal(claimWith('all', 'absent', 'held', 'held', 'held'), { absent: false, receipts: 3, asked: 4 })
    assert.equal(claimWith('quorum', 'absent', 'held', 'held'), { absent: false, receipts: 2, asked: 4 })
    assert.equal(claimWith('all', 'absent', 'held', 'held', 'absent'), {
      absent: true,
      receipts: 2,
      asked: 4
    })
    assert.equal(claimWith('all', 'absent', 'absent'), { absent: true, receipts: 0, asked: 3 }, 'a new block')
  }
)

writing('an absent block is reported for a claim-only put, and is a failure if bytes were sent', () => {
  const claim = script(6, { bytes: false })
  claim.answer(0, 'held')
  claim.answer(1, 'absent')
  assert.is(claim.block()?.absent, true, 'the third holder is not awaited')
  claim.answer(2, 'held')
  assert.is(claim.sent.length, 3, 'no fallback is used')
  assert.is(claim.ends.length, 2)
  const bytes = script()
  bytes.answer(1, 'absent')
  assert.is(bytes.sent.length, 4)
})

writing('retries a broken transfer with backoff when no fallback exists', () => {
  const put = script(3)
  put.answer(0, 'held')
  put.answer(1, 'held')
  put.end(2, 0)
  assert.is(put.ends.length, 0)
  for (const [i, atMs] of [1_000, 3_000, 7_000, 15_000].entries()) {
    assert.is(writesDeadline(put.writes), atMs)
    put.tick(atMs)
    assert.is(put.sent[3 + i]?.to, put.order[2])
    put.end(3 + i, atMs)
  }
  assert.is(put.block()?.receipts.length, 2)
  assert.is(put.ends.length, 2)
})

writing('the remaining receipts suffice once the unreachable holder is declared dead', () => {
  const put = script(3)
  put.answer(0, 'held')
  put.answer(1, 'held')
  put.end(2, 0)
  become(put.holders, Number(put.order[2]?.slice(5)), { state: 'dead' }, 500)
  put.tick(501)
  assert.equal([put.block()?.receipts.length, put.block()?.needed], [2, 2])
})

writing('a waiting put uses a member that joins', () => {
  const put = script(2)
  put.answer(0, 'held')
  become(put.holders, 5, {})
  put.tick(10)
  assert.is(put.sent[2]?.to, peer(5))
})

writing('duplicate keys are sent once, with the larger N', () => {
  const entries = [3, 2].map((replicas) => ({ key: keyIn(1), replicas }))
  const actions = startPut(createWrites(SELF, CONFIG), holdersOf(6), { put: 1, ack: 'all', entries }, 0)
  assert.is(actions.length, 3)
})

/**
 * A counterexample from this test: once one silent member has a fallback, the other is last and silent too.
 */
const ONE_IS_LEFT = {
  members: 3,
  replicas: 2,
  blocks: 1,
  bytes: true,
  ack: 'all' as const,
  events: [
    { what: 'wait' as const, which: 0, ms: 1 },
    { what: 'absent' as const, which: 0, ms: 0 },
    { what: 'wait' as const, which: 0, ms: 400 }
  ]
}

writing('every put settles and ends exactly once, for any sequence of events', () => {
  const event = fc.record({
    what: fc.constantFrom('held', 'absent', 'full', 'failed', 'end', 'die', 'live', 'wait', 'leave'),
    which: fc.nat(20),
    ms: fc.nat(4_000)
  })
  const setting = fc.record({
    members: fc.integer({ min: 0, max: 6 }),
    replicas: fc.integer({ min: 1, max: 4 }),
    blocks: fc.integer({ min: 1, max: 4 }),
    bytes: fc.boolean(),
    ack: fc.constantFrom('all', 'quorum', 'one') as fc.Arbitrary<'all' | 'quorum' | 'one'>,
    events: fc.array(event, { maxLength: 40 })
  })
  fc.assert(
    fc.property(setting, ({ members, replicas, blocks, bytes, ack, events }) => {
      const holders = holdersOf(members)
      const writes = createWrites(SELF, CONFIG)
      const seen: WriteAction[] = []
      let nowMs = 0
      const take = (actions: readonly WriteAction[]) => {
        for (const action of actions) {
          assert.not.ok(seen.at(-1)?.type === 'put-finished', 'nothing follows the end')
          seen.push(action)
        }
      }
      const entries = Array.from({ length: blocks }, (_, i) => ({ key: keyIn(i * 999), replicas, bytes }))
      take(startPut(writes, holders, { put: 1, ack, entries }, nowMs))
      for (const { what, which, ms } of events) {
        const open = [...writes.transfers.entries()]
        const [transfer, under] = open[which % Math.max(1, open.length)] ?? [99, undefined]
        const n = which % 7
        if (what === 'wait') nowMs += ms
        else if (what === 'die') {
          become(holders, n, { state: 'dead' }, nowMs)
          take(writesForget(writes, holders, peer(n), nowMs))
        } else if (what === 'live') become(holders, n, {}, nowMs)
        else if (what === 'leave') become(holders, n, { state: 'leaving' }, nowMs)
        else if (what === 'end') take(onSendEnd(writes, holders, { transfer, reason: 'x' }, nowMs))
        else {
          const keys = [...(under?.keys ?? [])].slice(0, 1 + (which % 3))
          const items = keys.map((key) => ({ key, outcome: what as SendOutcome }))
          take(onAnswered(writes, holders, { transfer, items }, nowMs))
        }
        take(writesTick(writes, holders, nowMs))
        assert.ok(writesDeadline(writes) > nowMs, 'no tick is due at once again')
      }
      take(writesTick(writes, holders, nowMs + CONFIG.putTimeoutMs))
      for (const type of ['put-settled', 'put-finished']) {
        assert.is(seen.filter((action) => action.type === type).length, 1, type)
      }
      assert.equal([writes.puts.size, writes.transfers.size], [0, 0])
      assert.is(writesDeadline(writes), Number.POSITIVE_INFINITY)
      const settled = seen.find((action) => action.type === 'put-settled')
      for (const block of settled?.type === 'put-settled' ? settled.blocks : []) {
        assert.is(new Set(block.receipts).size, block.receipts.length, 'one receipt per member')
      }
    }),
    { numRuns: 500, examples: [[ONE_IS_LEFT]] }
  )
})

writing.run()
