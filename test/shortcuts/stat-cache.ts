// limit: 300 s
// own process
// beside others
/** Cases of the stat cache that random edits reach rarely or never. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createRandom } from '../simulation/machine/random.ts'
import type { Host } from '../simulation/scenario/host.ts'
import { SECOND, type Simulation, simulate } from '../simulation/scenario/simulate.ts'
import type { Files } from '../support/edits.ts'
import { editFolder, runPut, settleFiles } from './folders.ts'

const MIB = 1024 * 1024
/** As in `docs/use/backup.md`. */
const FLUSHED_FILES_MAX = 256
const BACKUP = 'backup /docs --name docs'

function withFolder(files: Files, scenario: (host: Host, sim: Simulation) => Promise<void>) {
  return simulate(1, async (sim) => {
    const host = sim.host('a')
    await host.start('start --replicas 1 --capacity 64MiB')
    host.writeFiles('/docs', files)
    await scenario(host, sim)
  })
}

/** Like a write to a dirty page of a memory mapping. */
function writeWithoutTimes(host: Host, text: string): void {
  const inode = host.machine.disk.lookup('/docs/db')!
  const { modifiedMs, changedMs } = inode
  editFolder(host, '/docs', { db: Buffer.from(text) })
  Object.assign(inode, { modifiedMs, changedMs })
}

test('a write that changes no time is found before the file has settled, and later with --no-cache', () =>
  withFolder({ db: Buffer.from('1') }, async (host, sim) => {
    const saved = async () => (await host.cairn('cat docs/db')).stdout
    await sim.sleep(SECOND)
    await host.cairn(BACKUP)
    writeWithoutTimes(host, '2')
    settleFiles(sim)
    await host.cairn(BACKUP)
    assert.is(await saved(), '2')

    writeWithoutTimes(host, '3')
    await host.cairn(BACKUP, { prints: /nothing has changed/ })
    await host.cairn(`${BACKUP} --no-cache --dry-run`, { prints: /1 changed/ })
    await host.cairn(`${BACKUP} --no-cache`, { prints: /1 changed/ })
    assert.is((await runPut(host, BACKUP)).unchanged.files, 1, 'the option is not remembered')
    assert.is(await saved(), '3', 'the cache was corrected')

    await host.cairn('backup schedule /docs --name docs --every 1m --no-cache')
    for (const text of ['4', '5']) {
      writeWithoutTimes(host, text)
      settleFiles(sim)
      await sim.until('the schedule has saved the write', async () => (await saved()) === text)
    }
  }))

test('recent files are flushed and cached, up to the limits', () =>
  withFolder({}, async (host, sim) => {
    const names = Array.from({ length: FLUSHED_FILES_MAX + 2 }, (_, index) => `note-${index}`)
    host.writeFiles('/docs', Object.fromEntries(names.map((name) => [name, Buffer.from(name)])))
    await sim.sleep(3 * SECOND)
    await host.cairn(BACKUP)
    assert.is((await runPut(host, BACKUP)).unchanged.files, FLUSHED_FILES_MAX)
    assert.is((await runPut(host, BACKUP)).unchanged.files, names.length)
  }))

test('a cached file can be the whole tree, and a put does not take the chunks of a backup', () =>
  withFolder({ video: createRandom('video').bytes(1.5 * MIB) }, async (host, sim) => {
    settleFiles(sim)
    const first = await runPut(host, 'backup /docs/video --name one --encrypt')
    await host.cairn('backup /docs --name one')
    for (const previous of ['its folder', 'itself']) {
      const { cid, unchanged } = await runPut(host, 'backup /docs/video --name one')
      assert.equal([cid, unchanged.files], [first.cid, 1], `after ${previous}`)
    }
    for (const cachedFiles of [0, 1]) {
      const { replicas, wanted, unchanged } = await runPut(host, 'put /docs/video --name two --digests none')
      assert.equal([replicas, wanted, unchanged.files], [1, 1, cachedFiles])
    }
    await host.cairn(`${BACKUP} --no-preserve`)
    assert.is((await runPut(host, 'put /docs --name docs')).cid, (await host.cairn('cid /docs')).stdout)
  }))

test('a small file that equals the end of a large one causes no new state', () =>
  withFolder({ large: Buffer.alloc(MIB + 4096), small: Buffer.alloc(4096) }, async (host, sim) => {
    settleFiles(sim)
    await host.cairn(`${BACKUP} --encrypt --no-preserve`)
    await host.cairn(BACKUP, { prints: /nothing has changed/ })
  }))

test.run()
