import { once } from 'node:events'
import { Agent, createServer, IncomingMessage, request, type ServerResponse } from 'node:http'
import { type AddressInfo, Socket } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { COPIED, discardBody, readBody, watchSender } from '../../src/http/request-body.ts'
import { toCairnError } from '../../src/http/streams.ts'

const LIMIT_MS = 20
const answer = suite('answer')

answer('a silent sender is disconnected, but not while its last piece is being processed', async () => {
  const { promise, resolve } = Promise.withResolvers<void>()
  let isCut = false
  const sender = watchSender(LIMIT_MS, () => {
    isCut = true
    resolve()
  })
  sender.pause()
  // others that began later are cut off, one after the other
  for (let i = 0; i < 4; i++) await new Promise<void>((over) => void watchSender(LIMIT_MS, over))
  assert.not.ok(isCut)
  sender.resume()
  await promise
})

answer('buffered pieces are not joined, and each is freed when the next is requested', async () => {
  const sent = Buffer.alloc(1_000_000, 'body')
  const server = createServer({ highWaterMark: 400_000 }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const asking = fetch(`http://127.0.0.1:${port}`, { method: 'POST', body: sent })
  const [req, res] = (await once(server, 'request')) as [IncomingMessage, ServerResponse]
  while (req.readableLength < 300_000) await new Promise((resolve) => setImmediate(resolve))
  const copies: Buffer[] = []
  let last: Uint8Array | undefined
  for await (const piece of readBody(req, COPIED)) {
    assert.ok(piece.length <= 65_536, `${piece.length} bytes`)
    assert.is(last?.length ?? 0, 0)
    copies.push(Buffer.from(Uint8Array.from(piece)))
    last = piece
  }
  assert.ok(Buffer.concat(copies).equals(sent))
  res.end()
  await asking
  server.close()
  server.closeAllConnections()
})

answer('a body that has arrived in pieces is read whole, and the connection stays usable', async () => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  for (const again of [false, true]) {
    const asking = request({ port, agent, method: 'POST', headers: { 'content-length': 10 } })
    asking.write('first')
    const [req, res] = (await once(server, 'request')) as [IncomingMessage, ServerResponse]
    while (req.readableLength < 5) await new Promise((resolve) => setImmediate(resolve))
    asking.end('later')
    while (!req.complete) await new Promise((resolve) => setImmediate(resolve))
    const copies: string[] = []
    for await (const piece of readBody(req, COPIED)) copies.push(Buffer.from(piece).toString())
    assert.is(copies.join(''), 'firstlater')
    res.end()
    const [answered] = (await once(asking, 'response')) as [IncomingMessage]
    assert.is(asking.reusedSocket, again)
    await once(answered.resume(), 'close')
  }
  agent.destroy()
  server.close()
})

/** A request of which these pieces have arrived. */
function arrived(headers: Record<string, string>, ...pieces: (string | null)[]): IncomingMessage {
  const req = Object.assign(new IncomingMessage(new Socket()), { headers, complete: pieces.includes(null) })
  for (const piece of pieces) req.push(piece)
  return req
}

const outcomeOf = (req: IncomingMessage): Promise<string> =>
  buffer(readBody(req)).then(String, (error) => error.code ?? error.name)

answer('a body fails unless its message has ended, has its declared length, and was read whole', async () => {
  assert.is(await outcomeOf(arrived({ 'content-length': '2' }, 'a', 'b', null)), 'ab')
  assert.is(await outcomeOf(arrived({ 'content-length': '3' }, 'a', 'b', null)), 'BAD_REQUEST')
  assert.is(await outcomeOf(Object.assign(arrived({}, 'a', null), { complete: false })), 'BAD_REQUEST')
  assert.is(await outcomeOf(arrived({}, 'a').destroy()), 'BAD_REQUEST')
  assert.is(await outcomeOf(arrived({}, 'a', 'b', null).destroy()), 'BAD_REQUEST')
  const begun = arrived({}, 'a', 'b', null)
  begun.read(1)
  assert.is(await outcomeOf(begun), 'RangeError')
})

answer('a reader that outlives its route fails, and does not hold up the rest of the body', async () => {
  const req = arrived({}, 'a')
  const outcome = outcomeOf(req)
  discardBody(req)
  assert.is(await outcome, 'BAD_REQUEST')
  assert.not.ok(req.isPaused())
})

answer('a full disk is reported as such, and other system errors as bugs', () => {
  const bugs: unknown[] = []
  const reported = (code: string) =>
    toCairnError(Object.assign(new Error(code), { code, syscall: 'write' }), (bug) => bugs.push(bug)).code
  assert.equal(['ENOSPC', 'EDQUOT', 'EROFS', 'EMFILE'].map(reported), [
    'FULL',
    'FULL',
    'READ_ONLY',
    'TOO_MANY_FILES'
  ])
  assert.equal(bugs, [])
  assert.is(reported('ENOENT'), 'INTERNAL')
  assert.is(bugs.length, 1)
})

answer.run()
