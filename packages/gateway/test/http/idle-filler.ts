import { randomBytes } from 'node:crypto'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { trickleWhileIdle } from '../../src/http/idle-filler.ts'

test('a body trickles while its source waits, and is unchanged', async () => {
  const body = randomBytes(3_010)
  const received: Buffer[] = []
  let resume = (): void => {}
  async function* source() {
    const reused = Buffer.alloc(1_000)
    for (let at = 0; at < body.length; at += reused.length) {
      const length = body.copy(reused, 0, at)
      if (at > 0)
        await new Promise<void>((resolve) => {
          resume = resolve
        })
      yield reused.subarray(0, length)
    }
  }
  for await (const piece of trickleWhileIdle(source(), body.length, 1).pieces) {
    received.push(Buffer.from(piece))
    if (received.slice(-3).every(({ length }) => length === 1)) resume()
  }
  assert.ok(body.equals(Buffer.concat(received)))
})

test.run()
