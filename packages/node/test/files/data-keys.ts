import { randomBytes } from 'node:crypto'
import { withFeatures } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createDataKeys, type DataKeysDeps } from '../../src/files/data-keys.ts'

function dataKeysBeside(release: string, state: string) {
  const known = new Map([['peer', { member: { state, version: withFeatures(release) } }]])
  const shell = { core: { membership: { table: { known } } }, claimer: { shared: true } }
  return createDataKeys({ ...shell, secrets: async () => [] } as unknown as DataKeysDeps)
}

test('no object gets a key while a node could drop it in a copy, even an offline one', async () => {
  const customerKey = randomBytes(32)
  const { key, wrapped } = await dataKeysBeside('0.5.0', 'left').create(customerKey)
  const mixed = dataKeysBeside('0.5.0', 'dead')
  assert.match(await mixed.create(customerKey).then(() => 'created', String), 'one runs 0.5.0')
  assert.equal(await mixed.unwrap(wrapped, customerKey), key, 'existing objects stay readable')
})

test.run()
