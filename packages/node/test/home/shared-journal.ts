import { cp, type FileHandle, mkdir, open, readdir, readFile, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { BlockKey } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openSharedJournal, type SharedJournal } from '../../src/home/shared-journal.ts'
import { temporary } from '../support/home.ts'
import { scoped, type Use } from '../support/scope.ts'

const LOG = '00000001.journal'
const [A, B] = ['aabb', 'ccdd'] as [BlockKey, BlockKey]
const HEADER = Buffer.of(7, 8)
const DAY_MS = 86_400_000

/** @param crashed the directory of a journal that is still open, which is copied as a crash would leave it */
async function opened(use: Use, crashed?: string) {
  const home = use(await temporary()).path
  const directory = join(home, 'uploads')
  if (crashed !== undefined) await cp(crashed, directory, { recursive: true })
  const warnings: string[] = []
  const journal = openSharedJournal(home, (text) => warnings.push(text))
  use({ [Symbol.asyncDispose]: journal.close })
  return { journal, directory, warnings }
}

const keysOf = async (journal: SharedJournal, file: string) => [...(await journal.read(file, 2))].flat()

/** Calls `onSync` before each sync of a file's data. */
async function watchSyncs(use: Use, onSync: () => void): Promise<void> {
  const handle = await open(import.meta.filename)
  await handle.close()
  const files = Object.getPrototypeOf(handle) as FileHandle
  const { datasync } = files
  files.datasync = async function (this: FileHandle) {
    onSync()
    await datasync.call(this)
  }
  use({ [Symbol.asyncDispose]: async () => void Object.assign(files, { datasync }) })
}

const journals = suite('shared journal')

journals(
  'waiting uploads share a sync and create no file, and their removal shares the sync of the next',
  scoped(async (use) => {
    const { journal, directory } = await opened(use)
    let syncs = 0
    await watchSyncs(use, () => syncs++)
    const files = Array.from({ length: 50 }, (_, i) => `upload-${i}`)
    await Promise.all(files.map((file) => journal.append(file, [A])))
    assert.equal([syncs, await readdir(directory)], [2, [LOG]], 'the first, and all others')
    const removals = files.map((file) => journal.remove(file, { isDeferred: true }))
    await Promise.all([...removals, journal.append('next', [B])])
    assert.equal([syncs, await journal.files()], [3, ['next']])
    await journal.remove('unknown')
    assert.is(syncs, 3)
    await journal.close()
    assert.equal(await readdir(directory), ['next'])
  })
)

journals(
  'a crash leaves every completed change, and the age of each journal',
  scoped(async (use) => {
    const { journal, directory } = await opened(use)
    const { now } = Date
    Date.now = () => now() - DAY_MS
    await journal.append('old', [A], HEADER).finally(() => Object.assign(Date, { now }))
    for (const file of ['open', 'removed']) await journal.append(file, [A], HEADER)
    await journal.append('open', [B], HEADER)
    await journal.rename('open', 'ending')
    await journal.remove('removed')
    const { length } = await readFile(join(directory, LOG))
    await journal.append('torn', [B])
    await truncate(join(directory, LOG), length + 50)
    await writeFile(join(directory, 'ending'), 'half of a checkpoint')

    const next = await opened(use, directory)
    assert.equal(await next.journal.files(), ['ending', 'old'])
    assert.equal(await keysOf(next.journal, 'ending'), [A, B])
    assert.ok((await next.journal.idleMs('old')) > DAY_MS - 1_000)
    assert.equal([(await readdir(next.directory)).sort(), next.warnings], [['ending', 'old'], []])
  })
)

journals(
  'a damaged log ends no claims, because it may have lost their handover to a pin',
  scoped(async (use) => {
    const { journal, directory } = await opened(use)
    await journal.append('adopted', [A])
    const { length } = await readFile(join(directory, LOG))
    await journal.remove('adopted')
    await journal.append('other', [B])
    await writeFile(join(directory, LOG), (await readFile(join(directory, LOG))).fill(0, length, length + 8))
    const next = await opened(use, directory)
    assert.equal(await next.journal.files(), [])
    assert.match(next.warnings.join(), 'cairn fsck --repair')
  })
)

journals(
  'the files of 0.4.0 are continued, with syncs, even if their header is torn',
  scoped(async (use) => {
    const { journal, directory } = await opened(use)
    await mkdir(directory)
    await writeFile(join(directory, 'open'), '070802aabb', 'hex')
    await writeFile(join(directory, 'torn'), '07', 'hex')
    assert.equal([await journal.header('open', 2), await journal.header('torn', 2)], [HEADER, undefined])
    let syncs = 0
    await watchSyncs(use, () => syncs++)
    for (const file of ['open', 'torn']) await journal.append(file, [B], HEADER)
    await journal.rename('open', 'ending')
    assert.equal([await keysOf(journal, 'ending'), await keysOf(journal, 'torn'), syncs], [[A, B], [B], 2])
    await journal.remove('torn')
    assert.equal([await journal.files(), await readdir(directory)], [['ending'], ['ending']])
  })
)

journals(
  'a long log is replaced by the files of the journals that remain',
  scoped(async (use) => {
    const { journal, directory } = await opened(use)
    await journal.append('long', [A], HEADER)
    await journal.append('short', Array<BlockKey>(5_000).fill('ab'.repeat(250) as BlockKey))
    await Promise.all([journal.remove('short'), journal.append('long', [B], HEADER)])
    assert.equal(await readdir(directory), ['long'])
    assert.is(await readFile(join(directory, 'long'), 'hex'), '070802aabb02ccdd')
  })
)

journals(
  'a failed sync fails its changes, and neither the earlier nor the later ones',
  scoped(async (use) => {
    const { journal, directory } = await opened(use)
    await journal.append('earlier', [A])
    const failures = [new Error('EIO')]
    await watchSyncs(use, () => {
      if (failures.length > 0) throw failures.pop()
    })
    assert.is(await journal.append('failed', [A]).catch(({ message }) => message), 'EIO')
    await journal.append('later', [B])
    assert.equal(await (await opened(use, directory)).journal.files(), ['earlier', 'later'])
  })
)

journals.run()
