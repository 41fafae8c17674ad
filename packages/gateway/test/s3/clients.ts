import { createHmac, randomBytes } from 'node:crypto'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { GetObjectCommand, PutObjectCommand } from '@aws-sdk/client-s3'
import { Client } from 'minio'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { KEY, SECRET, withS3 } from '../support/s3.ts'

const clients = suite('other clients')

clients("MinIO's client works with signed chunks and presigned URLs", async () => {
  await withS3(async ({ serving, client }) => {
    const { hostname: endPoint, port } = new URL(serving.url)
    const minio = new Client({
      endPoint,
      port: Number(port),
      useSSL: false,
      accessKey: KEY,
      secretKey: SECRET
    })
    await minio.makeBucket('photos')
    const data = randomBytes(6 * 1024 * 1024)
    await minio.putObject('photos', 'a b/c+d', data, data.length, { 'x-amz-meta-of': 'minio' })
    assert.is((await minio.statObject('photos', 'a b/c+d')).metaData.of, 'minio')
    const { Body } = await client.send(new GetObjectCommand({ Bucket: 'photos', Key: 'a b/c+d' }))
    assert.equal(Buffer.from((await Body?.transformToByteArray()) ?? []), data)

    const kept = { 'x-amz-meta-of': 'a url', 'x-amz-checksum-crc32': 'AAAAAA==' }
    const put = await fetch(await minio.presignedUrl('PUT', 'photos', 'by url', 60, kept), {
      method: 'PUT',
      body: 'hello'
    })
    assert.is(put.status, 200)
    assert.is((await minio.statObject('photos', 'by url')).metaData.of, 'a url')
    const open = await minio.presignedUrl('PUT', 'photos', 'by url', 60, {
      'x-amz-acl': 'authenticated-read'
    })
    assert.is((await fetch(open, { method: 'PUT', body: 'hello' })).status, 501)
    const url = await minio.presignedGetObject('photos', 'by url', 60, {
      'response-content-type': 'text/x-url'
    })
    const got = await fetch(url)
    assert.equal([got.headers.get('content-type'), await got.text()], ['text/x-url', 'hello'])
    assert.is((await fetch(url.replace('by%20url', 'a%20b/c%2Bd'))).status, 403)
    const names = (await minio.listObjectsV2('photos', '', true).toArray()).map(({ name }) => name)
    assert.equal(names, ['a b/c+d', 'by url'])
    await minio.removeObjects('photos', ['a b/c+d', 'by url'])
    await minio.removeBucket('photos')
  })
})

clients('CreateBucket works without a body or length, as from curl -X PUT', async () => {
  await withS3(async ({ serving, buckets }) => {
    const { hostname, port, host } = new URL(serving.url)
    const expires = Math.ceil(Date.now() / 1_000) + 60
    const signed = createHmac('sha1', SECRET).update(`PUT\n\n\n${expires}\n/photos`).digest('base64')
    const query = new URLSearchParams({ AWSAccessKeyId: KEY, Expires: `${expires}`, Signature: signed })
    const socket = connect(Number(port), hostname)
    socket.write(`PUT /photos?${query} HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n\r\n`)
    assert.match(await text(socket), /^HTTP\/1.1 200 /)
    assert.equal((await buckets.list()).length, 1)
  })
})

clients('with Expect: 100-continue, an error precedes the body and the client can go on', async () => {
  await withS3(async ({ client, buckets }) => {
    await buckets.create('photos')
    const body = Buffer.alloc(3 * 1024 * 1024) // from 2 MiB, the AWS SDK sends Expect: 100-continue
    const to = (Bucket: string) => client.send(new PutObjectCommand({ Bucket, Key: 'a', Body: body }))
    try {
      await to('other')
      assert.unreachable()
    } catch (error) {
      assert.is((error as Error).name, 'NoSuchBucket')
    }
    await to('photos')
  })
})

clients.run()
