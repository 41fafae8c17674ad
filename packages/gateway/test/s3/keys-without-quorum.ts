import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createKeyRing } from '../../src/s3/access-keys.ts'

const keys = suite('S3 keys without a quorum')

function failingWith(error: CairnError) {
  const buckets = { list: async () => [], page: () => Promise.reject(error) }
  return createKeyRing({ buckets } as unknown as Parameters<typeof createKeyRing>[0])
}

keys('the list is empty only if a quorum confirms that there are no keys', async () => {
  assert.equal(await failingWith(new CairnError('NOT_FOUND', 'no such bucket')).list(), [])
  const noQuorum = new CairnError('TOO_FEW_REPLICAS', 'no quorum')
  const listed = failingWith(noQuorum).list()
  assert.is(await listed.catch((error: unknown) => error), noQuorum)
})

keys.run()
