import { cidOf } from '@cairn/blocks'
import { toUtf8 } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Refs } from '../../src/names/refs.ts'
import { whatIf } from '../../src/names/what-if.ts'
import type { Nodes } from '../../src/nodes/nodes.ts'
import type { Pin } from '../../src/nodes/types.ts'

const PINS = 10_005
const rootOf = (i: number) => cidOf(toUtf8(`${i}`))

test('pins are checked while they are listed, and the result has the worst', async () => {
  const last = `${rootOf(PINS - 1)}`
  const count = { listed: 0, checked: 0, held: 0 }
  async function* pins(): AsyncGenerator<Pin> {
    while (count.listed < PINS) {
      count.held = Math.max(count.held, count.listed + 1 - count.checked)
      yield { root: rootOf(count.listed++), replicas: 2 } as Pin
    }
  }
  const anyJson = async ({ path }: { path: string }) => {
    if (path.startsWith('/v1/status/')) count.checked++
    const isLost = path.includes(last)
    const byCopies = isLost ? [1] : [0, 1]
    return { verdict: isLost ? 'lost' : 'at-risk', root: last, blocks: 1, byCopies, damage: { latest: [] } }
  }
  const deps = {
    nodes: { anyJson } as Nodes,
    refs: { list: async () => [] } as unknown as Refs,
    pins: pins()
  }

  const { affected, omitted, roots } = await whatIf(deps, ['node:a'], {})
  assert.equal([count.held, affected.length, omitted, roots], [10_000, 10_000, 5, PINS])
  assert.is(affected[0]?.verdict, 'lost')
})

test.run()
