/** Keep-alive for responses whose work outlasts the client's timeout for the first byte. */
// limit: 120 s

import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { carOf, cidOf, type UsageReport } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { loneNode } from '../support/lone.ts'
import { withToken } from '../support/served.ts'
import { serveNode } from '../support/splitting.ts'

const late = suite('slow responses')

const REPORT: UsageReport = {
  names: [],
  blocks: 3,
  bytes: 30,
  logicalBytes: 30,
  stored: { nodes: 1, bytes: 30, savedBytes: 0 },
  garbage: { blocks: 0, bytes: 0 }
}
/** Every response counts as slow at once, so machine load does not matter. */
const IMPATIENT = { linesMs: 0, blanksMs: 0, signMs: 1 }

interface Request {
  answer: Response
  reader: ReadableStreamDefaultReader<string>
  end: (how: { value: UsageReport } | { error: unknown }) => void
}

/** Sends a request whose work lasts until the test ends it. */
async function asking(accept: string, use: (requested: Request) => Promise<void>): Promise<void> {
  const node = loneNode()
  const { promise, resolve, reject } = Promise.withResolvers<UsageReport>()
  node.usage = ({ onProgress } = {}) => {
    onProgress?.({ blocks: 2 })
    return promise
  }
  const serving = await serveNode(node, { onStop: () => {}, patience: IMPATIENT })
  try {
    const answer = await fetch(`${serving.url}/v1/usage`, { headers: { accept, ...withToken(node) } })
    const body = answer.body as ReadableStream<Uint8Array<ArrayBuffer>>
    const reader = body.pipeThrough(new TextDecoderStream()).getReader()
    const end: Request['end'] = (how) => ('value' in how ? resolve(how.value) : reject(how.error))
    await use({ answer, reader, end })
  } finally {
    resolve(REPORT)
    await serving.close()
  }
}

async function rest({ reader }: Request): Promise<string> {
  let text = ''
  for (let next = await reader.read(); !next.done; next = await reader.read()) text += next.value
  return text
}

late('an NDJSON client gets progress, then the result', async () => {
  await asking('application/x-ndjson, application/json', async (requested) => {
    assert.is(requested.answer.status, 200)
    assert.is(requested.answer.headers.get('content-type'), 'application/x-ndjson')
    let text = ''
    while (!text.includes('"blocks":2')) text += (await requested.reader.read()).value
    requested.end({ value: REPORT })
    const lines = (text + (await rest(requested))).trim().split('\n')
    assert.equal(JSON.parse(lines.at(-1) ?? ''), { ...REPORT, done: true })
  })
})

late('an error arrives as a line with its retry time', async () => {
  await asking('application/x-ndjson', async (requested) => {
    requested.end({ error: new CairnError('BUSY', 'not now') })
    const last = JSON.parse((await rest(requested)).trim().split('\n').at(-1) ?? '')
    assert.is(last.error.code, 'BUSY')
    assert.is(last.retryAfter, 1)
  })
})

late('a JSON client gets the result after white space', async () => {
  await asking('*/*', async (requested) => {
    assert.is(requested.answer.headers.get('content-type'), 'application/json')
    const before = (await requested.reader.read()).value ?? ''
    assert.match(before, /^\n+$/)
    requested.end({ value: REPORT })
    assert.equal(JSON.parse(before + (await rest(requested))), REPORT)
  })
})

late('a late error aborts a JSON response', async () => {
  await asking('*/*', async (requested) => {
    requested.end({ error: new CairnError('TOO_LARGE', 'too many') })
    const cut = await rest(requested).then(
      () => 'whole',
      () => 'cut'
    )
    assert.is(cut, 'cut')
  })
})

late('the response to a slow upload begins as soon as its whole body has arrived', async () => {
  const node = loneNode()
  const gate = Promise.withResolvers<void>()
  const upload = node.upload
  node.upload = (id) => {
    const { put, ...rest } = upload(id)
    return { ...rest, put: (...supplied) => gate.promise.then(() => put(...supplied)) }
  }
  const serving = await serveNode(node, { onStop: () => {}, patience: IMPATIENT })
  const sending = new AbortController()
  try {
    const bytes = new TextEncoder().encode('a block')
    const car = await buffer(carOf([], [{ cid: cidOf(bytes), bytes }]))
    const headers = {
      authorization: `Bearer ${node.token}`,
      'content-type': 'application/vnd.ipld.car',
      accept: 'application/x-ndjson'
    }
    const url = `${serving.url}/v1/uploads/${'01'.repeat(16)}/blocks`
    let isAnswered = false
    const requested = request(url, { method: 'POST', headers, signal: sending.signal })
    const answered = once(requested, 'response').then(([response]) => {
      isAnswered = true
      return response as IncomingMessage
    })
    requested.write(car.subarray(0, 10))
    await fetch(`${serving.url}/healthz`)
    assert.not(isAnswered)
    requested.end(car.subarray(10))
    const answer = await answered
    assert.is(answer.statusCode, 200)
    gate.resolve()
    const last = (await buffer(answer)).toString().trim().split('\n').at(-1) ?? ''
    assert.is(JSON.parse(last).blocks, 1)
    assert.is(JSON.parse(last).done, true)
  } finally {
    sending.abort()
    gate.resolve()
    await serving.close()
  }
})

late('a quick result is plain JSON with its own status', async () => {
  const node = loneNode()
  const serving = await serveNode(node, { onStop: () => {} })
  try {
    const headers = { accept: 'application/x-ndjson, application/json', ...withToken(node) }
    const good = await fetch(`${serving.url}/v1/pins`, { headers })
    assert.is(good.headers.get('content-type'), 'application/json')
    assert.equal(await good.json(), { pins: [], all: true })
    const bad = await fetch(`${serving.url}/v1/status/nonsense`, { headers })
    assert.is(bad.status, 400)
  } finally {
    await serving.close()
  }
})

late.run()
