import { keyOf } from '@cairn/blocks'
import { type BlockKey, unsignedClaim } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { makeClaims, readPeerClaim } from '../../src/blocks/claim-versions.ts'
import { blocksOf, openNodes, shellOf, uploadOn } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

/** Uploads a block, and returns its key and its claim on that node. */
async function upload(node: CairnNode) {
  const blocks = blocksOf(1)
  await uploadOn(node).put(blocks)
  const key = blocks.map(({ cid }) => keyOf(cid))[0] as BlockKey
  const claim = (await shellOf(node).store.stat(key))?.claims[0]
  assert.ok(claim)
  return { key, claim }
}

const versions = suite('claim versions')

versions(
  'claims are unsigned in a private network, also after a restart while a node is absent',
  scoped(async (use) => {
    const net = use(await openNodes(2, { create: { open: false, replicas: 2 } }))
    const { key, claim } = await upload(net.at(0))
    assert.is(claim.proof[0], 2)
    assert.equal((await shellOf(net.at(1)).store.stat(key))?.claims, [claim])
    await net.stopAll()
    const shell = shellOf(await net.restart(1))
    const change = { ...claim, kind: 'ref', id: '00'.repeat(32) } as const
    assert.is(makeClaims(shell, change, [key]).get(key)?.proof[0], 2)
  })
)

versions(
  'an open network signs its claims, and refuses unsigned ones',
  scoped(async (use) => {
    const { at } = use(await openNodes(1, { create: { open: true, replicas: 1 } }))
    const shell = shellOf(at(0))
    const { key, claim } = await upload(at(0))
    assert.is(claim.proof[0], 1)
    const upon = { network: shell.network.id, owner: shell.id, kind: 'ref', id: '00'.repeat(32) } as const
    const { proof } = unsignedClaim({ ...claim, ...upon, lifetimeMs: 0 }, shell.crypto.sha256)
    assert.throws(() => readPeerClaim(shell, key, proof), /not signed/)
  })
)

versions.run()
