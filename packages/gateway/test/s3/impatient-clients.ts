/** Uploads to a node whose line is too slow for the client's socket timeouts. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { readBody } from '../../src/http/request-body.ts'
import { keepAliveIfImpatient } from '../../src/s3/impatient-clients.ts'
import { until } from '../support/served.ts'

test('while storing is blocked, only the AWS CLI gets interim responses and has its part read', async () => {
  const part = randomBytes(8 * 1024 * 1024)
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const upload = async (agent: string) => {
    const interim: number[] = []
    const sent = request({
      host: '127.0.0.1',
      port,
      method: 'PUT',
      agent: false,
      headers: { 'user-agent': agent }
    })
    sent.on('information', ({ statusCode }) => interim.push(statusCode)).end(part)
    const [req, res] = (await once(server, 'request')) as [IncomingMessage, ServerResponse]
    keepAliveIfImpatient(req, res, 2)
    const body = readBody(req)
    const first = await body.next()
    const finish = async (): Promise<void> => {
      assert.ok(part.equals(Buffer.concat([first.value, await buffer(body)])))
      res.end()
      await buffer((await once(sent, 'response'))[0])
    }
    return { req, interim, finish }
  }
  try {
    const [rclone, aws] = [await upload('rclone/v1.60.1'), await upload('aws-cli/2.17.0')]
    await until(() => aws.req.complete && aws.interim.length > 5)
    assert.equal([...new Set(aws.interim)], [100])
    assert.equal([rclone.req.complete, rclone.interim], [false, []])
    await Promise.all([aws.finish(), rclone.finish()])
  } finally {
    server.close().closeAllConnections()
  }
})

test.run()
