/** The checks between a sweep's nomination of a claim and its tombstone. */
import { randomBytes } from 'node:crypto'
import { type Block, keyOf } from '@cairn/blocks'
import { claimSequence, type PeerId, refId } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { readSweepHistory, writeSweepHistory } from '../../src/home/sweep-file.ts'
import { blocksOf, openNodes, shellOf } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

test(
  'a wrong nomination ends neither the claim on a retained block, nor that of an open upload',
  scoped(async (use) => {
    const net = use(await openNodes(2, { create: { replicas: 2 } }))
    const [a, b] = [net.at(0), net.at(1)]
    const owner = a.network.owner as PeerId
    const [retained, uploaded, leaked] = blocksOf(3) as [Block, Block, Block]
    const upload = a.upload(randomBytes(16).toString('hex'))
    await upload.put([retained])
    const first = await a.refs.set('photos', { root: retained.cid }, owner)
    await upload.end()
    const { claims, claimer, crypto, uploads, store } = shellOf(a)
    const [id, sequence] = [refId(first, crypto.sha256), claimSequence(first)]
    const open = shellOf(b).claims.uploads.open({ id, name: 'photos', sequence: sequence + 1, replicas: 2 })
    await open.put([uploaded], {})
    await a.refs.set('photos', { root: 'same', metadata: { overtakes: 'the upload' } }, owner)
    await uploads.put(upload.id, [leaked], { claim: { kind: 'ref', id, sequence, live: true, by: claimer } })

    const nominate = (blocks: readonly Block[], claimedAt: number) => {
      const claim = { kind: 'ref', owner, id, sequence: claimedAt } as const
      return claims.endLeak({ ref: id, claim, keys: blocks.map(({ cid }) => keyOf(cid)) })
    }
    assert.is(await nominate([uploaded], sequence + 1), false)
    assert.is(await nominate([retained, leaked], sequence), true)
    const heads = await store.knownHeads([retained, uploaded, leaked].map(({ cid }) => keyOf(cid)))
    assert.equal(
      heads.map((head) => head?.claims.some(({ live }) => live)),
      [true, true, false]
    )
    await open.end(true)

    const history = { dueMs: 1_800_000_000_000, suspects: new Map([['0'.repeat(66), 2 ** 33]]) }
    await writeSweepHistory(net.home(0), history)
    assert.equal(await readSweepHistory(net.home(0)), history)
  })
)

test.run()
