// own process
// limit: 180 s
import { once } from 'node:events'
import { Agent, type IncomingMessage, request } from 'node:http'
import { connect } from 'node:net'
import { Readable } from 'node:stream'
import { GetObjectCommand, HeadObjectCommand, PutObjectCommand } from '@aws-sdk/client-s3'
import { CairnError, type ErrorCode } from '@cairn/core'
import type { Files } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { liveBytes } from '../support/live-bytes.ts'
import { createMemoryFiles } from '../support/memory.ts'
import { codeOf, withS3 } from '../support/s3.ts'

const MIB = 1024 * 1024
const OBJECT_MIB = 256

/** A file store that discards uploads and generates downloads. It calls `onQuarter` after each quarter. */
function hollowFiles(onQuarter: () => void): Files {
  const memory = createMemoryFiles()
  const quarterOf = (offset: number) => Math.floor(offset / ((OBJECT_MIB / 4) * MIB))
  const advance = (offset: number, length: number): number => {
    if (quarterOf(offset + length) > quarterOf(offset)) onQuarter()
    return offset + length
  }
  return {
    ...memory,
    async put(source, { onChunk } = {}) {
      let size = 0
      for await (const part of source) {
        size = advance(size, part.length)
        await onChunk?.(part)
      }
      return { ...(await memory.put(nothing())), size }
    },
    async *get(_, { range = { start: 0, end: OBJECT_MIB * MIB - 1 } } = {}) {
      for (let offset = range.start; offset <= range.end;) {
        // A new buffer, so that it counts for as long as it is held.
        const piece = Buffer.alloc(Math.min(MIB, range.end + 1 - offset))
        offset = advance(offset, piece.length)
        yield piece
      }
    }
  }
}

async function* nothing(): AsyncGenerator<Uint8Array> {}

const serve = suite('serveS3')

serve('an object above the memory limit is streamed in both directions', async () => {
  const before = liveBytes()
  const heldMib: number[] = []
  const files = hollowFiles(() => heldMib.push(Math.round((liveBytes() - before) / MIB)))
  await withS3(
    async ({ client, buckets }) => {
      await buckets.create('photos')
      const piece = new Uint8Array(MIB)
      const Body = Readable.from(Array.from({ length: OBJECT_MIB }, () => piece))
      const object = { Bucket: 'photos', Key: 'a' }
      await client.send(new PutObjectCommand({ ...object, Body, ContentLength: OBJECT_MIB * MIB }))
      const got = await client.send(new GetObjectCommand(object))
      let bytes = 0
      for await (const part of got.Body as AsyncIterable<Uint8Array>) bytes += part.length
      assert.is(bytes, OBJECT_MIB * MIB)
    },
    { files }
  )
  assert.ok(heldMib.length >= 8, 'both directions were measured')
  assert.ok(Math.max(...heldMib) < OBJECT_MIB / 4, `held ${heldMib.join(', ')} MiB`)
})

serve('a connection stays usable after a failed HEAD', async () => {
  await withS3(async ({ serving }) => {
    const agent = new Agent({ keepAlive: true, maxSockets: 1 })
    try {
      for (const again of [false, true]) {
        const requested = request(`${serving.url}/photos/a`, { method: 'HEAD', agent }).end()
        const [answer] = (await once(requested, 'response')) as [IncomingMessage]
        assert.is(answer.statusCode, 403)
        assert.is(requested.reusedSocket, again)
        await once(answer.resume(), 'close')
      }
    } finally {
      agent.destroy()
    }
  })
})

serve('network errors have their own codes, and a bug is reported to onBug', async () => {
  const codes: [ErrorCode, string, number][] = [
    ['FULL', 'InsufficientStorage', 507],
    ['TOO_FEW_REPLICAS', 'TooFewReplicas', 503],
    ['BLOCK_CORRUPT', 'DamagedCopies', 500],
    ['NO_PROVIDER', 'ServiceUnavailable', 503]
  ]
  for (const [code, name, status] of codes) {
    const files = {
      ...createMemoryFiles(),
      put: () => Promise.reject(new CairnError(code, 'it is so', { hint: 'wait' }))
    }
    await withS3(
      async ({ client, buckets }) => {
        await buckets.create('photos')
        try {
          await client.send(
            new PutObjectCommand({ Bucket: 'photos', Key: 'a', Body: new Uint8Array(3 * MIB) })
          )
          assert.unreachable()
        } catch (error) {
          const reported = error as { name: string; message: string; $metadata: { httpStatusCode: number } }
          assert.equal(
            [reported.name, reported.message, reported.$metadata.httpStatusCode],
            [name, 'it is so: wait', status]
          )
        }
      },
      { files }
    )
  }
  const reply: unknown[] = []
  const bug = new TypeError('a bug')
  const files = { ...createMemoryFiles(), put: () => Promise.reject(bug) }
  await withS3(
    async ({ client, buckets }) => {
      await buckets.create('photos')
      const put = client.send(new PutObjectCommand({ Bucket: 'photos', Key: 'a', Body: 'a' }))
      assert.is(await codeOf(put), 'InternalError')
    },
    { files, onBug: (error) => reply.push(error) }
  )
  assert.equal(reply, [bug])
})

serve('a response that fails midway does not look complete', async () => {
  const memory = createMemoryFiles()
  const files: Files = {
    ...memory,
    async *get() {
      yield Buffer.from('hel')
      throw new CairnError('BLOCK_CORRUPT', 'all copies are damaged')
    }
  }
  await withS3(
    async ({ client, buckets }) => {
      await buckets.create('photos')
      await client.send(new PutObjectCommand({ Bucket: 'photos', Key: 'a', Body: 'hello' }))
      try {
        const { Body } = await client.send(new GetObjectCommand({ Bucket: 'photos', Key: 'a' }))
        assert.unreachable(await Body?.transformToString())
      } catch (error) {
        assert.is((error as { code?: string }).code, 'ECONNRESET')
      }
      const { ContentLength } = await client.send(new HeadObjectCommand({ Bucket: 'photos', Key: 'a' }))
      assert.is(ContentLength, 5)
    },
    { files }
  )
})

serve('an unauthenticated upload is refused before its body has arrived', async () => {
  await withS3(async ({ serving }) => {
    const socket = connect(Number(new URL(serving.url).port), '127.0.0.1')
    await once(socket, 'connect')
    socket.write('PUT /photos/a HTTP/1.1\r\nhost: a\r\ncontent-length: 100\r\n\r\nhalf')
    let answer = ''
    for await (const piece of socket) {
      answer += piece
      if (answer.includes('</Error>')) break
    }
    assert.match(answer, /^HTTP\/1\.1 403 /)
    assert.match(answer, '<Code>AccessDenied</Code>')
  })
})

serve.run()
