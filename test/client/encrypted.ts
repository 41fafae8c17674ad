/** Encrypted files stored through nodes that cannot read them and may be dishonest. */
// beside others
import { createClient } from '@cairn/client'
import { createNode } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { serveNode } from '../../packages/gateway/test/support/splitting.ts'
import { clientOf, randomBytes, withWorld } from './support/world.ts'

const MIB = 1024 * 1024
const SECRETS = { secrets: [randomBytes(32, 7)], encrypt: true }

const encrypted = suite('client encryption')

encrypted(
  'a corrupt copy of an encrypted block is detected, and the next node is asked',
  withWorld(async (world) => {
    const [one, two] = [await world.node(), await world.node()]
    const bytes = randomBytes(6 * MIB)
    const { cid } = await clientOf([[one.url, one.node]], SECRETS).put(bytes)
    await clientOf([[two.url, two.node]], SECRETS).put(bytes)
    const bad = await world.proxy(one.url, { type: 'flip', at: 700_000, towards: 'client' })
    const cairn = clientOf(
      [
        [bad.url, one.node],
        [two.url, two.node]
      ],
      SECRETS
    )
    assert.ok(Buffer.from(await (await cairn.get(cid)).bytes()).equals(bytes))
    assert.ok(bad.done > 0)
    const alone = clientOf([[bad.url, one.node]], SECRETS)
    const output = await (await alone.get(cid)).bytes().then(
      () => 'nothing',
      (error: Error) => error.message
    )
    assert.match(output, /do not match the hash of block/)
  })
)

encrypted('a client without the secret replaces an encrypted state only if it says so', async () => {
  const node = await createNode({ home: ':memory:' })
  const { url, close } = await serveNode(node, { onStop: () => {} })
  try {
    const [owner, other] = [createClient({ url, token: node.token, ...SECRETS }), node.client]
    const first = await other.put('plain', { ref: 'notes' })
    await owner.put('secret', { ref: 'notes' })
    const codeOf = (put: Promise<unknown>) => put.catch(({ code }) => code)
    assert.is(await codeOf(other.put('plain', { ref: 'notes' })), 'WRONG_SECRET')
    assert.is(await codeOf(other.putDir([{ path: 'a', content: 'plain' }], { ref: 'notes' })), 'WRONG_SECRET')
    assert.is(await (await owner.get('notes')).text(), 'secret')
    await owner.refs.set('notes', first.cid)
    assert.is(await codeOf(other.put('plain', { ref: 'notes' })), 'WRONG_SECRET', 'also after a rollback')
    await other.put('plain', { ref: 'notes', encrypt: false })
    await other.put('still plain', { ref: 'notes' })
  } finally {
    await close()
    await node.stop()
  }
})

encrypted.run()
