import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createHttpServer, listen, rejectMalformedRequests } from '../../src/http/listen.ts'

/** The response to `sent`, or to a request that node:http rejected with `code`. */
async function answerTo(sent: string, code?: string): Promise<{ status: string; error: { code: string } }> {
  const server = createHttpServer({
    respond: async () => {},
    respondWithError: () => {},
    onBug: () => {},
    keepAliveMs: 1_000
  })
  rejectMalformedRequests(server)
  const { url, close } = await listen(server, { host: '127.0.0.1', port: 0 })
  try {
    const asker = connect(Number(new URL(url).port), '127.0.0.1')
    const [socket] = await once(server, 'connection')
    if (code !== undefined) server.emit('clientError', Object.assign(new Error(code), { code }), socket)
    else asker.write(sent)
    const [head = '', body = ''] = (await text(asker)).split('\r\n\r\n')
    return { status: head.split(' ')[1] ?? '', ...JSON.parse(body) }
  } finally {
    await close()
  }
}

const broken = suite('unparsable requests')

broken('a header timeout is retryable, and malformed input is not', async () => {
  const late = await answerTo('', 'ERR_HTTP_REQUEST_TIMEOUT')
  assert.equal([late.status, late.error.code], ['408', 'BUSY'])
  const other = await answerTo('\x16\x03\x01 hello\r\n\r\n')
  assert.equal([other.status, other.error.code], ['400', 'BAD_REQUEST'])
})

broken('an error while an error is sent closes the connection, and is reported as a bug', async () => {
  const bugs: unknown[] = []
  const server = createHttpServer({
    respond: () => Promise.reject(new Error('refused')),
    respondWithError: (_cause, _req, res) => void res.setHeader('location', '\n'),
    onBug: (error) => void bugs.push(error),
    keepAliveMs: 1_000
  })
  const { url, close } = await listen(server, { host: '127.0.0.1', port: 0 })
  try {
    assert.instance(await fetch(url).catch((error: unknown) => error), TypeError)
    assert.is(bugs.length, 1)
  } finally {
    await close()
  }
})

broken('an aborted response to HTTP/1.0 ends in a reset, and a complete one does not', async () => {
  const server = createHttpServer({
    async respond({ url }, res) {
      res.write('a part')
      if (url === '/complete') res.end()
      else await once(client, 'data').then(() => res.destroy())
    },
    respondWithError: () => {},
    onBug: () => {},
    keepAliveMs: 1_000
  })
  const { url, close } = await listen(server, { host: '127.0.0.1', port: 0 })
  let client: Socket
  const endOf = (path: string): Promise<string> => {
    client = connect(Number(new URL(url).port), '127.0.0.1').resume()
    client.write(`GET ${path} HTTP/1.0\r\n\r\n`)
    return once(client, 'close').then(
      () => 'closed',
      ({ code }) => code
    )
  }
  try {
    assert.equal([await endOf('/complete'), await endOf('/aborted')], ['closed', 'ECONNRESET'])
  } finally {
    await close()
  }
})

broken.run()
