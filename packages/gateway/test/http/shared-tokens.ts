/** Shared tokens on nodes with an in-memory bucket and simulated clocks. */
import { randomBytes } from 'node:crypto'
import { CairnError, KEYS_BUCKET } from '@cairn/core'
import {
  type Buckets,
  CREDENTIALS_MAX,
  createAccess,
  createCredentialRegistry,
  createCredentialStore
} from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createMemoryBuckets, createMemoryFiles } from '../support/memory.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS

function createNetwork() {
  const [files, buckets] = [createMemoryFiles(), createMemoryBuckets()]
  const state = { wallMs: 1_000 * DAY_MS, monotonicMs: 0, secret: 'first' }
  const same = (bytes: Uint8Array) => bytes
  const node = (own = buckets, signInFile = { saved: [], save: async () => {} }) => {
    const token = randomBytes(32).toString('hex')
    const monotonicMs = () => state.monotonicMs
    const store = createCredentialStore({ files, buckets: own, seal: same, open: same, monotonicMs })
    const shared = { store, secret: () => state.secret, shareCodes: () => async () => false }
    const registry = createCredentialRegistry({
      token,
      access: createAccess(),
      signInFile,
      shared,
      now: () => state.wallMs
    })
    const verdict = (text: string): Promise<string> =>
      registry.authenticate(text).then(
        (found) => (found === undefined ? 'unknown' : `${found.may}`),
        (error: CairnError) => error.code
      )
    const signIn = async () => (await registry.signIn(registry.addSignInCode())) as string
    return { ...registry, token, verdict, browser: signIn }
  }
  return { buckets, state, node }
}

const tokens = suite('shared tokens')

tokens('a revocation applies at once where it is made, and within ten seconds elsewhere', async () => {
  const { node, state } = createNetwork()
  const [one, other] = [node(), node()]
  const [{ token }, browser] = [await one.addToken({ may: ['read'] }), await one.browser()]
  const verdicts = (at: typeof one) => Promise.all([token, browser].map(at.verdict))
  for (const at of [one, other]) assert.equal(await verdicts(at), ['read', 'all'])
  for (const { id } of await other.listTokens()) assert.ok(await other.removeToken(id))
  assert.equal(await verdicts(other), ['unknown', 'unknown'])
  state.wallMs -= 100 * DAY_MS
  state.monotonicMs += 10_000
  assert.equal(await verdicts(one), ['unknown', 'unknown'], 'whatever the wall clock does')
})

tokens('a node that is cut off accepts known tokens for an hour, and its own for ever', async () => {
  const { node, state, buckets } = createNetwork()
  const { id, token } = await node().addToken({ may: ['read'] })
  const before = await buckets.get(KEYS_BUCKET, `\0token1\0${id}`)
  let isCut = false
  const get: Buckets['get'] = async (name, entry, options) => {
    if (!isCut) return await buckets.get(name, entry)
    if (options?.known) return entry === before?.key ? before : undefined
    throw new CairnError('TOO_FEW_REPLICAS', 'nobody answers')
  }
  const apart = node({ ...buckets, get })
  const local = await apart.addToken({ may: ['put'], local: true })
  const verdicts = () => Promise.all([token, 'cairn_new', local.token, apart.token].map(apart.verdict))
  assert.equal(await verdicts(), ['read', 'unknown', 'put', 'all'])
  isCut = true
  await node().removeToken(id)
  state.monotonicMs += HOUR_MS - 10_000
  assert.equal(await verdicts(), ['read', 'TOO_FEW_REPLICAS', 'put', 'all'])
  for (const ms of [10_000, 400 * DAY_MS]) {
    state.monotonicMs += ms
    assert.equal(await verdicts(), ['TOO_FEW_REPLICAS', 'TOO_FEW_REPLICAS', 'put', 'all'])
  }
  isCut = false
  assert.equal(await verdicts(), ['unknown', 'unknown', 'put', 'all'])
})

tokens('a clock that jumps ahead expires tokens only until it is corrected', async () => {
  const { node, state } = createNetwork()
  const one = node()
  const { token } = await one.addToken({ may: ['read'], lifetimeMs: DAY_MS })
  assert.is(await one.verdict(token), 'read')
  state.wallMs += 400 * DAY_MS
  assert.is(await one.verdict(token), 'UNAUTHORIZED')
  await one.addToken({ may: ['put'] })
  state.wallMs -= 400 * DAY_MS
  assert.is(await node().verdict(token), 'read')
})

tokens('a new network secret ends sign-ins, but not restricted tokens', async () => {
  const { node, state } = createNetwork()
  const one = node()
  const [{ id, token }, browser] = [await one.addToken({ may: ['read'] }), await one.browser()]
  assert.is(await one.verdict(browser), 'all')
  state.secret = 'second'
  assert.equal([await one.verdict(token), await one.verdict(browser)], ['read', 'unknown'])
  assert.equal(
    (await one.listTokens()).map((listed) => listed.id),
    [id]
  )
})

tokens(
  'without a quorum or a writable disk a sign-in is local, expires, and ends with the secret',
  async () => {
    const { node, state, buckets } = createNetwork()
    const refuse = () => Promise.reject(new CairnError('TOO_FEW_REPLICAS', 'nobody answers'))
    const full = Object.assign(new Error('no space left'), { syscall: 'write' })
    const apart = node({ ...buckets, change: refuse }, { saved: [], save: () => Promise.reject(full) })
    const [revoked, lasting] = [await apart.browser(), await apart.browser()]
    assert.ok(await apart.removeToken(`${(await apart.authenticate(revoked))?.id}`))
    assert.equal([await apart.verdict(revoked), await apart.verdict(lasting)], ['unknown', 'all'])
    const foreign = apart.addSignInCode({ may: ['all'], issuedElsewhere: true })
    assert.is(await apart.signIn(foreign).catch(({ code }) => code), 'TOO_FEW_REPLICAS')
    state.wallMs += 30 * DAY_MS
    assert.is(await apart.verdict(lasting), 'UNAUTHORIZED')
    state.secret = 'second'
    assert.is(await apart.verdict(lasting), 'unknown')
  }
)

tokens("a sign-in has the rights of the node's operator only if that operator created it", async () => {
  const one = createNetwork().node()
  const foreign = await one.signIn(one.addSignInCode({ may: ['all'], issuedElsewhere: true }))
  assert.is((await one.authenticate(foreign as string))?.issuedElsewhere, true)
  assert.is((await one.authenticate(await one.browser()))?.issuedElsewhere, undefined)
})

tokens('at the limit, dead tokens make way for a new one', async () => {
  const { node, state, buckets } = createNetwork()
  const one = node()
  const { id } = await one.addToken({ may: ['read'] })
  const object = await buckets.get(KEYS_BUCKET, `\0token1\0${id}`)
  const copies = Array.from({ length: CREDENTIALS_MAX - 2 }, (_, i) => ({ key: `\0token1\0${i}`, object }))
  await buckets.change(KEYS_BUCKET, copies)
  await one.browser()
  const add = () => one.addToken({ may: ['put'] }).catch((error: CairnError) => error.message)
  assert.is(await add(), 'the limit of 1000 tokens has been reached')
  state.secret = 'second'
  assert.type(await add(), 'object')
})

tokens.run()
