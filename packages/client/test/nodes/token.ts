/** Normalization and validation of pasted tokens. */
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createNodes } from '../../src/nodes/nodes.ts'

const token = suite('token')
const TOKEN = 'zY9-_aB3'

/** The header that a node gets. */
async function sent(text: string): Promise<string | null> {
  let headers = new Headers()
  const nodes = createNodes([{ url: 'http://127.0.0.1:1', token: text }], async (_url, init) => {
    headers = new Headers(init?.headers)
    return Response.json({})
  })
  await nodes.anyJson({ path: '/' })
  return headers.get('authorization')
}

token('white space in a token is ignored', async () => {
  for (const text of [TOKEN, `${TOKEN}\n`, ` ${TOKEN}\r\n`, `${TOKEN.slice(0, 3)}\n  ${TOKEN.slice(3)}`]) {
    assert.is(await sent(text), `Bearer ${TOKEN}`)
  }
  assert.is(await sent(Buffer.from(`${TOKEN}\n`) as unknown as string), `Bearer ${TOKEN}`)
})

token('a token with an invalid character is rejected before any request', async () => {
  for (const text of ['“abc”', 'a\u0000b', 'é']) {
    const error = await sent(text).catch((cause: unknown) => cause)
    assert.ok(CairnError.is(error, 'BAD_CONFIG'), text)
  }
})

token.run()
