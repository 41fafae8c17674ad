/**
 * Server-side encryption of a request: which key a write uses, and whether a read has the right one. SSE-S3
 * is the bucket's own encryption if it has one, and otherwise an envelope under the owner's key. A response
 * reports encryption only once its key is at hand.
 */
import type { ObjectAttributes } from '@cairn/node'
import { CIPHER, CUSTOMER_HEADERS, customerKeyHeaders, customerKeyOf } from './customer-key.ts'
import { S3Error } from './errors.ts'
import { createEnvelope, type Envelope, keySourceOf, openEnvelope } from './object-encryption.ts'
import type { S3Request } from './request.ts'
import { settingsOf } from './shared-snapshot.ts'
import { ANONYMOUS } from './signature-v4.ts'

export const ENCRYPTION_HEADER = 'x-amz-server-side-encryption'
export const NO_KMS = `Cairn has no KMS. Use ${CIPHER} (SSE-S3), or send a key of your own (SSE-C).`
/** The operations whose response has the header. */
const REPORTING = /^((Get|Head|Put|Post|Copy)Object|UploadPart(Copy)?|(Create|Complete)MultipartUpload)$/

type Stored = Pick<ObjectAttributes, 'headers'>

/** Checks the headers, and reports the encryption of an encrypted bucket. @throws S3Error */
export async function negotiateEncryption({ s3, bucket, operation, req, res }: S3Request): Promise<void> {
  checkEncryptionHeaders(req.headers)
  if (REPORTING.test(operation.name) && (await s3.buckets.encrypted(bucket)) !== undefined)
    res.setHeader(ENCRYPTION_HEADER, CIPHER)
  else if (ENCRYPTION_HEADER in req.headers && /^(Get|Head)Object$/.test(operation.name))
    throw new S3Error('InvalidArgument', `Only a write can have ${ENCRYPTION_HEADER}.`)
}

/** The envelope of a new object, or undefined if it needs none. Sets the response headers. */
export async function envelopeOfWrite(request: S3Request): Promise<Envelope | undefined> {
  const customerKey = customerKeyOf(request)
  const isRequested = ENCRYPTION_HEADER in request.req.headers
  if (customerKey === undefined) {
    // A write relies on the last known state only in a bucket without a default.
    if (!isRequested && (request.known || !(await settingsOf(request)).defaultEncryption)) return undefined
    if ((await request.snapshot()).encrypted !== undefined) return undefined
    checkPrivateKey(request)
  }
  const envelope = await createEnvelope(request.s3.files, customerKey)
  report(request, customerKey)
  return envelope
}

/** The envelope of the request's object or upload. Sets the response headers. @throws as `unlock` does */
export async function envelopeOf(request: S3Request, stored: Stored): Promise<Envelope | undefined> {
  const customerKey = customerKeyOf(request)
  const envelope = await unlock(request, stored, customerKey)
  if (envelope !== undefined) report(request, customerKey)
  if (ENCRYPTION_HEADER in request.req.headers && !request.res.hasHeader(ENCRYPTION_HEADER))
    throw new S3Error('InvalidRequest', `The object does not use SSE-S3. Omit ${ENCRYPTION_HEADER}.`)
  return envelope
}

/** As `envelopeOf`, for the operations on an upload that S3 allows without the client's key. */
export async function optionalEnvelopeOf(request: S3Request, upload: Stored): Promise<Envelope | undefined> {
  if (keySourceOf(upload) !== 'customer' || customerKeyOf(request) !== undefined)
    return await envelopeOf(request, upload)
  request.res.removeHeader(ENCRYPTION_HEADER)
  return undefined
}

/** Undefined for a plain object. @throws S3Error if the key is missing or wrong, or if none was used */
export async function unlock(
  request: S3Request,
  stored: Stored,
  customerKey: Uint8Array | undefined
): Promise<Envelope | undefined> {
  const source = keySourceOf(stored)
  if (customerKey !== undefined && source !== 'customer')
    throw new S3Error('InvalidRequest', "The object is not encrypted with a client's key. Send no key.")
  if (source === undefined) return undefined
  if (source === 'owner') checkPrivateKey(request)
  else if (customerKey === undefined) throw keyRequired()
  const envelope = await openEnvelope(request.s3.files, stored, customerKey)
  if (envelope !== undefined) return envelope
  if (source === 'customer')
    throw new S3Error('InvalidArgument', 'The key is not the one that the object is encrypted with.')
  throw new S3Error(
    'AccessDenied',
    "The object is encrypted, and this node lacks its owner's key. On the node's machine, enter the " +
      'recovery phrase: `cairn key recover`.'
  )
}

export function keyRequired(): S3Error {
  const message = `The object is encrypted with a client's key. Send that key in ${CUSTOMER_HEADERS}key.`
  return new S3Error('InvalidRequest', message)
}

/**
 * As in an encrypted bucket. Every node can publish an object of a plain bucket, and use its shared access
 * keys, so neither may lead to plaintext. @throws S3Error AccessDenied
 */
export function checkPrivateKey({ signed: { access } }: S3Request): void {
  if (access !== ANONYMOUS && !access.exposed) return
  throw new S3Error(
    'AccessDenied',
    'SSE-S3 needs an access key that other nodes cannot read. On a node with the encryption key, run ' +
      '`cairn s3 keys add --private`, or `cairn s3 keys make-private ID`.'
  )
}

function report({ res }: S3Request, customerKey: Uint8Array | undefined): void {
  res.removeHeader(ENCRYPTION_HEADER)
  const headers = customerKey ? customerKeyHeaders(customerKey).response : { [ENCRYPTION_HEADER]: CIPHER }
  for (const [name, value] of Object.entries(headers)) res.setHeader(name, value)
}

/** Refuses a request whose encryption headers contradict each other or ask for KMS. @throws S3Error */
function checkEncryptionHeaders(headers: S3Request['req']['headers']): void {
  const requested = headers[ENCRYPTION_HEADER]
  const isKms = requested === 'aws:kms' || requested === 'aws:kms:dsse'
  const invalid = (message: string) =>
    new S3Error('InvalidArgument', message, { ArgumentName: ENCRYPTION_HEADER })
  if (requested !== undefined && `${CUSTOMER_HEADERS}algorithm` in headers)
    throw invalid(`A request with a client's key cannot have ${ENCRYPTION_HEADER}.`)
  if (isKms) throw new S3Error('NotImplemented', NO_KMS, { Header: ENCRYPTION_HEADER })
  if (requested !== undefined && requested !== CIPHER)
    throw invalid(`${ENCRYPTION_HEADER} must be ${CIPHER}.`)
  if (`${ENCRYPTION_HEADER}-aws-kms-key-id` in headers) throw invalid(NO_KMS)
}
