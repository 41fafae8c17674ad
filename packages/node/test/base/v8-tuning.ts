// own process
// limit: 180 s
import { cachedDataVersionTag } from 'node:v8'
import { isV8TuningEnabled } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createNode } from '../../src/index.ts'

const tuning = suite('v8 tuning')

tuning('an embedded node changes V8 flags only with tuneV8', async () => {
  const flags = cachedDataVersionTag() // includes a hash of V8's flags
  const node = await createNode({ home: ':memory:' })
  try {
    await node.client.put(new Uint8Array(12 * 1024 * 1024).map((_, i) => i % 251))
  } finally {
    await node.stop()
  }
  assert.is(cachedDataVersionTag(), flags)
  assert.is(isV8TuningEnabled(), false)

  await (await createNode({ home: ':memory:', tuneV8: true })).stop()
  assert.is(isV8TuningEnabled(), true)
})

tuning.run()
