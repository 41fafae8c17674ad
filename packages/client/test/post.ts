import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { setTimeout as wait } from 'node:timers/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createNodes, jsonPost } from '../src/nodes/nodes.ts'
import { post } from '../src/nodes/post.node.ts'
import { jsonOf, type RawResponse } from '../src/nodes/responses.ts'

const posting = suite('post')
const CHUNKED =
  'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\na;x=1\r\n0123456789\r\n0\r\nt: x\r\n\r\n'

/** A server that answers the nth request with the pieces in `answers`. */
async function serve(
  answers: (string[] | 'close')[],
  act: (url: string, sockets: Socket[]) => Promise<void>
) {
  const sockets: Socket[] = []
  let requested = 0
  const server = createServer((socket) => {
    sockets.push(socket)
    socket.on('error', () => {})
    socket.on('data', async () => {
      const answer = answers[requested++] ?? 'close'
      if (answer === 'close') return void socket.end()
      for (const piece of answer) await new Promise((done) => socket.write(piece, 'latin1', done))
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  try {
    await act(`http://127.0.0.1:${(server.address() as AddressInfo).port}/v1/blocks`, sockets)
  } finally {
    for (const socket of sockets) socket.destroy()
    server.close()
  }
}

async function until(is: () => boolean): Promise<void> {
  for (let i = 0; i < 6_000 && !is(); i++) await wait(10)
  assert.ok(is(), 'it is sent within a minute')
}

async function ask(
  url: string,
  signal = new AbortController().signal,
  body: string | Uint8Array = '{}'
): Promise<string> {
  const posted = await post?.(url, { headers: { 'x-one': 'two' }, body, signal })
  let text = `${posted?.status} `
  for await (const piece of posted?.pieces ?? []) text += Buffer.from(piece).toString()
  return text
}

async function failureOf(promise: Promise<unknown>): Promise<Error> {
  return await promise.then(
    () => assert.unreachable('it succeeded') as never,
    (error) => error
  )
}

posting('a chunked response is parsed with any fragmentation, over one socket', async () => {
  const cuts = Array.from(CHUNKED, (_, at) => [CHUNKED.slice(0, at), CHUNKED.slice(at)])
  await serve([...cuts, [...CHUNKED]], async (url, sockets) => {
    for (let i = 0; i <= cuts.length; i++) assert.is(await ask(url), '200 abc0123456789')
    assert.is(sockets.length, 1)
  })
})

posting('Content-Length, close-delimited and informational responses are parsed', async () => {
  const early = 'HTTP/1.1 103 Early Hints\r\nlink: x\r\n\r\nHTTP/1.1 404 No\r\ncontent-length: 4\r\n\r\nnone'
  await serve([[early], ['HTTP/1.1 200 OK\r\n\r\nall', ' of it']], async (url, sockets) => {
    assert.is(await ask(url), '404 none')
    const full = ask(url)
    while (sockets[0]?.bytesWritten !== early.length + 28) await new Promise((done) => setImmediate(done))
    sockets[0].end()
    assert.is(await full, '200 all of it')
  })
})

posting('a large response of known length is read into one buffer, where its pieces stay valid', async () => {
  const body = randomBytes(3_000_000).toString('latin1')
  const answer = `HTTP/1.1 200 OK\r\ncontent-length: ${body.length}\r\n\r\n${body}`
  await serve([[answer], [answer]], async (url, sockets) => {
    const full = { headers: {}, body: '{}', signal: new AbortController().signal }
    for (const sharedMemory of [false, true]) {
      const posted = await post?.(url, { ...full, sharedMemory })
      const pieces: Uint8Array[] = []
      for await (const piece of posted?.pieces ?? []) pieces.push(piece)
      assert.ok(posted?.lasts)
      assert.is(Buffer.concat(pieces).toString('latin1'), body, `shared memory: ${sharedMemory}`)
      const [first] = pieces as [Uint8Array]
      assert.is(first.buffer instanceof SharedArrayBuffer, sharedMemory)
      assert.ok(pieces.every(({ buffer }) => buffer === first.buffer))
    }
    assert.is(sockets.length, 1)
  })
})

const BAD = [
  ['no HTTP', 'SSH-2.0-x\r\n\r\n'],
  ['a head without an end', `HTTP/1.1 200 OK\r\n${'x: y\r\n'.repeat(10_000)}`],
  ['a header that is none', 'HTTP/1.1 200 OK\r\nno colon\r\n\r\n'],
  ['two lengths', 'HTTP/1.1 200 OK\r\ncontent-length: 4\r\ncontent-length: 5\r\n\r\nabcde'],
  ['a length and chunks', CHUNKED.replace('Transfer', 'content-length: 3\r\nTransfer')],
  ['a coding that is not known', 'HTTP/1.1 200 OK\r\ntransfer-encoding: gzip, chunked\r\n\r\n0\r\n\r\n'],
  ['a chunk without a length', CHUNKED.replace('\r\n3\r\n', '\r\n-3\r\n')],
  ['a chunk of another length', CHUNKED.replace('\r\n3\r\n', '\r\n2\r\n')]
] as const

for (const [name, answer] of BAD) {
  posting(`${name} is refused, and its connection is closed`, async () => {
    await serve([[answer], ['HTTP/1.1 200 OK\r\ncontent-length: 1\r\n\r\n!']], async (url, sockets) => {
      await failureOf(ask(url))
      assert.is(await ask(url), '200 !')
      assert.is(sockets.length, 2)
    })
  })
}

posting('a truncated response is an error', async () => {
  await serve(
    [[CHUNKED.slice(0, -8)], ['HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\n!']],
    async (url, sockets) => {
      for (const nth of [0, 1]) {
        const failure = failureOf(ask(url))
        await until(() => (sockets[nth]?.bytesWritten ?? 0) > 0)
        sockets[nth]?.end()
        assert.match((await failure).message, 'during the response')
      }
    }
  )
})

posting('a request on a stale keep-alive socket is retried', async () => {
  const answer = ['HTTP/1.1 200 OK\r\ncontent-length: 1\r\n\r\n!']
  await serve([answer, 'close', answer], async (url, sockets) => {
    assert.is(await ask(url), '200 !')
    assert.is(await ask(url), '200 !')
    assert.is(sockets.length, 2)
  })
})

posting('a request that is not idempotent is never sent twice', async () => {
  const answer = ['HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}']
  await serve([answer, 'close', answer], async (url) => {
    const nodes = createNodes([{ url }], () => Promise.reject(new Error('fetch was used')), { post })
    assert.equal(await nodes.anyJson(jsonPost('/', {})), {})
    assert.match(await nodes.anyJson(jsonPost('/', {})).then(String, String), 'the connection closed')
  })
})

posting('a body arrives intact, and a body refused early never leaks into the next request', async () => {
  const body = randomBytes(32 * 1024 * 1024) // more than the socket buffers hold
  const answer = 'HTTP/1.1 200 OK\r\ncontent-length: 1\r\n\r\n!'
  const sockets: Socket[] = []
  const server = createServer((socket) => {
    sockets.push(socket)
    socket.on('error', () => {})
    const [first, came] = [sockets.length === 1, createHash('sha256')]
    let length = 0
    socket.on('data', (bytes: Buffer) => {
      const head = length === 0 ? bytes.indexOf('\r\n\r\n') + 4 : 0
      length += bytes.length - head
      came.update(bytes.subarray(head))
      if (first) socket.pause()
      if (first) socket.write(answer)
      else if (length === body.length) socket.write(`HTTP/1.1 200 OK\r\n\r\n${came.digest('hex')}`)
      if (!first && length === body.length) socket.end()
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  try {
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/v1/uploads`
    assert.is(await ask(url, undefined, body), '200 !')
    assert.is(await ask(url, undefined, body), `200 ${createHash('sha256').update(body).digest('hex')}`)
    assert.is(sockets.length, 2)
  } finally {
    for (const socket of sockets) socket.destroy()
    server.close()
  }
})

posting('an abort closes the connection at once', async () => {
  await serve([['HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\n!']], async (url, sockets) => {
    const gone = new AbortController()
    const failure = failureOf(ask(url, gone.signal))
    await until(() => (sockets[0]?.bytesWritten ?? 0) > 0)
    const closed = new Promise((done) => sockets[0]?.on('close', done))
    gone.abort(new Error('enough'))
    assert.is((await failure).message, 'enough')
    await closed
  })
})

posting('a header cannot contain a line break', async () => {
  const requested = { headers: { a: 'b\r\nc: d' }, body: '', signal: new AbortController().signal }
  assert.instance(await failureOf(post?.('http://127.0.0.1:1/', requested) as Promise<unknown>), TypeError)
})

posting('a request without a body uses GET', async () => {
  const server = createHttpServer(({ method, url }, res) => res.end(`${method} ${url}`))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  try {
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/v1/status?a=b`
    const { signal } = new AbortController()
    const answer = await post?.(url, { method: 'GET', headers: {}, body: '', signal })
    const pieces: Uint8Array[] = []
    for await (const piece of answer?.pieces ?? []) pieces.push(Uint8Array.from(piece))
    assert.is(Buffer.concat(pieces).toString(), 'GET /v1/status?a=b')
  } finally {
    server.close()
    server.closeAllConnections()
  }
})

posting('a stalled response of any kind times out', async () => {
  const answers = ['application/json', 'application/x-ndjson'].map((type) => [
    `HTTP/1.1 200 OK\r\nContent-Type: ${type}\r\nContent-Length: 100\r\n\r\n{"a":`
  ])
  await serve(answers, async (url) => {
    for (const _ of answers) {
      const idleAbort = new AbortController()
      const answer = (await post?.(url, { headers: {}, body: '', signal: idleAbort.signal })) as RawResponse
      const how = { url, idleAbort, caller: undefined, onProgress: undefined, idleMs: 20 }
      assert.match(
        (await failureOf(jsonOf(answer, how))).message,
        /lost the connection to .*: silent for 0.02 s/
      )
    }
  })
})

posting.run()
