// limit: 300 s
// beside others
/** Whatever brings back earlier content, a reader that remembers Last-Modified sees the change. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Host } from './scenario/host.ts'
import { formNetwork, formThree, untilConnected, untilOffline } from './scenario/network.ts'
import { SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const PATH = '/live/price'
/** HTTP dates have whole seconds. */
const TICK_MS = 2 * SECOND

const dateOn = async (host: Host) => (await host.s3('HEAD', PATH)).headers.get('last-modified')!

/** Also checks that the new date validates the new content. Returns whether it is later than the old one. */
async function checkChanged(host: Host, since: string, content: string): Promise<boolean> {
  assert.is(`${(await host.s3('GET', PATH, { headers: { 'if-modified-since': since } })).body}`, content)
  await host.s3('GET', PATH, { headers: { 'if-unmodified-since': since }, status: 412 })
  const date = await dateOn(host)
  await host.s3('GET', PATH, { headers: { 'if-modified-since': date }, status: 304 })
  await host.s3('GET', PATH, { headers: { 'if-unmodified-since': date } })
  return Date.parse(date) > Date.parse(since)
}

async function startNode(sim: Simulation) {
  const host = sim.host('a')
  await formNetwork(sim, [[host, '--replicas 1 --capacity 64MiB']])
  return {
    host,
    async put(content: string, flags: string): Promise<void> {
      await sim.sleep(TICK_MS)
      host.writeFiles('/site', { price: Buffer.from(content), other: Buffer.from('other') })
      await host.cairn(`put /site ${flags}`)
    },
    async write(body: string) {
      await sim.sleep(TICK_MS)
      return await host.s3('PUT', PATH, { body })
    },
    async changesTo(content: string, change: () => Promise<unknown>): Promise<boolean> {
      const since = await dateOn(host)
      await sim.sleep(TICK_MS)
      await change()
      return await checkChanged(host, since, content)
    }
  }
}

const restoreLast = (host: Host) =>
  host.withClient('restore', async ({ trash }) => trash.restore((await trash.list())[0]!))

test('the files of a folder get the time of its last replacement', () =>
  simulate(SEED, async (sim) => {
    const { host, put, changesTo } = await startNode(sim)
    const live = () => host.withClient('read', ({ refs }) => refs.get('live'))
    await put('12', '--name staging')
    await put('10', '--name live --keep 5')
    const { root, metadata } = await live()
    await put('99', '--name live')
    assert.ok(await changesTo('10', () => host.cairn('ref rollback live')))
    assert.ok(await changesTo('12', () => host.cairn('ref set live staging')))
    const set = () => host.withClient('set', ({ refs }) => refs.set('live', `${root}`, { metadata }))
    assert.ok(await changesTo('10', set))
    assert.ok(await changesTo('13', () => put('13', '--name live')))

    await host.withClient('remove', async ({ refs, trash }) =>
      trash.remove({ names: [await refs.get('live')], pins: [] })
    )
    await put('14', '--name live')
    assert.ok(await changesTo('13', () => host.cairn('rm live --permanent').then(() => restoreLast(host))))

    const date = await dateOn(host)
    await sim.sleep(TICK_MS)
    await host.withClient('label', ({ refs }) => refs.set('live', 'same', { metadata: { label: 'x' } }))
    await host.s3('PUT', '/live/third', { body: '3' })
    assert.is(await dateOn(host), date, 'other updates leave the time alone')

    await put('15', '--name live --preserve')
    await put('16', '--name live --preserve')
    assert.not(await changesTo('15', () => host.cairn('ref rollback live')), 'a file keeps its own time')
  }))

test('an object that returns to a bucket counts as modified', () =>
  simulate(SEED, async (sim) => {
    const { host, write, changesTo } = await startNode(sim)
    const remove = () => host.s3('DELETE', PATH, { status: 204 })
    await host.s3('PUT', '/live')
    await host.s3('PUT', '/live/draft', { body: '00' })
    await write('10')
    await host.cairn('ref set saved live')
    await write('11')
    await changesTo('10', () =>
      host.cairn('ref set live saved').then(() => host.s3('PUT', '/live/other', { body: 'x' }))
    )

    await host.cairn('rm live/price')
    await write('12')
    await changesTo('10', () => remove().then(() => restoreLast(host)))
    const move = () =>
      host.withClient('move', ({ trash }) => trash.move('live', [{ path: 'draft', to: 'price' }]))
    assert.ok(await changesTo('00', () => remove().then(move)))

    const body = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
    await host.s3('PUT', '/live?versioning=', { body })
    await write('13')
    const id = (await write('14')).headers.get('x-amz-version-id')
    await changesTo('13', () => host.s3('DELETE', `${PATH}?versionId=${id}`, { status: 204 }))
  }))

test('a recovery and the resolution of its fork count as modifications', () =>
  simulate(SEED, async (sim) => {
    const [a, b, c] = await formThree(sim)
    const put = async (content: string, exit: number): Promise<string> => {
      await sim.sleep(TICK_MS)
      a.writeFiles('/site', { price: Buffer.from(content) })
      await a.cairn('put /site --name live --preserve', { exit })
      return await dateOn(a)
    }
    await put('10', 0)
    c.setLine({ isCut: true })
    await untilOffline(sim, c, [a, b])
    const beforeRecovery = await put('11', 6)
    await c.cairn('recover --yes')
    await checkChanged(c, beforeRecovery, '10')

    const onOtherSide = await put('12', 6)
    c.setLine({ isCut: false })
    await untilConnected(sim, [a, b, c])
    const hasFork = async () => JSON.parse((await a.cairn('ref get live --json')).stdout).forks.length > 0
    await sim.until('the name has a fork', hasFork, 60 * SECOND)
    await a.cairn('ref resolve live')
    await checkChanged(a, onOtherSide, '10')
  }))

test.run()
