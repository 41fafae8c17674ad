import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createStartup } from '../src/base/startup.ts'
import { transportEvents } from '../src/events.ts'
import { createDiscoveredPeers } from '../src/net/joining.ts'

const events = suite('events')

events('a peer that was refused is named once in the warning', () => {
  const output: string[] = []
  const { rejected } = transportEvents({
    dispatch: () => assert.unreachable(),
    log: (_level, text) => void output.push(text),
    retain: () => assert.unreachable(),
    found: createDiscoveredPeers(),
    crypto: { verify: () => true },
    running: createStartup()
  })
  rejected('12D3one', new CairnError('UNREACHABLE', '12D3one closed the connection at once'))
  rejected('12D3two', new CairnError('BAD_MESSAGE', 'no message of this protocol'))
  assert.equal(output, ['12D3one closed the connection at once', '12D3two: no message of this protocol'])
})

events.run()
