/** Cancellation and backpressure: an aborted transfer stops at once, and a slow peer holds up few others. */
// limit: 120 s
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { cidOf } from '@cairn/blocks'
import { type Client, createClient } from '@cairn/client'
import { ANSWERING_BYTES, type Serving, serveNode } from '@cairn/gateway'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Nodes, openNodes, shellOf } from '../../packages/node/test/support/nodes.ts'
import { eventually } from '../support/eventually.ts'
import { BARE, randomBytes } from './support/world.ts'

const MIB = 1024 * 1024
/** Far longer than cancellation takes, and far shorter than the 15 s after which a put stops retrying. */
const AT_ONCE_MS = 8_000
/** Deadline for steps that are instant on an idle machine. */
const LIMIT_MS = 60_000
/** Kernel buffer space for an unread response, in both sockets. */
const SOCKET_BYTES = 8 * MIB
/** Larger than all buffers on the path combined. */
const FILE_MIB = 64
/** Allowance for the claims that accompany a few blocks, and for the roots. */
const CLAIMS_BYTES = 20_000

const flow = suite('flow')

interface Site {
  net: Nodes
  serving: Serving
  client: Client
}

/** Starts nodes with the given replication factor. The first serves HTTP. */
function site(nodes: number, replicas: number, body: (site: Site) => Promise<void>): () => Promise<void> {
  return async () => {
    const net = await openNodes(nodes, { create: { open: false, replicas } })
    try {
      const serving = await serveNode(net.at(0), { onStop: () => {} })
      try {
        await body({ net, serving, client: createClient({ url: serving.url, token: net.at(0).token }) })
      } finally {
        await serving.close()
      }
    } finally {
      await net[Symbol.asyncDispose]()
    }
  }
}

/** Bytes buffered by all nodes and the API. */
function held({ net, serving }: Site): number {
  const { sending, answering } = serving.held()
  const each = net.nodes.map((node) => {
    const { puttingBytes, receivingBytes, readingBytes } = node.flow()
    return puttingBytes + receivingBytes + readingBytes
  })
  return each.reduce((a, b) => a + b, sending + answering)
}

/** Waits until nothing is buffered for several polls, since a cancellation may still be in flight. */
async function idle(at: Site, limitMs = LIMIT_MS): Promise<void> {
  let attempts = 0
  await eventually('nothing is held', limitMs, (report) => {
    report(`${held(at)} bytes`)
    attempts = held(at) === 0 ? attempts + 1 : 0
    return attempts > 3 || undefined
  })
}

const served = ({ net }: Site) => net.at(1).flow().servedBytes

flow(
  'an aborted get stops at both ends',
  site(2, 1, async (at) => {
    const { cid } = await at.client.put(randomBytes(40 * MIB), BARE)
    await idle(at)
    const abort = new AbortController()
    const failed = await (async () => {
      for await (const _ of await at.client.get(cid, { signal: abort.signal })) abort.abort()
    })().catch((error) => error)
    assert.instance(failed, Error)
    await idle(at, AT_ONCE_MS)
    const sent = served(at)
    const onOther = (await at.net.at(1).status()).usage.bytes
    assert.ok(sent < onOther, `${sent} of ${onOther} bytes were sent`)
    const other = await at.client.put(randomBytes(3 * MIB, 7), BARE)
    await (await at.client.get(other.cid)).bytes()
    assert.ok(served(at) - sent <= 3 * MIB + CLAIMS_BYTES, 'nothing of the first is sent any more')
  })
)

flow(
  'an aborted put stops at both ends',
  site(2, 2, async (at) => {
    const abort = new AbortController()
    let taken = 0
    function* endless() {
      for (;;) yield randomBytes(MIB, taken++)
    }
    const put = at.client.put(endless(), { ...BARE, signal: abort.signal })
    const failed = Promise.resolve(put).catch((error: unknown) => error)
    const under = () => at.net.at(0).flow().puttingBytes > 4 * MIB || undefined
    await eventually('some of it is on its way', LIMIT_MS, under)
    abort.abort()
    assert.instance(await failed, Error)
    await idle(at, AT_ONCE_MS)
    const before = taken
    await at.client.put('another', BARE)
    assert.is(taken, before, 'nothing more is read')
    // At most the chunks that were read before the abort, and the second put.
    const { blocks } = (await at.net.at(1).status()).usage
    assert.ok(blocks <= taken + 1, `${blocks} blocks of ${taken} MiB have arrived`)
  })
)

flow(
  'a stalled or slow reader uses bounded memory and blocks no other reader',
  site(2, 1, async (at) => {
    const file = randomBytes(FILE_MIB * MIB)
    await at.client.put(file, BARE)
    await idle(at)
    const cids = Array.from({ length: FILE_MIB }, (_, i) => `${cidOf(file.subarray(i * MIB, (i + 1) * MIB))}`)
    let most = 0
    const check = (): number => {
      const bytes = held(at)
      most = Math.max(most, bytes)
      return bytes
    }
    const slow = await answerOf(at.serving.url, cids)
    let seen = -1
    await eventually('it has come to a stop', LIMIT_MS, () => {
      const now = served(at)
      const stands = check() > 0 && now === seen
      seen = now
      return stands || undefined
    })
    for (let i = 0; i < 40; i++) {
      slow.read(10_000) ?? (await once(slow, 'readable'))
      check()
    }
    const quick = await at.client.put(randomBytes(9 * MIB, 5), BARE)
    assert.is((await (await at.client.get(quick.cid)).bytes()).length, 9 * MIB)
    let bytes = 40 * 10_000
    for await (const piece of slow as AsyncIterable<Uint8Array>) {
      bytes += piece.length
      check()
    }
    assert.ok(bytes > FILE_MIB * MIB, `${bytes} bytes came`)
    assert.ok(most <= 2 * ANSWERING_BYTES + SOCKET_BYTES, `${most} bytes were held`)
    await idle(at)
  })
)

flow(
  'range reads and seeks transfer only the covered blocks, over HTTP and between nodes',
  site(2, 1, async (at) => {
    let came = 0
    const counting = async (input: string, init?: RequestInit): Promise<Response> => {
      const response = await fetch(input, init)
      const count = new TransformStream<Uint8Array, Uint8Array>({
        transform(piece, out) {
          came += piece.length
          out.enqueue(piece)
        }
      })
      return new Response(response.body?.pipeThrough(count) ?? null, response)
    }
    const reader = createClient({ url: at.serving.url, fetch: counting })
    const file = randomBytes(30 * MIB)
    const { cid } = await at.client.put(file, BARE)
    const before = served(at)
    for (const [i, start] of [17, 3, 25].map((mib) => mib * MIB - 5).entries()) {
      const got = await reader.get(cid, { range: { start, end: start + 9 } })
      assert.ok(Buffer.from(await got.bytes()).equals(file.subarray(start, start + 10)))
      // Two leaves, and possibly the root again.
      const most = (i + 1) * (2 * MIB + CLAIMS_BYTES)
      assert.ok(came < most, `${came} bytes came for ${i + 1} ranges of 10 bytes`)
      assert.ok(served(at) - before < most, `${served(at) - before} bytes between the nodes`)
    }
  })
)

flow(
  'a hundred concurrent uploads get BUSY above the limit, and all eventually succeed',
  site(1, 1, async (at) => {
    // No upload ends before one has been refused, or a fast node would never reach its limit.
    const refused = Promise.withResolvers<void>()
    const { uploads } = shellOf(at.net.at(0))
    const { put } = uploads
    uploads.put = (...request) => refused.promise.then(() => put(...request))
    const watching = async (input: string, init?: RequestInit): Promise<Response> => {
      const response = await fetch(input, init)
      if (response.status === 503) refused.resolve()
      return response
    }
    const options = { url: at.serving.url, token: at.net.at(0).token, fetch: watching }
    await Promise.all(
      Array.from({ length: 100 }, async (_, i) => {
        const { replicas } = await createClient(options).put(randomBytes(MIB, i + 1), BARE)
        assert.is(replicas, 1)
      })
    )
    await idle(at)
  })
)

/** Requests blocks and returns the response unread. */
async function answerOf(url: string, cids: readonly string[]): Promise<IncomingMessage> {
  const requested = request(`${url}/v1/blocks`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' }
  })
  requested.end(JSON.stringify({ cids }))
  const [answer] = (await once(requested, 'response')) as [IncomingMessage]
  return answer
}

flow.run()
