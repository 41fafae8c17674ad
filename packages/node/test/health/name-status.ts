// limit: 180 s
/** Status of names and buckets: lost quorums, shared empty roots, and forgotten nodes. */
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { KEYS_BUCKET } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { eventually, FAST, openNodes } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const names = suite('name status')

names(
  'every survivor names a bucket that lost its quorum, and whatif predicts it',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const [survivor, ...lost] = [net.at(0), net.at(1), net.at(2)]
    for (const name of ['photos', KEYS_BUCKET]) await survivor.buckets.create(name)
    await eventually(async () => (await survivor.status()).verdict === 'healthy', 'healthy')
    const predicted = await survivor.status({ without: lost.map(({ id }) => `node:${id}`) })
    assert.match(predicted.reason, /no quorum for .*photos/)
    assert.equal((await survivor.status({ without: [`node:${net.at(1).id}`] })).nameProblems, [])
    await Promise.all(lost.map((node) => node.stop()))
    const titles = async () => (await survivor.status()).nameProblems?.map(({ title }) => title) ?? []
    await eventually(async () => (await titles()).includes('photos'), 'the bucket is reported')
    assert.ok((await titles()).includes('the S3 keys'))
    const { verdict, nameProblems = [] } = await survivor.status()
    assert.is(verdict, 'at-risk')
    assert.match(
      nameProblems.find(({ name }) => name === 'photos')?.message ?? '',
      /1 of 3 voters.*: cairn recover$/
    )
  })
)

names(
  'a voter that has lost a file does not count until it has caught up',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    await net.at(0).buckets.create('photos')
    await net.stopAll()
    rmSync(join(net.home(1), 'refs', 'manifest'))
    for (const i of [0, 1]) await net.restart(i, { config: FAST })
    const problemAt = async (i: number, without: string[] = []) =>
      (await net.at(i).status({ without })).nameProblems?.find(({ name }) => name === 'photos')?.message ?? ''
    const isReported = async (i: number) => /1 of 3 voters can vote.* catch up/.test(await problemAt(i))
    for (const i of [0, 1]) await eventually(() => isReported(i), 'two nodes are online, but one can vote')
    assert.match((await net.at(1).status()).reason, `not yet voting: ${net.at(1).name}`)
    await net.restart(2, { config: FAST })
    await net.gathered()
    await eventually(async () => (await problemAt(0, [`node:${net.at(2).id}`])) === '', 'it has caught up')
    for (const node of net.nodes)
      await eventually(async () => (await node.status()).verdict === 'healthy', 'it votes again')
  })
)

names(
  'a node that missed the claims of many empty buckets catches up, and status is healthy',
  scoped(async (use) => {
    const net = use(await openNodes(2))
    for (let i = 0; i < 100; i++) await net.at(0).buckets.create(`bucket-${i}`)
    const late = await net.add()
    const isHealthy = async () => (await late.status()).verdict === 'healthy'
    await eventually(isHealthy, 'the shared root has three copies with all claims', 30_000)
  })
)

names(
  'a dead node that is only remembered from the last run can be forgotten, on all nodes and for good',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const { id } = net.at(2)
    const lists = (i: number) =>
      net
        .at(i)
        .peers()
        .some((peer) => peer.id === id)
    const restart = async (): Promise<void> => {
      await net.stopAll()
      for (const i of [0, 1]) await net.restart(i, { config: FAST })
      await net.gathered()
    }
    for (const i of [0, 1]) {
      const path = join(net.home(i), 'members.json')
      await eventually(
        async () => existsSync(path) && readFileSync(path, 'utf8').includes(id),
        'it is remembered'
      )
    }
    await restart()
    await net.at(0).forget(id)
    assert.equal([lists(0), lists(1)], [false, false])
    await restart()
    assert.equal([lists(0), lists(1)], [false, false])
    assert.not.match((await net.at(1).status()).reason, net.at(2).name)
  })
)

names(
  'a node that was off learns of a departure that gossip no longer knows',
  scoped(async (use) => {
    const net = use(await openNodes(3, { create: { open: false, replicas: 1 } }))
    const { id } = net.at(2)
    const stateAt = (i: number) =>
      net
        .at(i)
        .peers()
        .find((peer) => peer.id === id)?.state
    const isIn = (i: number, file: string) => async () => {
      const path = join(net.home(i), file)
      return existsSync(path) && readFileSync(path, 'utf8').includes(id)
    }
    await eventually(isIn(1, 'members.json'), 'it is remembered')
    await net.at(1).stop()
    await net.at(2).leave({ force: true })
    await eventually(isIn(0, 'forgotten.json'), 'its departure is stored')
    assert.is(stateAt(0), 'left')
    await net.stopAll()
    await net.restart(1)
    assert.is(stateAt(1), 'dead')
    await net.restart(0)
    await eventually(async () => stateAt(1) === undefined, 'it is no longer awaited')
  })
)

names(
  'one of two voters hands over its vote when it leaves, so the bucket keeps a quorum',
  scoped(async (use) => {
    const net = use(await openNodes(2, { create: { open: false, replicas: 1 } }))
    await net.at(0).buckets.create('photos')
    const ref = { owner: net.at(0).network.owner ?? net.at(0).id, name: 'photos' }
    assert.is((await net.at(0).refs.get(ref))?.electorate.length, 2)
    await net.at(1).leave()
    assert.is((await net.at(0).refs.get(ref, { latest: true }))?.electorate.length, 1)
    assert.equal((await net.at(0).status()).nameProblems, [])
  })
)

names.run()
