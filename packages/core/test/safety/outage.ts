/** The age of an outage, as the advice to recover states it. */
import { isRecentOutage, outageText } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'

const outage = suite('outage')
const DAY_MS = 86_400_000
const goneFor = (name: string, days: number) => ({ name, goneMs: days * DAY_MS })

outage('an outage is recent unless every node is known to have been offline for days', () => {
  assert.ok(isRecentOutage([goneFor('a', 30), goneFor('b', 2)]))
  assert.ok(isRecentOutage([goneFor('a', 30), { name: 'unseen' }]))
  assert.not.ok(isRecentOutage([goneFor('a', 30), goneFor('b', 4)]))
})

outage('nodes that left together are named together', () => {
  assert.is(
    outageText([goneFor('a', 0.5), { name: 'b' }, goneFor('c', 0.501)]),
    'a, c (offline for 12 h) and b (not seen since this node started)'
  )
  const detected = [29, 22].map((seconds, i) => ({ name: `n${i}`, goneMs: 1_000 * seconds }))
  assert.is(outageText(detected), 'n0, n1 (offline for 22 s)')
})

outage.run()
