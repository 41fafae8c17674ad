// limit: 300 s
// beside others
/** A seed determines every message and every byte on the disks, whatever ran before it in the process. */
import { createHash } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { compile } from './machine/bundle.ts'
import { takeCensus } from './oracle/census.ts'
import { formNetwork, randomFiles, untilConnected } from './scenario/network.ts'
import { type Simulation, simulate } from './scenario/simulate.ts'

function digestOfDisks({ world }: Simulation): string {
  const hash = createHash('sha256')
  for (const { disk } of world.machines) disk.addTo(hash)
  return hash.digest('hex')
}

/** Uses the CLI, S3, the library, the bulk port, worker threads and a restart after a power cut. */
async function tour(sim: Simulation) {
  const messages = createHash('sha256')
  sim.world.messages = messages
  const [server, home] = [sim.host('server'), sim.host('home', { router: sim.router() })]
  await formNetwork(sim, [
    [server, '--capacity 32MiB --replicas 2'],
    [home, '--capacity 32MiB']
  ])
  const files = randomFiles(sim, 'photo', 2, 600_000)
  home.writeFiles('/photos', files)
  const { stdout: root } = await home.cairn('put /photos --name photos --only-cid')
  assert.is(takeCensus(sim.hosts).copiesOf({ files, root }), 2)
  await home.s3('PUT', '/bkt')
  await home.s3('PUT', '/bkt/key', { body: 'acknowledged' })
  home.cutPower()
  await home.start('start')
  await untilConnected(sim, [server, home])
  assert.is(`${(await server.s3('GET', '/bkt/key')).body}`, 'acknowledged')
  const photo = await home.withClient('get', async (client) => (await client.get('photos/photo1')).bytes())
  assert.ok(files.photo1?.equals(photo))
  return { messages: messages.copy().digest('hex'), disks: digestOfDisks(sim) }
}

const determinism = suite('determinism')

determinism(
  'a seed sends the same messages and leaves the same disks, also with no shared modules',
  async () => {
    const expected = await simulate(1, tour, await compile([], { sharesModules: false }))
    assert.equal(await simulate(1, tour), expected)
    assert.equal(await simulate(1, tour), expected, 'when the shared modules have been used')
  }
)

determinism('another seed leaves another disk', async () => {
  const start = async (sim: Simulation): Promise<string> => {
    await sim.host('alone').start('start --capacity 32MiB')
    return digestOfDisks(sim)
  }
  assert.is.not(await simulate(1, start), await simulate(2, start))
})

determinism.run()
