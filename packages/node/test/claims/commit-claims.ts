import { cidOf, keyOf } from '@cairn/blocks'
import { bestRef, type RefRecord, refId } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Shell } from '../../src/shell/shell.ts'
import { eventually, openNodes, shellOf } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const claims = suite('the claims of a record')

function recordOf({ core, claimer, crypto }: Shell, name: string): RefRecord {
  return bestRef(core.refs, refId({ owner: claimer.id, name }, crypto.sha256)) as RefRecord
}

async function isClaimed({ store }: Shell, cid: CID): Promise<boolean> {
  return (await store.known(keyOf(cid)))?.claims.some(({ live }) => live) === true
}

claims(
  'inlined blocks are claimed for their own proposal, not for that of another writer',
  scoped(async (use) => {
    const node = use(await openNodes(1)).at(0)
    const shell = shellOf(node)
    await node.client.put('theirs', { ref: 'notes' })
    const theirs = recordOf(shell, 'notes')
    const bytes = Uint8Array.of(1)
    const ours = cidOf(bytes)
    const added = { root: ours, blocks: [{ cid: ours, bytes }] }

    await shell.claims.claimProposal(theirs, undefined, added)
    assert.not.ok(await isClaimed(shell, ours))
    await shell.claims.claimProposal({ ...theirs, root: ours.bytes, sequence: 2 }, theirs, added)
    assert.ok(await isClaimed(shell, ours))
  })
)

claims(
  'the expiry of a record does not apply to the record that has superseded it',
  scoped(async (use) => {
    const node = use(await openNodes(1)).at(0)
    const shell = shellOf(node)
    await node.client.put('first', { ref: 'notes' })
    const record = recordOf(shell, 'notes')
    const { cid } = await node.client.put('second', { ref: 'notes' })
    await eventually(() => isClaimed(shell, cid), 'the second state is claimed')

    shell.claims.perform({ type: 'collect-ref', id: record.id, record, expired: true })
    await shell.drained()
    assert.ok(await isClaimed(shell, cid))
  })
)

claims.run()
