// limit: 180 s
import type { Block } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { blocksOf, eventually, onDisk, openNodes, uploadOn } from '../support/nodes.ts'
import { codeOf, until } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const departure = suite('leave')

departure(
  'a leaving node hands over all blocks, reports progress and is listed as left',
  scoped(async (use) => {
    const net = use(await openNodes(4))
    const blocks = blocksOf(30)
    await uploadOn(net.at(0)).put(blocks)
    const left: number[] = []
    await net.at(3).leave({ onProgress: ({ blocks }) => left.push(blocks) })
    assert.equal(await net.at(3).closed, { error: undefined })
    assert.is(left.at(-1), 0)
    await until(
      () =>
        net
          .at(0)
          .peers()
          .find(({ id }) => id === net.at(3).id)?.state === 'left',
      'it has left'
    )
    await net.stopAll()
    for (const i of [0, 1, 2]) {
      assert.ok(
        (await onDisk(net.home(i), blocks)).every((stat) => stat !== undefined),
        `three are left, so ${i} has all`
      )
    }
  })
)

departure(
  'a forced leave hands nothing over, and the others repair the loss',
  scoped(async (use) => {
    const net = use(await openNodes(4))
    const blocks = blocksOf(30)
    await uploadOn(net.at(0)).put(blocks)
    const supplied = net
      .at(3)
      .leave({ force: true, onProgress: () => assert.unreachable('it waits for nobody') })
    await supplied
    assert.equal(await net.at(3).closed, { error: undefined })
    let reported = ''
    const full = async () => {
      const { verdict, byCopies, reason } = await net.at(0).status()
      reported = `${verdict}, ${byCopies}: ${reason}`
      const left = net
        .at(0)
        .peers()
        .some(({ state }) => state === 'left')
      return left && verdict === 'healthy' && byCopies[3] === 30
    }
    await eventually(full, () => reported)
    await net.stopAll()
    for (const i of [0, 1, 2]) {
      assert.ok(
        (await onDisk(net.home(i), blocks)).every((stat) => stat !== undefined),
        `${i} has all`
      )
    }
  })
)

departure(
  'a node stays and reports the shortage if the others can hold too few copies',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const blocks = blocksOf(5)
    const [root] = blocks as [Block]
    const upload = uploadOn(net.at(0))
    await upload.put(blocks)
    await upload.finish(root.cid, { name: 'photos', blocks: 1, bytes: 10_000 })
    const error = await failureOf(net.at(2).leave())
    assert.equal([error.code, error.exit], ['TOO_FEW_REPLICAS', 11])
    assert.match(error.message, /5 blocks would have only 2 copies left without it \(photos\)/)
    const state = (id: string) =>
      net
        .at(0)
        .peers()
        .find((peer) => peer.id === id)?.state
    assert.is(state(net.at(2).id), 'alive', 'it never said that it leaves')

    await net.at(2).leave({ force: true })
    await until(() => state(net.at(2).id) === 'left', 'forced, it has left')
    await net.at(1).leave({ force: true })
    await until(() => state(net.at(1).id) === 'left', 'forced, it has left')
    const last = await failureOf(net.at(0).leave())
    assert.equal([last.code, last.exit], ['LAST_COPY', 7])
    assert.match(last.message, /5 blocks would have no copy left/)
    assert.is((await net.at(0).status()).blocks, 5, 'it goes on')
  })
)

departure(
  'of two that leave at once, where one can be spared, one goes and the other stays',
  scoped(async (use) => {
    const net = use(await openNodes(4))
    const blocks = blocksOf(30)
    await uploadOn(net.at(0)).put(blocks)
    const outcomes = await Promise.all([2, 3].map((i) => codeOf(net.at(i).leave())))
    assert.equal(outcomes.sort(), ['TOO_FEW_REPLICAS', 'resolved'])
    await eventually(async () => (await net.at(0).status()).byCopies[3] === 30, 'three copies of each')
  })
)

departure(
  'a single empty node may leave',
  scoped(async (use) => {
    const net = use(await openNodes(1))
    await net.at(0).leave()
    assert.equal(await net.at(0).closed, { error: undefined })
  })
)

departure(
  'a stalled or aborted handover fails, and the node is a full member again',
  scoped(async (use) => {
    // The other takes nothing for so long that the wait is over first.
    const slow = { config: { compareIntervalMs: 20_000, compareChangedMs: 20_000, compareIdleMs: 20_000 } }
    const net = use(await openNodes(2, { create: { open: false, replicas: 1 }, ...slow }))
    await uploadOn(net.at(1)).put(blocksOf(60))
    const stalled = await failureOf(net.at(1).leave({ stallMs: 500 }))
    assert.is(stalled.code, 'TOO_FEW_REPLICAS')
    assert.match(stalled.message, /\d+ blocks would be left behind/)
    const stateAt = (i: number) =>
      net
        .at(i)
        .peers()
        .find(({ id }) => id === net.at(1).id)?.state
    assert.is(stateAt(1), 'alive')
    const abort = new AbortController()
    const onProgress = () => abort.abort(new CairnError('TIMEOUT', 'enough'))
    const calls = [net.at(1).leave({ signal: abort.signal, onProgress }), net.at(1).leave({ stallMs: 200 })]
    assert.equal(
      await Promise.all(calls.map(codeOf)),
      ['TIMEOUT', 'TOO_FEW_REPLICAS'],
      'each has its own end'
    )
    assert.is(stateAt(1), 'alive')
    await until(() => stateAt(0) === 'alive', 'the other node knows that it stays')
    const stopped = codeOf(net.at(1).leave())
    await net.at(1).stop()
    assert.is(await stopped, 'UNREACHABLE', 'a stop ends the wait')
    await net.restart(1)
    await net.gathered()
  })
)

async function failureOf(work: Promise<unknown>): Promise<CairnError> {
  const error = await work.then(
    () => undefined,
    (cause: unknown) => cause
  )
  assert.ok(CairnError.is(error), String(error))
  return error
}

departure.run()
