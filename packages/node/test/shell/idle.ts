// limit: 120 s
// beside others
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createCounted } from '../support/counted.ts'
import { until } from '../support/peers.ts'

const idle = suite('idle')

idle('idle nodes send probes and little else', async () => {
  const sent = new Map<string, number>()
  const first = await createCounted({ home: ':memory:' }, sent)
  try {
    const second = await createCounted({ home: ':memory:', join: first.invite() }, sent)
    try {
      await until(() => (sent.get('agree') ?? 0) >= 2, 'they have compared what they hold')
      // Both carry the directory of names, and compare it every second for seven rounds after a change.
      await until(() => (sent.get('ref-compare') ?? 0) >= 16, 'their ref anti-entropy has backed off')
      sent.clear()
      await until(() => (sent.get('ping') ?? 0) >= 16, 'they have probed each other')
      const others = [...sent].filter(([type]) => type !== 'ping' && type !== 'ack')
      const count = others.reduce((sum, [, times]) => sum + times, 0)
      assert.ok(count <= 16, others.join(' '))
    } finally {
      await second.stop()
    }
  } finally {
    await first.stop()
  }
})

idle.run()
