/** Streamed calls against a server that never ends its response, or redirects. */
// own process
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Client, createClient } from '../../src/index.ts'

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

async function withServer(serve: RequestListener, test: (client: Client) => Promise<void>): Promise<void> {
  const server = createServer(serve).listen(0, '127.0.0.1')
  await once(server, 'listening')
  try {
    await test(createClient({ url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }))
  } finally {
    server.close().closeAllConnections()
  }
}

const calls = suite('streamed calls')

calls('a signal aborts a response after garbage collections', () => {
  const [stop, reason] = [new AbortController(), new Error('stopped')]
  let sendLine = (): unknown => undefined
  let lines = 0
  const onProgress = (): void => {
    collectGarbage()
    if (++lines === 5) stop.abort(reason)
    sendLine()
  }
  const serve: RequestListener = (_, res) => {
    sendLine = () => res.write(lines < 10 ? '{"blocks":1,"bytes":1}\n' : '{"left":true}\n')
    sendLine()
  }
  return withServer(serve, async (client) => {
    assert.is(await client.admin.leave({ signal: stop.signal, onProgress }).catch((error) => error), reason)
  })
})

calls('a redirect is not followed', () => {
  const paths: (string | undefined)[] = []
  const serve: RequestListener = ({ url }, res) => {
    paths.push(url)
    res.writeHead(307, { location: '/elsewhere' }).end()
  }
  return withServer(serve, async (client) => {
    assert.is(await client.admin.leave().catch(({ code }) => code), 'UNREACHABLE')
    assert.equal(paths, ['/v1/leave'])
  })
})

calls.run()
