/** The requests of multipart uploads. Each function rejects unless its last request is acknowledged. */
import type { Host, S3Options } from '../scenario/host.ts'

async function begin(host: Host, target: string): Promise<string> {
  const { body } = await host.s3('POST', `/${target}?uploads`)
  return /<UploadId>(.*)<\/UploadId>/.exec(`${body}`)![1]!
}

/** @param parts each with a body, or with the headers of a copy */
export async function uploadInParts(host: Host, target: string, parts: readonly S3Options[]): Promise<void> {
  const id = await begin(host, target)
  let list = ''
  for (const [i, part] of parts.entries()) {
    const { headers, body } = await host.s3('PUT', `/${target}?partNumber=${i + 1}&uploadId=${id}`, part)
    const etag = /<ETag>(.*)<\/ETag>/.exec(`${body}`)?.[1] ?? headers.get('etag')
    list += `<Part><PartNumber>${i + 1}</PartNumber><ETag>${etag}</ETag></Part>`
  }
  const body = `<CompleteMultipartUpload>${list}</CompleteMultipartUpload>`
  const completed = await host.s3('POST', `/${target}?uploadId=${id}`, { body })
  if (completed.body.includes('<Error>')) throw new Error(`${completed.body}`)
}

export async function abortUpload(host: Host, target: string, body: Buffer): Promise<void> {
  const id = await begin(host, target)
  await host.s3('PUT', `/${target}?partNumber=1&uploadId=${id}`, { body })
  await host.s3('DELETE', `/${target}?uploadId=${id}`, { status: 204 })
}
