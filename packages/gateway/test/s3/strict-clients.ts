/** Requests and responses on which some applications depend, although the AWS SDK does not. */
import { CreateMultipartUploadCommand, HeadObjectCommand, PutObjectCommand } from '@aws-sdk/client-s3'
import aws4 from 'aws4'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { credentialOf } from '../../src/s3/signature-v4.ts'
import { KEY, SECRET, type TestS3, withBucket } from '../support/s3.ts'

const Bucket = 'photos'

function presigned({ serving }: TestS3, method: string, target: string): string {
  const request = { service: 's3', region: 'cairn', host: new URL(serving.url).host, signQuery: true, method }
  return (
    serving.url +
    aws4.sign({ ...request, path: `/${Bucket}${target}` }, { accessKeyId: KEY, secretAccessKey: SECRET }).path
  )
}

test(
  'every listing has its prefixes after its other entries',
  withBucket(async (s3) => {
    for (const Key of ['a.txt', 'b/1', 'c.txt', 'd/1']) {
      await s3.client.send(new PutObjectCommand({ Bucket, Key, Body: 'x' }))
      await s3.client.send(new CreateMultipartUploadCommand({ Bucket, Key }))
    }
    const listings = {
      'max-keys=9': 'Contents',
      'list-type=2': 'Contents',
      versions: 'Version',
      uploads: 'Upload'
    }
    for (const [query, name] of Object.entries(listings)) {
      const text = await (await fetch(presigned(s3, 'GET', `?${query}&delimiter=%2F`))).text()
      const names = text.match(new RegExp(`(?<=<)(${name}|CommonPrefixes)(?=>)`, 'g')) ?? []
      assert.equal([...names], [name, name, 'CommonPrefixes', 'CommonPrefixes'], query)
    }
  })
)

test(
  'a signed query sets the content type, and a header may repeat it but not differ',
  withBucket(async (s3) => {
    const url = presigned(s3, 'PUT', '/a?x-amz-acl=private&Content-Type=image%2Fpng')
    const put = async (acl: string) => {
      const response = await fetch(url, {
        method: 'PUT',
        body: Buffer.from('x'),
        headers: { 'x-amz-acl': acl }
      })
      await response.arrayBuffer()
      return response.status
    }
    assert.equal([await put('public-read'), await put('private')], [403, 200])
    assert.is((await s3.client.send(new HeadObjectCommand({ Bucket, Key: 'a' }))).ContentType, 'image/png')
  })
)

test('the id of an access key may contain slashes', () => {
  const { accessKeyId } = credentialOf(
    'ab/cd+ef/20270101/cairn/s3/aws4_request',
    'AuthorizationHeaderMalformed'
  )
  assert.is(accessKeyId, 'ab/cd+ef')
})

test.run()
