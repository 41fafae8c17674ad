// limit: 180 s
/** A newcomer's quota, with the founder as its holder. */
import { randomBytes } from 'node:crypto'
import { CairnError, TESTNET_RULES } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { blocksOf, eventually, openNodes, shellOf, uploadOn } from '../support/nodes.ts'

const rules = { ...TESTNET_RULES, newcomerBytes: 6e6, quotaPercent: 1, rangeMembers: 1 }
/** A busy machine must not make the only holder look dead. */
const config = { suspicionMinMs: 30_000 }
/** More than the deposit of a node's key, which is stored in the background. */
const DEPOSIT_BYTES = 10_000

type Use = (node: CairnNode, used: () => Promise<number>, holder: CairnNode) => Promise<void>

async function withNewcomer(use: Use) {
  const nodes = await openNodes(1, { create: { open: true, replicas: 1, rules }, local: true, config })
  try {
    const node = await nodes.add({ local: true, config, secrets: [new Uint8Array(32).fill(3)] })
    let usedBytes: number | undefined
    const isReported = async () => {
      usedBytes = (await shellOf(node).quotas?.measure())?.usedBytes
      return usedBytes !== undefined
    }
    const used = () => eventually(isReported, 'the usage is known').then(() => usedBytes as number)
    await used()
    await use(node, used, nodes.at(0))
  } finally {
    await nodes[Symbol.asyncDispose]()
  }
}

async function refusalOf(work: Promise<unknown>): Promise<string> {
  const error = await work.then(
    () => 'no error',
    (cause: unknown) => cause
  )
  assert.ok(CairnError.is(error, 'QUOTA_EXCEEDED'), `${error}`)
  return (error as CairnError).message
}

test('a put is refused before it sends anything, unless repeated or stored blocks let it fit', () =>
  withNewcomer(async ({ client }, used) => {
    const message = await refusalOf(client.put(randomBytes(7e6)))
    assert.match(
      message,
      /nothing of 7.0 MB in 1 file was sent: it needs at least 7.\d MB.* k?B of 6.0 MB used/
    )
    await client.put(new Uint8Array(8 * 2 ** 20))
    const files = [{ path: 'a', content: randomBytes(4.2e6) }]
    await client.putDir(files, { ref: { name: 'one' } })
    const before = await used()
    assert.ok(before > 5.2e6 && before < 5.6e6, `${before}`)
    await client.putDir(files, { ref: { name: 'two' } })
    assert.ok((await used()) < before + DEPOSIT_BYTES)
  }))

test('an upload that the owner or a holder refuses midway gives way to other puts', () =>
  withNewcomer(async (node, used) => {
    await uploadOn(node).put(blocksOf(4, 1e6))
    assert.match(await refusalOf(uploadOn(node).put(blocksOf(3, 1e6))), / 4.0 MB of 6.0 MB used/)
    await refusalOf(uploadOn(node).put(blocksOf(1)))
    assert.is(await shellOf(node).uploads.adopt(uploadOn(node).id), undefined)
    // Deletes pass the owner's check.
    const unchecked = shellOf(node).uploads.put('cd'.repeat(16), blocksOf(27, 1e6), { reserve: true })
    assert.match(await refusalOf(unchecked), 'the owner has reached its quota')
    await node.client.put(randomBytes(5e6))
    assert.ok((await used()) <= 6e6)
  }))

test('a refused upload gives up only its last blocks, and the others when it is idle', () =>
  withNewcomer(async (node, used) => {
    const { uploads } = shellOf(node)
    const blocks = blocksOf(7, 1e6)
    await uploadOn(node).put(blocks.slice(0, 5))
    await refusalOf(uploadOn(node).put(blocks.slice(5)))
    await node.client.put(randomBytes(1.5e6))
    assert.is(Math.floor((await used()) / 1e5), 55)
    assert.equal(await uploads.abandon(60_000), [])
    assert.equal(await uploads.abandon(0), [uploadOn(node).id])
    await uploads.releaseFinished()
    assert.is(Math.floor((await used()) / 1e5), 15)
    assert.not(await uploads.hasRefused())
  }))

test('the refusal of a holder with an outdated account is no quota error', () =>
  withNewcomer(async (node, used, holder) => {
    const { quotas } = shellOf(holder)
    await uploadOn(node).put(blocksOf(2, 1e6))
    await eventually(async () => Math.floor((await used()) / 1e5) === 20, 'the holder has charged the blocks')

    quotas!.admit = async (entries) => ({
      refused: new Map(entries.map(({ key }) => [key, 'the owner has reached its quota'])),
      release() {}
    })
    const error = await uploadOn(node)
      .put(blocksOf(1, 2_000))
      .catch((cause: unknown) => cause)
    assert.ok(CairnError.is(error, 'TOO_FEW_REPLICAS'), `${error}`)
    assert.match(`${error}`, /still count more than you use .* 2.0 MB of 6.0 MB used/)
  }))

test('an owner at its quota can delete from a bucket', () =>
  withNewcomer(async (node, used) => {
    const bucket = node.client.bucket('notes')
    await bucket.create()
    for (const key of ['a', 'b']) await bucket.put(key, key)
    await shellOf(node).uploads.put('cd'.repeat(16), blocksOf(6, 1e6), { reserve: true })
    // If the holder is slow, this node stands in for it, and the holder fetches those blocks later.
    await eventually(async () => (await used()) > 6e6, 'the holder has charged the blocks')
    await refusalOf(bucket.put('large', randomBytes(7e6)))
    await bucket.rm('a')
    assert.equal(
      (await bucket.list()).map(({ key }) => key),
      ['b']
    )
  }))

test.run()
