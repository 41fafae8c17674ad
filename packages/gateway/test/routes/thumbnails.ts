// limit: 120 s
import { crc32, deflateSync } from 'node:zlib'
import { cidOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createThumbnails } from '../../src/routes/thumbnails.ts'

const test = suite('thumbnails')

/** A black PNG with one bit for each pixel, which is tiny however large it is when decoded. */
function png(side: number): Buffer {
  const number = (value: number) => Buffer.from(value.toString(16).padStart(8, '0'), 'hex')
  const chunk = (type: string, data: Buffer) => {
    const body = Buffer.concat([Buffer.from(type), data])
    return Buffer.concat([number(data.length), body, number(crc32(body))])
  }
  return Buffer.concat([
    Buffer.from('89504e470d0a1a0a', 'hex'),
    chunk('IHDR', Buffer.concat([number(side), number(side), Buffer.from([1, 0, 0, 0, 0])])),
    chunk('IDAT', deflateSync(Buffer.alloc(side * (1 + side / 8)))),
    chunk('IEND', Buffer.alloc(0))
  ])
}

test('a file is read and decoded once; a damaged or huge one is refused with the reason', async () => {
  let [file, reads] = [png(8), 0]
  async function* get() {
    reads++
    yield file
  }
  const thumbnails = createThumbnails({ files: { get } })
  const outcomeOf = (bytes: Buffer, size = bytes.length): Promise<string> => {
    file = bytes
    return thumbnails.of(cidOf(bytes), size, new AbortController().signal).then(
      (jpeg) => jpeg.toString('hex', 0, 2),
      (error) => `${error.code} ${error.message}`
    )
  }
  assert.equal(await Promise.all([outcomeOf(png(8)), outcomeOf(png(8))]), ['ffd8', 'ffd8'])
  assert.match(await outcomeOf(png(16), 1e9), /^BAD_REQUEST .* more than \d+ bytes/)
  assert.is(reads, 1)
  assert.match(await outcomeOf(png(8_000)), /^BAD_REQUEST .* more than \d+ pixels/)
  assert.match(await outcomeOf(png(16).subarray(0, 45)), /^BAD_REQUEST/)
})

test.run()
