/** HTTP servers of a node: the API, S3 and the file gateway. */

export { API_VERSION, type Route } from '@cairn/node/routes'
export type { Listening, ListenOptions } from './http/listen.ts'
export { createReadiness, type Readiness } from './http/readiness.ts'
export type { TlsCertificate } from './http/tls.ts'
export type { ScheduleStatus } from './routes/backup-metrics.ts'
export { ANSWERING_BYTES, BULK_MAX } from './routes/bulk.ts'
export { ROUTES } from './routes/table.ts'
export {
  type AccessKey,
  createKeyRing,
  KEY_SECRET,
  type KeyRequest,
  type KeyRing,
  type KeyRingOptions,
  keyRingOf
} from './s3/access-keys.ts'
export { isBucketName } from './s3/address.ts'
export { KEY_ID } from './s3/key-entries.ts'
export { S3_OPERATIONS, type S3Operation } from './s3/operations.ts'
export { type RefusedS3Operation, S3_REFUSED_OPERATIONS } from './s3/refused-operations.ts'
export type { S3RequestRecord } from './s3/request-records.ts'
export { S3_PORT, S3_REGION, type ServeS3Options, type ServingS3, serveS3 } from './s3/serve.ts'
export { type S3OfNodeOptions, serveS3OfNode } from './s3/serve-node.ts'
export type { Access, Keys } from './s3/signature-v4.ts'
export { type ServeOptions, type Serving, serveNode } from './serve.ts'
export type { Site } from './web/request.ts'
export { FILES_PORT, type ServeFilesOptions, type ServingFiles, serveFiles } from './web/serve.ts'
