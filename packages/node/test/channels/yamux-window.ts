import type { MessageStream, Stream, StreamMuxer } from '@libp2p/interface'
import { multiaddrConnectionPair } from '@libp2p/utils'
import { yamux } from '@libp2p/yamux'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { GRANT_BYTES_LEAST, withBatchedWindowUpdates } from '../../src/channels/yamux-window.ts'

const MESSAGES = 100

/** Streams of two muxers in memory, and how many frames the second has sent. */
async function pair() {
  const [here, there] = multiaddrConnectionPair()
  let sent = 0
  const send = there.send.bind(there)
  there.send = (frame) => {
    sent++
    return send(frame)
  }
  const make = () => withBatchedWindowUpdates(yamux()())
  const from = make().createStreamMuxer(here)
  const to = make().createStreamMuxer(there)
  const came = new Promise<Stream>((resolve) =>
    to.addEventListener('stream', (event) => resolve(event.detail))
  )
  const out = await from.createStream()
  out.send(new Uint8Array(1))
  return { out, into: await came, sent: () => sent, muxers: [from, to] }
}

const window = suite('window')

window('small messages do not each cause a window update', async () => {
  const { out, into, sent, muxers } = await pair()
  for (let i = 0; i < MESSAGES; i++) {
    const arrived = new Promise((resolve) => into.addEventListener('message', resolve, { once: true }))
    out.send(new Uint8Array(100))
    await arrived
  }
  assert.ok(sent() < MESSAGES / 10, `${sent()} frames came back`)
  for (const muxer of muxers) muxer.abort(new Error('over'))
})

window('a stream carries many times its window, also when its reader pauses', async () => {
  const { out, into, muxers } = await pair()
  const wanted = 200 * GRANT_BYTES_LEAST
  const all = Promise.withResolvers<void>()
  let bytes = 0
  into.addEventListener('message', ({ data }) => {
    bytes += data.byteLength
    if (bytes >= wanted) all.resolve()
    if (into.readStatus !== 'readable') return
    into.pause()
    setImmediate(() => into.readStatus === 'paused' && into.resume())
  })
  const piece = new Uint8Array(GRANT_BYTES_LEAST - 1)
  for (let left = wanted; left > 0; left -= piece.length) {
    if (!out.send(piece))
      await new Promise((resolve) => out.addEventListener('drain', resolve, { once: true }))
  }
  await all.promise
  for (const muxer of muxers) muxer.abort(new Error('over'))
})

window('a muxer without the patched method is used as it is', () => {
  const muxer = Object.freeze({}) as StreamMuxer
  const factory = withBatchedWindowUpdates({ protocol: 'other', createStreamMuxer: () => muxer })
  assert.is(factory.createStreamMuxer({} as MessageStream), muxer)
})

window.run()
