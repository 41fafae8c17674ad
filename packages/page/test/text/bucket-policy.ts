/** The switch between a public and a private bucket, beside the other statements of its policy. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isPublic, withoutPublicAccess, withPublicRead } from '../../src/text/bucket-settings.ts'

test('a Deny or a grant to a key is not public, and outlasts the switch', () => {
  const Statement = [
    { Effect: 'Deny', Principal: '*' },
    { Effect: 'Allow', Principal: { AWS: ['app'] } }
  ]
  const policy = JSON.stringify({ Version: '2012-10-17', Statement })
  const opened = withPublicRead(policy, 'photos')
  assert.equal([isPublic({ policy }), isPublic({ policy: opened })], [false, true])
  assert.is(withoutPublicAccess(opened), policy)
  assert.is(withoutPublicAccess(withPublicRead(undefined, 'photos')), null)
})

test.run()
