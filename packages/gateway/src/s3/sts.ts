/** Refusal of STS and IAM requests, which clients send to the S3 endpoint, in their own error format. */
import type { ServerResponse } from 'node:http'
import { element } from './xml.ts'

const MESSAGE =
  'Cairn has no STS or IAM. Use restricted keys (`cairn s3 keys add --help`) or presigned URLs. ' +
  'In Terraform and OpenTofu, set skip_credentials_validation and skip_requesting_account_id.'

export function refuseSts(res: ServerResponse): void {
  const error = element('Error', element('Code', 'InvalidAction'), element('Message', MESSAGE))
  const body = Buffer.from(element('ErrorResponse', error).xml)
  res.writeHead(400, { 'content-type': 'text/xml', 'content-length': body.length }).end(body)
}
