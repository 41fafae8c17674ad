/** A node whose disk refuses the log of votes. */
import type { Block } from '@cairn/blocks'
import { CairnError, leaderView, type PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { perform } from '../../src/perform.ts'
import type { Shell } from '../../src/shell/shell.ts'
import { blocksOf, eventually, openNodes, sameBytes, uploadOn } from '../support/nodes.ts'

const unwritable = suite('unwritable log')

unwritable('its quorum reads name the disk, it still serves blocks, and it leads no bucket', async () => {
  const nodes = await openNodes(2)
  try {
    let broken: Shell | undefined
    let isFull = false
    const node = await nodes.addLiar({
      perform(shell, action) {
        broken = shell
        // A read of a block that is queued for repair shares that fetch.
        if (action.type === 'fetch-blocks') return perform(shell, { ...action, purpose: 'repair' })
        if (action.type !== 'persist-ref' || !isFull || action.token === undefined)
          return perform(shell, action)
        shell.dispatch({
          type: 'ref-persisted',
          token: action.token,
          atMs: Date.now(),
          failed: 'no space left'
        })
      }
    })
    await nodes.gathered()
    const ref = { owner: node.network.owner as PeerId, name: 'photos' }
    const blocks = blocksOf(1)
    await uploadOn(nodes.at(0)).put(blocks)
    isFull = true
    let result = ''
    await eventually(
      async () => {
        await nodes.at(0).refs.set(ref.name, { root: blocks[0]?.cid }, ref.owner)
        result = await node.refs.get(ref, { latest: true }).then(() => 'read', String)
        return /cannot confirm the latest state of photos: no space left/.test(result)
      },
      () => result,
      20_000
    )
    const shell = broken as Shell
    const usage = { ...shell.store.usage(), readOnly: true }
    shell.store.usage = () => usage
    shell.store.put = () => Promise.reject(new CairnError('READ_ONLY', 'read-only file system'))
    shell.dispatch({ type: 'describe', metadata: { full: true } })
    await eventually(
      async () =>
        nodes
          .at(0)
          .peers()
          .some(({ full }) => full),
      'the gossip'
    )
    const [block] = blocksOf(1) as [Block]
    await uploadOn(nodes.at(0)).put([block])
    assert.ok(sameBytes(await node.get(block.cid), block.bytes))
    const view = leaderView(shell.core, ref.owner)
    for (let i = 0; i < 20; i++) assert.is(view.candidates(`bucket-${i}`).at(-1), node.id)
  } finally {
    await nodes[Symbol.asyncDispose]()
  }
})

unwritable.run()
