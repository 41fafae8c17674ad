// limit: 180 s
import { cidOf } from '@cairn/blocks'
import { COPIES_NAME, internalRefKind, resolvingForks } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../src/api/node.ts'
import { quiet } from './support/cost.ts'
import { completeFsck } from './support/fsck.ts'
import { eventually, openNodes, shellOf } from './support/nodes.ts'
import { codeOf } from './support/peers.ts'
import { scoped } from './support/scope.ts'

const labelOf = (day: number) => `b@2026-01-0${day}T120000`

/** Adds a backup state, a token, and a trash entry in the place of the last one. */
async function work(node: CairnNode, day: number): Promise<void> {
  const { client, buckets, credentials } = node
  const { cid } = await client.putDir([{ path: 'file', content: `state ${day}` }], {
    ref: { name: 'b', keep: 0 }
  })
  await node.pin(cid, { name: labelOf(day) })
  await credentials.addToken({ may: ['read'], label: `${day}` })
  for (const { id } of await buckets.trash.list()) await buckets.trash.purge(id)
  const bytes = Buffer.from(`deleted ${day}`)
  const object = { cid: cidOf(bytes), size: bytes.length, etag: '1'.repeat(32), modifiedMs: 1 }
  await buckets.change('files', [{ key: `${day}`, bytes, object }])
  await buckets.trash.edit('files', { id: `${day}`.repeat(8), edits: [{ path: `${day}` }] })
}

async function recoverAlone(node: CairnNode, lost: readonly CairnNode[]): Promise<void> {
  const { refs, claimer } = shellOf(node)
  for (const { id } of lost) await node.forget(id)
  for (const { name } of (await node.status()).nameProblems ?? [])
    await refs.set(name, { root: 'same', recover: true }, claimer)
}

const forks = suite('forks of internal refs')

forks(
  'backup states, trash entries, tokens, revocations and the higher factor of both sides stay',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const setFactor = (i: number, replicas: number) =>
      net.at(i).client.put(`${replicas}`, { ref: { name: COPIES_NAME, keep: 0, replicas } })
    await net.at(0).buckets.create('files')
    await work(net.at(0), 1)
    await setFactor(0, 3)
    const addToken = async () => (await net.at(0).credentials.addToken({ may: ['read'] })).id
    const [first, second] = [await addToken(), await addToken()]
    await eventually(async () => (await net.at(0).status()).verdict === 'healthy', 'all have all blocks')

    await net.at(0).stop()
    await net.gathered()
    await work(net.at(1), 2)
    await net.at(1).credentials.removeToken(first)
    await setFactor(1, 3)
    await net.stopAll()

    const node = await net.restart(0)
    await recoverAlone(node, net.nodes.slice(1))
    await work(node, 3)
    await node.credentials.removeToken(second)
    await setFactor(0, 2)
    const { refs, claimer } = shellOf(node)
    const read = (name: string) => refs.get({ owner: claimer.id, name }, { latest: true })
    const resolve = async (name: string, discarded: readonly { hash: string }[]) => {
      const metadata = resolvingForks((await read(name))?.metadata ?? {}, discarded)
      // The returning nodes become voters at the same time, which can split the vote.
      return await refs.set(name, { root: 'same', metadata, settle: true }, claimer)
    }
    const internal = (await refs.list()).map(({ name }) => name).filter(internalRefKind)
    assert.is(internal.length, 4)
    for (const name of internal)
      assert.is(await codeOf(resolve(name, [{ hash: 'ab'.repeat(32) }])), 'BAD_REQUEST')

    for (const i of [1, 2]) await net.restart(i)
    await net.gathered()
    for (const name of internal) {
      const isMerged = (ref: Awaited<ReturnType<typeof read>>) =>
        ref?.forks.length === 0 && 'resolved-forks' in ref.metadata
      await eventually(async () => isMerged(await read(name)), `${name} is merged`)
    }
    for (const name of ['b', 'files']) {
      await eventually(async () => (await read(name))?.forks.length !== 0, `${name} has forked`)
      await resolve(name, (await read(name))?.forks ?? [])
    }
    await quiet(net.nodes)
    const states = (await node.pins()).map(({ name }) => name).filter((name) => name?.startsWith('b@2026'))
    assert.equal(states.sort(), [1, 2, 3].map(labelOf))
    assert.equal((await node.credentials.listTokens()).map(({ label }) => label).sort(), ['1', '2', '3'])
    assert.is((await read(COPIES_NAME))?.replicas, 3)
    // Any forked bucket can leak the objects that a side has deleted, until `fsck --repair`.
    const { missing, unclaimed } = await completeFsck(node.client.admin)
    assert.equal({ missing, unclaimed }, { missing: 0, unclaimed: 0 })
    for (const day of ['2', '3']) {
      await node.buckets.trash.restore('files', day.repeat(8))
      assert.is(await (await node.client.bucket('files').get(day))?.text(), `deleted ${day}`)
    }
  })
)

forks.run()
