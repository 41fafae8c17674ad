/** Refusal of STS and IAM requests, which clients send to the S3 endpoint, in their own error format. */

import type { ServerResponse } from 'node:http'
import { sendBody } from '../http/streams.ts'
import { element } from './xml.ts'

const MESSAGE =
  'Cairn has no STS or IAM. Use restricted keys (`cairn s3 keys add --help`) or presigned URLs. ' +
  'In Terraform and OpenTofu, set skip_credentials_validation and skip_requesting_account_id.'

export function refuseSts(res: ServerResponse): void {
  const error = element('Error', element('Code', 'InvalidAction'), element('Message', MESSAGE))
  sendBody(res, 400, 'text/xml', element('ErrorResponse', error).xml)
}
