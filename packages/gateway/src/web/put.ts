/** `PUT` and `DELETE` of `/name/NAME/path`: writes of single files, chunked by the node. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { checkAcceptsPlaintext } from '@cairn/blocks'
import { CairnError, expiredEncryption, fromRefName, isPersonal, sized, toRefName } from '@cairn/core'
import type { OpenBucket } from '@cairn/node'
import { addObject, INLINE_FILE_BYTES_MAX, mayOnlyAdd } from '@cairn/node'
import { bucketIn, changeObject, type Principal } from '@cairn/node/routes'
import type { CID } from 'multiformats/cid'
import { conditionOf } from '../http/conditions.ts'
import { type HeartbeatSettings, sendWithHeartbeat, type WorkContext } from '../http/heartbeat.ts'
import { COPIED, readBody } from '../http/request-body.ts'
import { sendJson } from '../http/streams.ts'
import { withAdmission } from '../http/upload-admission.ts'
import { quotaExcess } from '../s3/quota.ts'
import { payloadOf } from '../s3/request.ts'
import type { Address } from './address.ts'
import { typeByName } from './content-type.ts'
import type { Site } from './request.ts'

type WritableSite = Pick<Site, 'id' | 'files' | 'buckets' | 'network' | 'refs'>

export interface WriteRequest {
  req: IncomingMessage
  res: ServerResponse
  principal: Principal | undefined
  nowMs: number
  heartbeat: HeartbeatSettings
}

export async function changeFile(node: WritableSite, address: Address, request: WriteRequest): Promise<void> {
  const { id, files, network, refs, buckets } = node
  const site = { id, files, network, refs, buckets: buckets.withMinCopies ?? buckets }
  const { req, res, heartbeat } = request
  const destination = destinationOf(address)
  const options = { ...heartbeat, throws: true }
  if (req.method === 'DELETE') {
    const remove = async (): Promise<object> => {
      await changeObject(site.buckets, bucketIn(destination), {
        key: destination.key,
        ...conditionOf(req.headers)
      })
      return {}
    }
    return sendWithHeartbeat(res, remove, { ...options, send: sendNothing })
  }
  const send = (_: ServerResponse, result: PutResult): void => {
    res.setHeader('etag', `"${result.etag}"`)
    sendJson(res, result)
  }
  const put = ({ signal }: WorkContext): Promise<PutResult> => putFile(site, destination, request, signal)
  return sendWithHeartbeat(res, put, { ...options, afterBody: true, send })
}

function sendNothing(res: ServerResponse): void {
  res.writeHead(204)
  res.end()
}

interface Destination {
  /** The name as stored in ref records. */
  name: string
  key: string
}

interface PutResult {
  /** The name as shown to users. */
  name: string
  key: string
  cid: CID
  size: number
  etag: string
}

/** Undefined for a new plain name. One that will encrypt is created first, so that no plaintext is stored. */
async function openBucket(site: WritableSite, name: string): Promise<OpenBucket | undefined> {
  const { buckets } = site
  try {
    return await buckets.snapshot(name)
  } catch (error) {
    if (!CairnError.is(error, 'NOT_FOUND')) throw error
  }
  if (!(await willEncrypt(site, name))) return undefined
  await buckets.create(name)
  return await buckets.snapshot(name)
}

async function willEncrypt({ id, network, refs }: WritableSite, name: string): Promise<boolean> {
  if (isPersonal(network)) return true
  const former = await refs.get({ owner: network.owner ?? id, name: toRefName(name) }, { latest: true })
  return expiredEncryption(former) !== undefined
}

async function putFile(
  site: WritableSite,
  { name, key }: Destination,
  { req, res, principal, nowMs }: WriteRequest,
  signal: AbortSignal
): Promise<PutResult> {
  const condition = conditionOf(req.headers)
  const bucket = await openBucket(site, fromRefName(name))
  if (bucket !== undefined) checkAcceptsPlaintext(fromRefName(name), await bucket.settings())
  const isAddOnly = mayOnlyAdd(principal, { name })
  const bytes = Number(req.headers['content-length'] ?? Number.NaN)
  if (bucket !== undefined && bytes > 0) await refuseEarly(bucket, { key, bytes, isAddOnly, ...condition })
  const files = bucket?.encrypted ?? site.files
  const body = withAdmission(readBody(req, COPIED), res)
  const file = await files.put(body, {
    signal,
    inline: bytes <= INLINE_FILE_BYTES_MAX,
    bucket: bucket?.uploadTarget?.()
  })
  try {
    const { cid, size } = file
    const etag = Buffer.from(file.md5).toString('hex')
    const type = typeFor(req.headers['content-type'], key)
    const object = { cid, size, etag, modifiedMs: nowMs, ...(type === undefined ? {} : { type }) }
    const store = isAddOnly ? addObject : changeObject
    await store(site.buckets, bucketIn({ name }), { key, object, ...payloadOf(file), ...condition })
    return { name: fromRefName(name), key, cid, size, etag }
  } finally {
    await file.release()
  }
}

/** Refuses what the commit would refuse, before the body is stored. @throws CairnError */
async function refuseEarly(
  bucket: OpenBucket,
  put: { key: string; bytes: number; isAddOnly: boolean } & ReturnType<typeof conditionOf>
): Promise<void> {
  const { key, bytes, isAddOnly, ifNoneMatch } = put
  const existing = isAddOnly ? await bucket.get(key) : undefined
  // With the same size it may be a retry, which succeeds without using more of the quota.
  if (existing?.size === bytes) return
  if (existing !== undefined && ifNoneMatch === undefined) {
    const message = `this token may add files, but not replace ${JSON.stringify(key)}, which exists`
    throw new CairnError('FORBIDDEN', message, { hint: 'use another key' })
  }
  const excess = await quotaExcess(bucket, key, bytes)
  if (excess === undefined) return
  const message = `a file of ${sized(bytes)} does not fit into the bucket's quota of ${sized(excess.quota)}`
  throw new CairnError('QUOTA_EXCEEDED', message, { hint: 'delete files, or raise the quota' })
}

/** @throws CairnError FORBIDDEN, BAD_REQUEST */
function destinationOf({ root, path, isFolder }: Address): Destination {
  if (!('name' in root) || root.owner !== undefined)
    throw new CairnError('FORBIDDEN', 'only names owned by the network can be changed this way', {
      hint: 'write /name/NAME/path'
    })
  if (path.length === 0 || isFolder)
    throw new CairnError('BAD_REQUEST', 'the path must end in a file name', {
      hint: 'write /name/NAME/path'
    })
  return { name: root.name, key: path.join('/') }
}

/** Default types of curl and `fetch`. They carry no information, so the file name decides. */
const GENERIC_TYPES = /^(application\/(x-www-form-urlencoded|octet-stream)|text\/plain; *charset=utf-8)$/i

function typeFor(declared: string | undefined, key: string): string | undefined {
  return declared === undefined || GENERIC_TYPES.test(declared) ? (typeByName(key) ?? declared) : declared
}
