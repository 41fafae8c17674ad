import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { checkedBucketName, checkedName, storedName } from '../../src/text/destination.ts'

test('a bucket gets only a name that S3 allows', () => {
  for (const name of ['My Bucket', 'a', 'a/b', 'x'.repeat(64), '10.0.0.1', 'a..b'])
    assert.throws(() => checkedBucketName(name), /S3 does not allow/)
  assert.is(checkedBucketName('photos.2024'), 'photos.2024')
})

test('the refusal of a name states the rule', () => {
  assert.throws(() => checkedName('ä'.repeat(128)), /up to 255 bytes/)
  assert.throws(() => storedName('a '.repeat(70)), /up to 255 bytes, of which a space takes three/)
  assert.throws(() => storedName('.cairn-trash-0'), /reserved/)
  assert.is(storedName('my docs'), 'my%20docs')
})

test.run()
