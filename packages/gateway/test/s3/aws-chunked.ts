import { createHash } from 'node:crypto'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parseAddress } from '../../src/s3/address.ts'
import { readChunked } from '../../src/s3/aws-chunked.ts'
import { S3Error } from '../../src/s3/errors.ts'
import { type Chain, verifyV4 } from '../../src/s3/signature-v4.ts'

async function* pieces(bytes: Uint8Array, cuts: readonly number[]): AsyncGenerator<Uint8Array> {
  let at = 0
  for (const cut of [...cuts].sort((a, b) => a - b)) {
    const end = Math.min(cut, bytes.length)
    yield bytes.subarray(at, end)
    at = end
  }
  yield bytes.subarray(at)
}

async function read(
  bytes: Uint8Array,
  options: Parameters<typeof readChunked>[1],
  cuts: readonly number[] = []
): Promise<{ data: Buffer; trailers: Map<string, string> }> {
  const trailers = new Map<string, string>()
  const parts: Uint8Array[] = []
  for await (const part of readChunked(pieces(bytes, cuts), options, trailers)) parts.push(part)
  return { data: Buffer.concat(parts), trailers }
}

async function codeOf(answer: Promise<unknown>): Promise<string> {
  try {
    await answer
    return 'none'
  } catch (error) {
    return error instanceof S3Error ? error.code : String(error)
  }
}

/** AWS's documented example of chunk signing: 65 KiB of `a` in chunks of 64 KiB. */
async function example(): Promise<{ chain: Chain; body: Buffer }> {
  const headers = {
    host: 's3.amazonaws.com',
    'content-encoding': 'aws-chunked',
    'content-length': '66824',
    'x-amz-content-sha256': 'STREAMING-AWS4-HMAC-SHA256-PAYLOAD',
    'x-amz-date': '20130524T000000Z',
    'x-amz-decoded-content-length': '66560',
    'x-amz-storage-class': 'REDUCED_REDUNDANCY',
    authorization:
      'AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request,' +
      'SignedHeaders=content-encoding;content-length;host;x-amz-content-sha256;x-amz-date;' +
      'x-amz-decoded-content-length;x-amz-storage-class,' +
      'Signature=4f232c4386841ef735655705268965c44a0e4690baa4adea153f7db9fa80a0a9'
  }
  const secret = 'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY'
  const keys = { find: async () => ({ secret, readOnly: false }) }
  const address = parseAddress('/examplebucket/chunkObject.txt')
  const { chain } = await verifyV4({ ...address, method: 'PUT', headers }, keys, Date.UTC(2013, 4, 24))
  const piece = (size: number, signature: string): string =>
    `${size.toString(16)};chunk-signature=${signature}\r\n${'a'.repeat(size)}\r\n`
  const body = Buffer.from(
    piece(65_536, 'ad80c730a21e5b8d04586a2213dd63b9a0e99e0e2307b0ade35a65485a288648') +
      piece(1_024, '0055627c9e194cb4542bae2aa5492e3c1575bbb81b612b7d234b86a503ef5497') +
      piece(0, 'b6c6ea8a5354eaf15b3cb7646744f4275b71ea724fed81ceb9323e279d449df9')
  )
  return { chain, body }
}

const chunked = suite('readChunked')

chunked("AWS's example of signed chunks is accepted, and refused with one byte changed", async () => {
  const { chain, body } = await example()
  const { data } = await read(body, { chain, trailer: false }, [10, 70, 5_000])
  assert.is(data.toString(), 'a'.repeat(66_560))
  const changed = await example()
  changed.body[100] = 'b'.charCodeAt(0)
  assert.is(
    await codeOf(read(changed.body, { chain: changed.chain, trailer: false })),
    'SignatureDoesNotMatch'
  )
})

chunked('a signed trailer is accepted, and an unsigned one is refused', async () => {
  const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex')
  // A hash chain replaces the signatures, because this test checks their inputs.
  const chainOf = () => ({ next: (kind: string, hash: string) => sha256(kind + hash) })
  const sum = 'x-amz-checksum-crc32c:sOO8/Q==\n'
  const bodyOf = (signed: string, lineEnd = '\r\n'): Buffer =>
    Buffer.from(
      `1;chunk-signature=${sha256(`PAYLOAD${sha256('a')}`)}\r\na\r\n` +
        `0;chunk-signature=${sha256(`PAYLOAD${sha256('')}`)}\r\n` +
        `x-amz-checksum-crc32c:sOO8/Q==${lineEnd}` +
        `x-amz-trailer-signature:${sha256(`TRAILER${sha256(signed)}`)}\r\n\r\n`
    )
  for (const lineEnd of ['\r\n', '\n\r\n']) {
    const { trailers } = await read(bodyOf(sum, lineEnd), { chain: chainOf(), trailer: true })
    assert.is(trailers.get('x-amz-checksum-crc32c'), 'sOO8/Q==')
  }
  const forged = read(bodyOf('x-amz-checksum-crc32c:other\n'), { chain: chainOf(), trailer: true })
  assert.is(await codeOf(forged), 'SignatureDoesNotMatch')
})

chunked("the trailer of MinIO's Go client is accepted, and nothing may follow it", async () => {
  const body = '1\r\na\r\n0\r\nx-amz-checksum-crc32c:sOO8/Q==\n\r\n\r\n'
  const { data, trailers } = await read(Buffer.from(body), { trailer: true })
  assert.equal([data.toString(), trailers.get('x-amz-checksum-crc32c')], ['a', 'sOO8/Q=='])
  for (const more of ['more', '\r\n'.repeat(100)])
    assert.is(await codeOf(read(Buffer.from(body + more), { trailer: true })), 'MalformedTrailerError')
})

chunked('chunks decode to the sent bytes, however the network splits them', async () => {
  const cases = fc.record({
    data: fc.array(fc.uint8Array({ minLength: 1, maxLength: 40 }), { maxLength: 6 }),
    cuts: fc.array(fc.nat(300), { maxLength: 20 }),
    isAtEnd: fc.boolean()
  })
  await fc.assert(
    fc.asyncProperty(cases, async ({ data, cuts, isAtEnd }) => {
      const sent = data.flatMap((each) => [
        Buffer.from(`${each.length.toString(16)}\r\n`),
        each,
        Buffer.from('\r\n')
      ])
      const end = `0\r\nx-amz-checksum-crc32:AAAAAA==\r\n${isAtEnd ? '\r\n' : ''}`
      const got = await read(Buffer.concat([...sent, Buffer.from(end)]), { trailer: true }, cuts)
      assert.equal(got.data, Buffer.concat(data))
      assert.is(got.trailers.get('x-amz-checksum-crc32'), 'AAAAAA==')
    })
  )
})

chunked('a truncated, overlong or unchunked body is refused', async () => {
  const refused = [
    '',
    '5\r\nabc',
    '3\r\nabc',
    '3\r\nabcd\r\n0\r\n\r\n',
    'abc',
    '0\r\n\r\nmore',
    'f'.repeat(2_000)
  ]
  for (const body of refused)
    assert.is(await codeOf(read(Buffer.from(body), { trailer: false })), 'IncompleteBody', body.slice(0, 20))
})

chunked.run()
