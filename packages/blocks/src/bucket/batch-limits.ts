/** Limits of the API's requests for many keys of a bucket, which clients and nodes share. */

export const BATCH_KEYS_MAX = 256
/** The largest value that travels in such a request. It can also travel with the bucket's commit. */
export const BATCH_VALUE_BYTES_MAX = 128 * 1024
/** The values of one request or response. They fit into one entry of the bucket's log. */
export const BATCH_VALUES_BYTES_MAX = 512 * 1024
