// limit: 180 s
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { changeCopies } from '@cairn/client/internal'
import { CairnError, isRefClaim } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { claimedFactors, failProposals } from '../support/failed-proposals.ts'
import { eventually, type Nodes, openNodes, shellOf } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const changes = suite('changes of the replication factor')

const files = (text: string) => ['shared', text].map((path) => ({ path, content: path.repeat(100) }))
const codeOf = (call: Promise<unknown>) => call.then(String, (error: CairnError) => error.code)

/** Waits, because the blocks of a bucket reach the stores after their commit. */
async function assertFactor({ nodes, at }: Nodes, name: string, replicas: number): Promise<void> {
  let factors: number[] = []
  const hasFactor = async (): Promise<boolean> => {
    const ref = await at(0).client.refs.get(name, { latest: true })
    assert.is(ref.replicas, replicas)
    factors = await claimedFactors(nodes, ref.root as CID, isRefClaim)
    return `${factors}` === `${replicas}`
  }
  await eventually(hasFactor, () => `${name} is claimed with ${factors}, not ${replicas}`)
}

changes(
  'claims are lowered only by an update that commits, also with a new root or a lifetime',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const { client } = net.at(0)
    for (const [name, lifetimeMs] of [
      ['lasting', 0],
      ['expiring', 86_400_000]
    ] as const) {
      await client.putDir(files('first'), { ref: { name, lifetimeMs } })
      const put = () => client.putDir(files('second'), { replicas: 2, ref: { name, replicas: 2 } })
      const restore = failProposals(net.at(0), (record) => record.name === name)
      assert.is(await codeOf(client.refs.set(name, 'same', { replicas: 1 })), 'BUSY')
      assert.is(await codeOf(put()), 'BUSY')
      restore()
      await assertFactor(net, name, 3)
      await client.putDir(files('third'), { replicas: 2, ref: { name, replicas: 2 } })
      await assertFactor(net, name, 2)
      await client.refs.rm(name)
    }
  })
)

changes(
  'writes during a raise get the higher factor, and a restart resumes an adjustment',
  scoped(async (use) => {
    const net = use(await openNodes(3, { create: { open: false, replicas: 2 } }))
    const bucket = net.at(1).client.bucket('bkt')
    await bucket.put('before', 'before'.repeat(100))
    const { claims } = shellOf(net.at(0))
    const { claimAgain } = claims
    claims.claimAgain = async (holding) => {
      claims.claimAgain = () => Promise.reject(new CairnError('UNREACHABLE', 'the test fails this walk'))
      const missing = await claimAgain(holding)
      await bucket.put('during', 'during'.repeat(100))
      return missing
    }
    const { root } = await net.at(0).client.refs.set('bkt', 'same', { replicas: 3 })
    assert.not.equal(await claimedFactors(net.nodes, root as CID), [3])
    await net.at(0).stop()
    await net.restart(0)
    await net.gathered()
    const isResumed = async (): Promise<boolean> => {
      await shellOf(net.at(0)).claims.releaseNow('all')
      return (await readdir(join(net.home(0), 'replica-changes'))).length === 0
    }
    await eventually(isResumed, 'the adjustment is finished')
    await assertFactor(net, 'bkt', 3)
  })
)

changes(
  'a change of the whole network passes a name that fails, and undoes no concurrent change',
  scoped(async (use) => {
    const net = use(await openNodes(1))
    const { client } = net.at(0)
    for (const name of ['a', 'b', 'c']) await client.put(name, { ref: { name } })
    const [removed, extended] = [await client.put('removed'), await client.put('extended')]
    await client.pins.add(extended.cid, { lifetimeMs: 86_400_000 })
    const set: typeof client.refs.set = async (name, ...rest) => {
      if (name !== 'a') return await client.refs.set(name, ...rest)
      await client.refs.rm('b')
      await client.pins.rm(removed.cid)
      await client.pins.add(extended.cid, { lifetimeMs: 0 })
      throw new CairnError('BUSY', 'the test fails this update')
    }
    const result = await changeCopies({ ...client, refs: { ...client.refs, set } }, 1).catch(String)
    assert.match(String(result), 'only 2 of 5 names and pins were changed. It failed for a:', String(result))
    assert.is((await client.refs.get('c')).replicas, 1)
    const pins = (await client.pins.list()).map(({ root, replicas, lifetimeMs }) => [
      `${root}`,
      replicas,
      lifetimeMs
    ])
    assert.equal(pins, [[`${extended.cid}`, 1, 0]])
  })
)

changes.run()
