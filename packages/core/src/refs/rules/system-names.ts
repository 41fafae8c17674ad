/**
 * The bucket in which all nodes have the keys of S3. These are nobody's files, so that lists for people leave
 * it out.
 */
export const KEYS_BUCKET = '.cairn-s3'
