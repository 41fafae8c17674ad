import { keyOf } from '@cairn/blocks'
import { openReceipt } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { verifier } from '../../src/home/identity.ts'
import { blocksOf, openNodes, uploadOn } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const receipts = suite('receipts')

receipts(
  'a put returns each holder’s receipt on request, including the local one, verifiable anywhere',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const blocks = blocksOf(20)
    const beforeMs = Date.now()
    const outcome = await uploadOn(net.at(0)).put(blocks, { receipts: true })
    const output = new Map<string, Set<string>>()
    for (const held of outcome.receipts ?? []) {
      const { receipt, items } = openReceipt(held, verifier())
      const { network, holder, timeMs } = receipt.statement
      assert.is(network, net.at(0).network.id)
      assert.ok(timeMs >= beforeMs && timeMs <= Date.now())
      const keys = output.get(holder) ?? new Set()
      for (const { key } of items) keys.add(key)
      output.set(holder, keys)
    }
    assert.equal([...output.keys()].sort(), net.nodes.map(({ id }) => id).sort())
    const keys = blocks.map(({ cid }) => keyOf(cid)).sort()
    for (const held of output.values()) assert.equal([...held].sort(), keys)
    const kept = await uploadOn(net.at(0)).keep(
      blocks.map(({ cid }) => cid),
      { receipts: true }
    )
    assert.is(kept.receipts?.length, 3) // those already held are signed for again: "held now"
    assert.is((await uploadOn(net.at(0)).put(blocks)).receipts, undefined)
  })
)

receipts.run()
