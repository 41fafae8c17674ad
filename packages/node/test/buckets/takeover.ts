// limit: 300 s
import { cidOf } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { openNodes, uploadOn } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const takeover = suite('bucket writes during node failures')

const bytes = new TextEncoder().encode('content')
const cid = cidOf(bytes)
const etagOf = (count: number) => count.toString(16).padStart(32, '0')
const numberOf = (etag: string) => Number.parseInt(etag, 16)

/**
 * Increments a counter by compare-and-swap until `isOver`. @returns the acknowledged values, and those in
 * doubt
 */
async function countUp(node: CairnNode, isOver: () => boolean): Promise<{ made: number[]; open: number[] }> {
  const made: number[] = []
  const open: number[] = []
  while (!isOver()) {
    let next = 0
    try {
      const now = await node.buckets.get('count', 'counter')
      next = numberOf(now?.etag ?? '0') + 1
      const object = { cid, size: bytes.length, etag: etagOf(next), modifiedMs: 0 }
      const condition = now === undefined ? { ifNoneMatch: '*' } : { ifMatch: now.etag }
      await node.buckets.change('count', [{ key: 'counter', object, ...condition }])
      made.push(next)
    } catch (error) {
      if (!CairnError.is(error)) throw error
      if (error.code === 'UNREACHABLE') return { made, open: [...open, next] } // its node was stopped
      if (error.code !== 'PRECONDITION_FAILED') open.push(next)
    }
  }
  return { made, open }
}

takeover(
  'a compare-and-swap counter has one winner per value across leader failures',
  scoped(async (use) => {
    const net = use(await openNodes(4))
    await uploadOn(net.at(0)).put([{ cid, bytes }])
    await net.at(0).buckets.create('count')
    let over = false
    let counted = 0
    const counting = net.nodes.flatMap((node) => [1, 2].map(() => countUp(node, () => over)))
    const countNow = async (): Promise<number> => {
      for (;;) {
        try {
          return numberOf((await net.at(3).buckets.get('count', 'counter'))?.etag ?? '0')
        } catch (error) {
          if (!CairnError.is(error, 'TOO_FEW_REPLICAS')) throw error // while one is found dead
        }
      }
    }
    const reached = async (number: number): Promise<void> => {
      while (counted < number) counted = await countNow()
    }
    await reached(10)
    await net.at(0).stop()
    await reached(counted + 10)
    await net.restart(0)
    await reached(counted + 5)
    await net.at(1).stop()
    await reached(counted + 10)
    over = true
    const all = await Promise.all(counting)
    const made = all.flatMap((one) => one.made)
    const open = all.flatMap((one) => one.open)
    assert.is(new Set(made).size, made.length, 'no number has two winners')
    const last = await countNow()
    for (let number = 1; number <= last; number++) {
      assert.ok(made.includes(number) || open.includes(number), `somebody counted ${number}`)
    }
    assert.ok(Math.max(...made) <= last, 'nothing that was acknowledged is lost')
  })
)

takeover.run()
