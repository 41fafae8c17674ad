/** Cross-origin browser clients, which the node recognises by the Origin header. */
// beside others
import { createClient } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { withWorld } from './support/world.ts'

const pages = suite('pages')

pages(
  'a put from a disallowed origin fails at once, and the error says how to allow it',
  withWorld(async (world) => {
    const { url, node } = await world.node()
    let calls = 0
    const client = createClient({
      url,
      token: node.token,
      fetch: (to, init = {}) => {
        calls++
        return fetch(to, { ...init, headers: { ...init.headers, origin: 'https://app.example' } })
      }
    })
    const error = await client.put('x').then(
      () => assert.unreachable(),
      (cause: unknown) => cause
    )
    assert.ok(CairnError.is(error, 'FORBIDDEN'), `${error}`)
    assert.match(`${error.hint}`, /cairn origin add/)
    assert.ok(calls <= 4, `${calls} calls`)
    await node.access.origins.add('https://app.example')
    assert.is((await client.put('x')).size, 1)
  })
)

pages(
  'a put token is enough for a put, and a name token for its name',
  withWorld(async (world) => {
    const { url, node } = await world.node()
    const { token } = await node.access.tokens.add({ may: ['put'] })
    const client = createClient({ url, token })
    const { cid } = await client.put('x')
    const error = await client.refs.set('photos', cid).then(
      () => assert.unreachable(),
      (cause: unknown) => cause
    )
    assert.ok(CairnError.is(error, 'FORBIDDEN'), `${error}`)
    assert.match(`${error.hint}`, /name:photos/)
  })
)

pages.run()
