import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { connectionSummary } from '../../src/local/connection-summary.ts'

function nodeAt(addresses: string[]) {
  const types: ('unknown' | 'outbound')[] = ['unknown', 'outbound']
  const connection = () => {
    const type = types.shift() ?? ('relayed' as const)
    return { type, relays: [], message: type }
  }
  return { addresses: () => addresses, connection }
}

test('a node without a public address reports its link once it has a relay', async () => {
  assert.equal(await connectionSummary(nodeAt([])), ['  link       relayed'])
})

test('a node on loopback reports none', async () => {
  assert.equal(await connectionSummary(nodeAt(['/ip4/127.0.0.1/tcp/4001'])), [])
})

test.run()
