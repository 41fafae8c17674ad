/** The code under test: a counter that any number of programs can increment at once. */
import { CairnError } from 'cairn-client'

/**
 * Retries a compare-and-swap until it succeeds.
 * @param {import('cairn-client').Bucket} bucket
 * @param {string} key
 * @returns {Promise<number>} the new value
 */
export async function increment(bucket, key) {
  for (;;) {
    const current = await bucket.get(key)
    const etag = current?.etag
    const value = 1 + Number((await current?.text()) ?? 0)
    try {
      await bucket.put(key, String(value), etag === undefined ? { ifNoneMatch: '*' } : { ifMatch: etag })
      return value
    } catch (error) {
      if (!CairnError.is(error, 'PRECONDITION_FAILED')) throw error
    }
  }
}
