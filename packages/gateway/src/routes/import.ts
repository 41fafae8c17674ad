/** The route that imports a bucket from another S3 server. The import runs while the client is connected. */
import type { ImportFinding, ImportProgress } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { toJson } from '@cairn/node'
import { bucketIn, check, checkIssuedHere, flag, number, shapeOf, text } from '@cairn/node/routes'
import * as z from 'zod'
import { LINES_AT_ONCE, sendWithHeartbeat, type WorkContext } from '../http/heartbeat.ts'
import { isConfidential, trustedProxiesOf } from '../http/proxies.ts'
import { readJson } from '../http/request-body.ts'
import { write } from '../http/streams.ts'
import { streamRoute } from './route.ts'

/** Size limit of a request, bytes. A system's bundle of certificates has about 250 kB. */
const BODY_BYTES_MAX = 1024 * 1024

const printable = z.string().regex(/^[!-~]+$/, 'must be printable ASCII without spaces')
const request = z.strictObject({
  source: z.strictObject({
    bucket: z.string().regex(/^[\w.-]+$/, 'must be the name of an S3 bucket'),
    endpoint: z
      .url({ protocol: /^https?$/ })
      .exactOptional()
      .describe('AWS by default'),
    region: z
      .string()
      .regex(/^[\w-]+$/, 'must be the name of a region')
      .exactOptional(),
    accessKeyId: printable,
    secretAccessKey: z.string().min(1),
    sessionToken: printable.exactOptional(),
    ca: text.exactOptional().describe('PEM certificates to trust'),
    customerKey: z
      .string()
      .regex(/^[A-Za-z0-9+/]{43}=$/, 'must be 32 bytes in base64')
      .exactOptional()
      .describe('the key of its objects with SSE-C')
  }),
  encrypt: flag.exactOptional(),
  delete: flag.exactOptional().describe('delete the imported versions that the source no longer has'),
  dryRun: flag.exactOptional().describe('only report what would be copied and deleted'),
  force: flag.exactOptional().describe('accept a source unlike that of earlier imports, and older objects'),
  verify: flag.exactOptional().describe('read every version from both sides, and compare the bytes')
})
const finding = shapeOf<ImportFinding>()(
  z.object({
    kind: z.enum(['omitted', 'mismatch', 'stale', 'deleted', 'notice']),
    key: text.exactOptional(),
    versionId: text.exactOptional(),
    message: text
  })
)
const progress = shapeOf<ImportProgress>()(
  z.object({
    phase: z.enum(['waiting', 'listing', 'copying', 'comparing']),
    listed: number,
    listedBytes: number,
    finishedBytes: number,
    receivedBytes: number,
    copied: number,
    updated: number,
    unchanged: number,
    failed: number,
    findings: z.object({ omitted: number, mismatch: number, stale: number, deleted: number, notice: number })
  })
)

export const IMPORT_ROUTE = streamRoute('import-bucket', 'POST /v1/buckets/:name/import', {
  summary: 'Copies a bucket from another S3 server, with its versions and settings. A repetition catches up.',
  body: request,
  response: { lines: z.union([finding, progress.extend({ done: flag.optional() })]) },
  async run({ node, server, req, res, params, principal }) {
    const { files, buckets } = node
    const bucket = bucketIn(params)
    const body = check(request, await readJson(req, BODY_BYTES_MAX))
    if (body.source.customerKey !== undefined && !isConfidential(req, trustedProxiesOf([]))) {
      throw new CairnError(
        'BAD_REQUEST',
        'the node accepts an SSE-C key only over HTTPS, or from its own machine',
        {
          hint: "run the import on the node's machine"
        }
      )
    }
    // The source's policy could publish what only this node's key decrypts.
    if (principal?.issuedElsewhere && (await buckets.encrypted(bucket)))
      checkIssuedHere({ node, principal }, 'import into an encrypted bucket')
    const start = async ({ signal, onProgress }: WorkContext) => {
      const { importBucket } = await import('../import/run.ts')
      const onFinding = (one: ImportFinding) => write(res, `${toJson(one)}\n`, { signal })
      return await importBucket(body, { files, buckets, bucket, signal, onProgress, onFinding })
    }
    await sendWithHeartbeat(res, start, { ...server.heartbeat, heartbeat: LINES_AT_ONCE, lines: true })
  }
})
