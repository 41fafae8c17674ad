import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { agreedAddresses } from '../../src/health/reachability.ts'
import { createEgress, persistEgress } from '../../src/home/egress-limit.ts'
import { blocksOf, eventually, openNodes, uploadOn } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const HOUR_MS = 3_600_000

const serving = suite('serving')

serving('egress stops at the hourly and daily limits, and resumes in the next period', () => {
  const egress = createEgress({}, { hourBytes: 100, dayBytes: 250 })
  const at = (hour: number) => 500_000 * HOUR_MS + hour * HOUR_MS + 1
  egress.sent(99, at(0))
  assert.is(egress.refusal(at(0)), undefined)
  egress.sent(51, at(0)) // a block is never cut in two
  assert.match(egress.refusal(at(0)) ?? '', 'for this hour: try again in 60 min')
  assert.is(egress.refusal(at(1)), undefined)
  egress.sent(100, at(1))
  assert.match(egress.refusal(at(2)) ?? '', 'upload limit for the last 24 h')
  const again = createEgress(JSON.parse(JSON.stringify(egress.hours(at(2)))), { dayBytes: 250 })
  assert.match(again.refusal(at(23)) ?? '', 'last 24 h', 'a restart does not forget')
  assert.equal(again.usage(at(23)), { dayBytes: 250, sentInHour: 0, sentInDay: 250, sentInMonth: 250 })
  assert.is(again.refusal(at(24)), undefined)
  assert.is(again.usage(at(24)).sentInDay, 100)
  assert.is(again.usage(at(-9)).sentInDay, 0, 'hours of a clock that was ahead do not count')
})

serving('the monthly limit covers 31 days, also after a boot with a wrong clock', () => {
  const at = (day: number) => (500_000 + 24 * day) * HOUR_MS
  const egress = createEgress({}, { monthBytes: 300 })
  for (const day of [0, 10, 20]) {
    assert.is(egress.refusal(at(day)), undefined)
    egress.sent(100, at(day))
  }
  const again = createEgress(egress.hours(0), { monthBytes: 300 })
  assert.match(again.refusal(at(31) - 1) ?? '', 'upload limit for the last 31 days')
  assert.is(again.refusal(at(31)), undefined)
  assert.is(Object.keys(again.hours(at(31))).length, 2)
})

serving('the counters are saved when they grow, and not when an hour expires', async () => {
  for (const [later, savesWanted] of [
    [{ 2: 5 }, 0],
    [{ 2: 6 }, 1]
  ] as const) {
    const readings = [{ 1: 5, 2: 5 }, later]
    let saves = 0
    const save = async () => void saves++
    await persistEgress({ hours: () => readings.shift() ?? {} }, { save, failed() {} })()
    assert.is(saves, savesWanted)
  }
})

/** Two members and one copy: what one holds, the other has to ask it for. */
async function openOneCopy() {
  const nodes = await openNodes(2, { create: { open: false, replicas: 1 } })
  const blocks = blocksOf(24, 20_000)
  await uploadOn(nodes.at(0)).put(blocks)
  const heldBy = async (node: CairnNode) => {
    const sizes = await node.sizes(blocks.map(({ cid }) => cid))
    return blocks.filter((_, i) => sizes[i] !== undefined).map(({ cid }) => cid)
  }
  const [one, other] = [nodes.at(0), nodes.at(1)]
  return { nodes, one, other, cids: await heldBy(one) }
}

const codeAndReason = (work: Promise<unknown>) =>
  work.then(
    () => undefined,
    ({ code, message }) => `${code} ${message}`
  )

serving(
  'a refused block is served to no reader, local or remote, until the refusal is undone',
  scoped(async (use) => {
    const { nodes, one, other, cids } = await openOneCopy()
    use(nodes)
    const [bad, good] = cids
    assert.ok(bad && good, 'it holds some')
    if (bad === undefined || good === undefined) return
    await one.refused.add([bad])
    assert.match((await codeAndReason(one.get(bad))) ?? '', /^FORBIDDEN .*refuses to serve/)
    assert.match((await codeAndReason(other.get(bad))) ?? '', 'its owner refuses to serve it')
    assert.is((await other.get(good)).length, 20_000)
    await one.stop()
    const again = await nodes.restart(0)
    assert.equal(again.refused.list().map(String), [String(bad)], 'a restart does not forget')
    await again.refused.remove([bad])
    assert.is((await again.get(bad)).length, 20_000)
    await eventually(async () => (await codeAndReason(other.get(bad))) === undefined, 'it is served again')
  })
)

serving(
  'egress is counted and stays within the operator’s limit',
  scoped(async (use) => {
    const { nodes, one, other, cids } = await openOneCopy()
    use(nodes)
    const [first, second] = cids
    assert.ok(first && second, 'it holds some')
    if (first === undefined || second === undefined) return
    await other.get(first)
    assert.is(one.lending().sentInHour, 20_000)
    assert.is(one.lending().sentInDay, 20_000)
    await one.stop()
    const again = await nodes.restart(0, { lend: { dayBytes: 20_000 } })
    assert.is(again.lending().sentInDay, 20_000)
    await nodes.gathered()
    assert.match((await codeAndReason(other.get(second))) ?? '', 'reached its upload limit')
    assert.is((await again.get(second)).length, 20_000, 'its owner reads on')
  })
)

serving(
  'peers report a node’s observed address and whether it is reachable',
  scoped(async (use) => {
    const nodes = use(await openNodes(2))
    const { ports, seen, told, isPublic, clocks = [], openFiles } = await nodes.at(1).outlook()
    assert.equal(
      clocks.map(({ by, aheadMs, errorMs }) => [by, Math.abs(aheadMs) <= errorMs + 1_000]),
      [[nodes.at(0).id, true]],
      'both nodes read the same clock'
    )
    if (process.platform === 'linux')
      assert.ok(openFiles && openFiles.used > 3 && openFiles.used < openFiles.limit)
    assert.is(isPublic, false)
    assert.match(told[0] ?? '', `/tcp/${ports[0]}/`)
    assert.equal(seen, [
      { by: nodes.at(0).id, name: nodes.at(0).name, host: '/ip4/127.0.0.1', reached: ports }
    ])
    assert.is(nodes.at(1).peers().length, 2, 'and nothing else has changed')
  })
)

serving('the address is decided by a majority of responders, so one liar changes nothing', () => {
  const by = 'x' as never
  const good = { by, host: '/ip4/8.8.8.8', reached: [4_001] }
  const other = { by, host: '/ip4/9.9.9.9', reached: [80] }
  const unseen = { by, reached: [] }
  assert.equal(agreedAddresses([]), [])
  assert.equal(agreedAddresses([good]), ['/ip4/8.8.8.8/tcp/4001'])
  assert.equal(agreedAddresses([good, other, good]), ['/ip4/8.8.8.8/tcp/4001'])
  assert.equal(agreedAddresses([good, other]), [])
  assert.equal(agreedAddresses([good, unseen, unseen]), [])
})

serving.run()
