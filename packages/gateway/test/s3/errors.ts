/** Mapping of Cairn's errors to S3 errors. */
import { CairnError, noSuchBucket } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { toS3Error } from '../../src/s3/errors.ts'

test('a refused request is a client error, and only an unexpected error is a 500', () => {
  const bugs: unknown[] = []
  const mapped = (cause: unknown) => {
    const { status, code, message } = toS3Error(cause, (bug) => bugs.push(bug))
    return [status, code, message.includes('the reason')]
  }
  assert.equal(mapped(new CairnError('FORBIDDEN', 'the reason')), [403, 'AccessDenied', true])
  assert.equal(mapped(new CairnError('BAD_REQUEST', 'the reason')), [400, 'InvalidRequest', true])
  const bug = new TypeError('the reason')
  assert.equal(mapped(bug), [500, 'InternalError', false])
  assert.equal(bugs, [bug])
})

test('the error for a missing bucket speaks of buckets, not of refs', () => {
  const { message } = toS3Error(noSuchBucket('photos'), () => assert.unreachable())
  assert.is(message, 'there is no bucket "photos": check the name, or create the bucket first')
})

test.run()
