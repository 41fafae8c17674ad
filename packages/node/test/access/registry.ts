// limit: 180 s
/** Tokens and sign-ins on real nodes. `gateway/test/http/shared-tokens.ts` covers what needs a clock. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type CairnError, KEYS_BUCKET, type PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { eventually, openNodes } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const registry = suite('the tokens of a private network')

const verdictOf = ({ credentials }: CairnNode, token: string): Promise<string> =>
  credentials.authenticate(token).then(
    (found) => (found === undefined ? 'unknown' : `${found.may}${found.issuedElsewhere ? ' elsewhere' : ''}`),
    (error: CairnError) => error.code
  )

async function becomes(node: CairnNode, token: string, expected: string): Promise<void> {
  let last = ''
  const holds = async () => {
    last = await verdictOf(node, token)
    return last === expected
  }
  await eventually(holds, () => `${node.name} says ${expected}, not ${last}`)
}

registry(
  'tokens follow the network through a restart, an expulsion and the loss of the quorum',
  scoped(async (use) => {
    const net = use(await openNodes(3, { config: { suspicionMinMs: 60_000 } }))
    const [a, b, c] = [net.at(0), net.at(1), net.at(2)]
    const shared = await a.client.admin.tokens.add({ may: ['read'], label: 'app' })
    const local = await a.client.admin.tokens.add({ may: ['put'], local: true })
    assert.equal([await verdictOf(a, shared.token), await verdictOf(a, local.token)], ['read', 'put'])
    assert.is(await verdictOf(b, local.token), 'unknown')
    for (const node of [b, c]) await becomes(node, a.token, 'all elsewhere')
    await becomes(a, c.token, 'all elsewhere')

    const root = async () => {
      const ref = await a.refs.get({ owner: a.network.owner as PeerId, name: KEYS_BUCKET }, { latest: true })
      return `${ref?.root}`
    }
    const [rootBefore, usedMs] = [await root(), Date.now() + 1]
    await eventually(async () => Date.now() >= usedMs, 'a later millisecond')
    assert.is(await verdictOf(c, shared.token), 'read elsewhere')
    const lastUse = async (node: CairnNode) =>
      (await node.client.admin.tokens.list()).find(({ label }) => label === 'app')?.lastUsedMs ?? 0
    await eventually(async () => (await lastUse(a)) >= usedMs, 'the latest use of any node is listed')
    assert.is(await root(), rootBefore, 'a use is no commit')

    const code = a.credentials.addSignInCode()
    const browser = (await b.credentials.signIn(code)) as string
    assert.is(await verdictOf(c, browser), 'all elsewhere')
    assert.is(await a.credentials.signIn(code), undefined, 'a code works once in the whole network')

    await a.stop()
    await rm(join(net.home(0), 'token'))
    const renewed = await net.restart(0)
    await becomes(b, renewed.token, 'all elsewhere')
    assert.is(await verdictOf(b, a.token), 'unknown', 'a replaced token is revoked')

    const thiefsCode = b.credentials.addSignInCode({ may: ['all'], issuedElsewhere: true })
    await b.expel(c.id, { force: true })
    for (const node of [renewed, b]) {
      await becomes(node, c.token, 'unknown')
      await becomes(node, browser, 'unknown')
    }
    await becomes(b, shared.token, 'read elsewhere')
    assert.is(await b.credentials.signIn(thiefsCode), undefined)

    await net.stopAll()
    const alone = await net.restart(0)
    const [own, ofMember, ofApp, ofLocal, signedIn, added] = await Promise.all([
      ...[alone.token, b.token, shared.token, local.token].map((token) => verdictOf(alone, token)),
      alone.credentials.signIn(alone.credentials.addSignInCode()),
      alone.client.admin.tokens.add({ may: ['read'] }).catch((error: CairnError) => error.code)
    ])
    assert.equal([own, ofLocal, await verdictOf(alone, `${signedIn}`)], ['all', 'put', 'all'])
    await alone.client.admin.tokens.rm(`${(await alone.credentials.authenticate(`${signedIn}`))?.id}`)
    assert.is(await verdictOf(alone, `${signedIn}`), 'TOO_FEW_REPLICAS', 'it is no local sign-in any more')
    assert.equal([ofMember, ofApp, added], Array(3).fill('TOO_FEW_REPLICAS'))
    const [saved] = await alone.credentials.withLastUse([shared])
    assert.ok((saved?.lastUsedMs ?? 0) >= usedMs, 'the last use survives a restart')
    await alone.client.admin.tokens.rm(local.id)
    assert.equal(await alone.client.admin.tokens.list({ local: true }), [])
  })
)

registry(
  'in an open network a token is valid on its own node only',
  scoped(async (use) => {
    const net = use(await openNodes(2, { create: { open: true, replicas: 2 } }))
    const { token, local } = await net.at(0).client.admin.tokens.add({ may: ['read'] })
    await net.at(0).client.admin.tokens.list()
    assert.equal([local, await verdictOf(net.at(0), token)], [true, 'read'])
    for (const one of [token, net.at(0).token]) assert.is(await verdictOf(net.at(1), one), 'unknown')
  })
)

registry(
  'among friends each sign-in has a token of its own, which survives a restart unless it is revoked',
  scoped(async (use) => {
    const net = use(await openNodes(1, { create: { personal: true } }))
    const { credentials, client } = net.at(0)
    const signIn = async () => `${await credentials.signIn(credentials.addSignInCode())}`
    const tokens = [await signIn(), await signIn()]
    const listed = await client.admin.tokens.list()
    assert.equal(
      listed.map(({ signIn, local }) => signIn && local),
      [true, true]
    )
    await client.admin.tokens.rm(`${listed[0]?.id}`)
    const verdicts = (node: CairnNode) => Promise.all(tokens.map((token) => verdictOf(node, token)))
    assert.equal(await verdicts(net.at(0)), ['unknown', 'all'])
    await net.stopAll()
    assert.equal(await verdicts(await net.restart(0)), ['unknown', 'all'])
  })
)

registry.run()
