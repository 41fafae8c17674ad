/** SSE-S3 as a view of Cairn's own encryption: an encrypted bucket reports it, and a plain one refuses it. */
import { S3Error } from './errors.ts'
import { type S3Request, sendXml } from './request.ts'
import { element } from './xml.ts'

export const ENCRYPTION_HEADER = 'x-amz-server-side-encryption'
export const SSE_S3 = 'AES256'
/** The operations whose response has the header. */
const REPORTING = /^((Get|Head|Put|Post|Copy)Object|UploadPart(Copy)?|(Create|Complete)MultipartUpload)$/

/** Sets the response header. @throws S3Error NotImplemented if the request asks a plain bucket to encrypt */
export async function negotiateEncryption({ s3, bucket, operation, req, res }: S3Request): Promise<void> {
  if (!REPORTING.test(operation.name) && !(ENCRYPTION_HEADER in req.headers)) return
  if (bucket !== '' && (await s3.buckets.encrypted(bucket)) !== undefined)
    res.setHeader(ENCRYPTION_HEADER, SSE_S3)
  else if (ENCRYPTION_HEADER in req.headers) {
    const message = `${ENCRYPTION_HEADER} needs an encrypted bucket.`
    throw new S3Error('NotImplemented', `${message} Create one: \`cairn s3 bucket NAME --encrypt\`.`, {
      Header: ENCRYPTION_HEADER
    })
  }
}

export async function getBucketEncryption(request: S3Request): Promise<void> {
  if ((await request.snapshot()).encrypted === undefined) {
    throw new S3Error('ServerSideEncryptionConfigurationNotFoundError', 'The bucket is not encrypted.', {
      BucketName: request.bucket
    })
  }
  const byDefault = element('ApplyServerSideEncryptionByDefault', element('SSEAlgorithm', SSE_S3))
  sendXml(request, 'ServerSideEncryptionConfiguration', [
    element('Rule', byDefault, element('BucketKeyEnabled', 'false'))
  ])
}
