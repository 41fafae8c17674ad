/** The bucket that holds the S3 access keys. Listings for users leave it out. */
export const KEYS_BUCKET = '.cairn-s3'
