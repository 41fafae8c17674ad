// limit: 600 s
// beside others
/** Five nodes with three replicas, under faults of clocks, of a disk, and of two machines. */
import type { NodeStatus } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { takeCensus } from './oracle/census.ts'
import { storedBlocks } from './oracle/stored-blocks.ts'
import type { Files, Host } from './scenario/host.ts'
import { formNetwork, randomFiles, untilConnected, untilHealthy, untilOffline } from './scenario/network.ts'
import { DAY, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const FLAGS = '--capacity 64MiB --repair-delay 30s'
/** A given node is a holder of three blocks in five, so it holds none of these once in 10^8 runs. */
const FILES = 20
/** Two given nodes hold both replicas of one block in ten. */
const FRAIL_FILES = 30

type Hosts = readonly [Host, Host, Host, Host, Host]
type Folder = { files: Files; root: string }

async function putFolder(sim: Simulation, host: Host, name: string): Promise<Folder> {
  const files = randomFiles(sim, name, FILES, 2_000)
  host.writeFiles(`/${name}`, files)
  return { files, root: JSON.parse((await host.cairn(`put /${name} --json`)).stdout).cid }
}

function expectReadable(host: Host, { files, root }: Folder): Promise<void> {
  return host.withClient(`read ${root}`, async (client) => {
    for (const [path, content] of Object.entries(files))
      assert.ok(content.equals(await (await client.get(`${root}/${path}`)).bytes()), path)
  })
}

/** Two clocks are a day off, and a third jumps two days ahead and back during a put. */
async function wrongClocks(sim: Simulation, hosts: Hosts): Promise<void> {
  const [jumping, ahead, behind] = hosts
  ahead.setClock(DAY)
  behind.setClock(-DAY)
  const parts: Buffer[] = []
  async function* content() {
    for (const offsetMs of [2 * DAY, -2 * DAY, 0]) {
      parts.push(sim.random.bytes(2_000))
      yield parts.at(-1)!
      jumping.setClock(offsetMs)
      await sim.sleep(2_000)
    }
  }
  const { cid, replicas } = await jumping.withClient('put', (client) => client.put(content()))
  assert.is(replicas, 3)
  assert.ok(
    Buffer.concat(parts).equals(
      await ahead.withClient('get', async (client) => (await client.get(`${cid}`)).bytes())
    )
  )
  await expectReadable(behind, await putFolder(sim, ahead, 'ahead'))
  await expectReadable(ahead, await putFolder(sim, behind, 'behind'))
  await untilHealthy(sim, jumping)
  assert.not.match(hosts.flatMap(({ log }) => log).join('\n'), /offline/)
  for (const host of hosts) host.setClock(0)
}

/** A disk that ignores syncs loses what its node has acknowledged. */
async function lyingDisk(sim: Simulation, hosts: Hosts): Promise<void> {
  const [writer, liar] = hosts
  const synced = liar.machine.disk.snapshot()
  const folder = await putFolder(sim, writer, 'lied')
  const acknowledged = [...storedBlocks(liar.machine.disk).keys()]
  const hasAll = () => acknowledged.every((key) => storedBlocks(liar.machine.disk).has(key))
  liar.replaceDisk(synced)
  assert.not(hasAll(), 'the lie has cost something')
  await expectReadable(writer, folder)
  await liar.start('start')
  await sim.until(`${liar.name} has its blocks again`, hasAll)
  await untilConnected(sim, hosts)
}

/** The node signs for nothing more and says so, but still serves reads. */
async function failingDisk(sim: Simulation, hosts: Hosts): Promise<void> {
  const [writer, failing] = hosts
  failing.setWriteError('EIO')
  const folder = await putFolder(sim, writer, 'refused')
  assert.ok(takeCensus(hosts.filter((host) => host !== failing)).copiesOf(folder) >= 3, 'others stand in')
  assert.ok((await failing.api<NodeStatus>('/v1/status')).usage.readOnly)
  await expectReadable(failing, folder)
  failing.setWriteError(undefined)
  await failing.shutDown()
  await failing.start('start')
  await untilConnected(sim, hosts)
}

/** The roots that `cairn whatif` predicts would be lost with these hosts. */
async function predictLoss(host: Host, victims: readonly Host[]): Promise<string[]> {
  const lose = victims.map(({ name }) => `node:${name}`).join()
  const { exit, stdout } = await host.cairn(`whatif --lose ${lose} --json`, { exit: [6, 7] })
  const { affected } = JSON.parse(stdout) as { affected: { root: string; verdict: string }[] }
  const lost = affected.filter(({ verdict }) => verdict === 'lost').map(({ root }) => root)
  assert.is(exit, lost.length > 0 ? 7 : 6)
  return lost.sort()
}

/** Nothing with three replicas is lost. Of that with two, exactly what was predicted is. */
async function twoLost(sim: Simulation, hosts: Hosts): Promise<void> {
  const [writer] = hosts
  const folder = await putFolder(sim, writer, 'safe')
  const frail = await writer.withClient('put files with two replicas', async (client) => {
    const files = Object.values(randomFiles(sim, 'frail', FRAIL_FILES, 1_000))
    const puts = await Promise.all(files.map((file) => client.put(file, { replicas: 2, digests: [] })))
    return puts.map(({ cid }, i) => ({ files: { file: files[i]! }, root: `${cid}` }))
  })
  await untilHealthy(sim, writer)
  const census = takeCensus(hosts)
  const holders = frail
    .map((file) => census.storesWith(census.blocksOf(file)[0]!))
    .find(({ length }) => length === 2)!
  const victims = hosts.filter(({ name }) => holders.includes(name))
  const survivors = hosts.filter((host) => !victims.includes(host))
  const reader = survivors[0]!
  const predicted = await predictLoss(reader, victims)

  for (const host of victims) host.replaceDisk()
  await expectReadable(reader, folder)
  await untilOffline(sim, reader, victims)
  const gone = frail.filter((file) => takeCensus(survivors).copiesOf(file) === 0)
  assert.equal(predicted, gone.map(({ root }) => root).sort())
  await sim.until('the survivors have three copies', () => takeCensus(survivors).copiesOf(folder) === 3)
  await sim.until('every survivor reports the lost blocks', async () => {
    const all = await Promise.all(survivors.map((host) => host.api<NodeStatus>('/v1/status')))
    return all.every(({ verdict, byCopies }) => verdict === 'lost' && byCopies[0] === gone.length)
  })
}

const fiveNodes = suite('five nodes')

fiveNodes('wrong clocks, a lying disk, a failing disk and the loss of two machines cost no third copy', () =>
  simulate(SEED, async (sim) => {
    const hosts = [sim.host('a'), sim.host('b'), sim.host('c'), sim.host('d'), sim.host('e')] as const
    await formNetwork(
      sim,
      hosts.map((host) => [host, FLAGS])
    )
    for (const fault of [wrongClocks, lyingDisk, failingDisk, twoLost]) await fault(sim, hosts)
  })
)

fiveNodes.run()
