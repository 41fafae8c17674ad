// limit: 120 s
/** The archive of refs on a real LevelDB: damage of each kind of row and file, and failures that pass. */
import { randomBytes } from 'node:crypto'
import { cp, mkdir, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type ArchiveRow, CairnError, LISTING_KEYS, rowOfState } from '@cairn/core'
import type { SortedTable, TableRow } from '@cairn/store'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { CHECK_START, type CheckPosition } from '../../src/home/archive-check.ts'
import { CLASS, DUE, endOf, INDEX, idOf, PARTITION, STATE, SUMMARY } from '../../src/home/archive-format.ts'
import { openTable } from '../../src/home/archive-table.ts'
import { createBlockBacklog } from '../../src/home/block-backlog.ts'
import { type ArchiveStore, openArchive } from '../../src/home/ref-archive.ts'
import { openRefFiles } from '../../src/home/ref-files.ts'
import { temporary } from '../support/home.ts'
import { eventsOf, eventually, openNodes, shellOf } from '../support/nodes.ts'

/** More than one step of the check has. */
const PINS = 300
const ALONE = { create: { open: false, replicas: 1 } }
const ALL_PINS = { keys: [LISTING_KEYS.pins], owner: undefined, after: undefined, limit: 2 * PINS }

const rowsOf = (table: SortedTable, prefix: string) =>
  table.range({ gt: prefix, lt: endOf(prefix), limit: 9_999 })

async function withTable<T>(home: string, use: (table: SortedTable) => Promise<T>): Promise<T> {
  const table = await openTable(join(home, 'refs', 'archive'), false)
  try {
    return await use(table)
  } finally {
    await table.close()
  }
}

/** The states of real pins, by id. */
async function madePins() {
  await using net = await openNodes(1, ALONE)
  const node = net.at(0)
  for (let i = 0; i < PINS; i += 20)
    await Promise.all(Array.from({ length: 20 }, (_, j) => node.client.put(`pin ${i + j}`)))
  const reading = { network: node.network.id, crypto: shellOf(node).crypto }
  await node.stop()
  const rows = await withTable(net.home(0), (table) => rowsOf(table, STATE))
  const pins = new Map(
    rows.map(([key, state]) => {
      const row = rowOfState(idOf(key), state, { ...reading, dueMs: 5_000 }) as ArchiveRow
      return [idOf(key), { bytes: new Uint8Array(state), row }] as const
    })
  )
  return { reading, pins }
}

const { reading, pins } = await madePins()
const ids = [...pins.keys()]
const [first = ''] = ids

async function openHome(home: string) {
  const errors: string[] = []
  const ignore = (): void => undefined
  const backlog = createBlockBacklog({ put: async () => undefined }, { stored: ignore, log: ignore })
  const files = await openRefFiles(
    home,
    reading.network,
    reading.crypto,
    (_, text) => errors.push(text),
    backlog
  )
  const repairer = {
    reading,
    recorded: 0,
    recordDamage: async () => void repairer.recorded++
  }
  return { files, archive: files.archive, errors, repairer, [Symbol.asyncDispose]: files.close }
}

/** A data directory whose archive has all pins, in a table file. */
async function filledHome() {
  const home = await temporary()
  {
    await using opened = await openHome(home.path)
    for (const [id, { bytes, row }] of pins) opened.files.persistSoon(id, bytes, { token: 1, row })
  }
  await withTable(home.path, async () => undefined)
  return { ...home, folder: join(home.path, 'refs', 'archive') }
}

async function checkAll({ archive, repairer }: Awaited<ReturnType<typeof openHome>>) {
  let { rows, lost } = await archive.checkSums()
  for (let position: CheckPosition | undefined = CHECK_START; position !== undefined;) {
    const step = await archive.check(position, repairer)
    ;[rows, lost, position] = [rows + step.rows, lost + step.lost, step.next]
  }
  return { rows, lost }
}

/** Reads, listings, due times and sums all have exactly these pins. */
async function assertHas(archive: ArchiveStore, expected: readonly string[]): Promise<void> {
  const idsOf = (refs: readonly { id: string }[]) => refs.map(({ id }) => id).sort()
  assert.equal(
    ids.filter((id) => archive.read(id) !== undefined),
    expected
  )
  assert.ok(archive.isAvailable())
  assert.equal(idsOf((await archive.scan(ALL_PINS)).refs), expected)
  assert.equal(idsOf(await archive.dueRefs({ dueMs: 0 }, 2 * PINS)), expected)
  await using other = await temporary()
  const fresh = await openArchive(join(other.path, 'archive'), false)
  await fresh.write(new Map(expected.map((id) => [id, pins.get(id)])))
  const sumsOf = async (one: ArchiveStore) =>
    [...(await one.partitions()).within()].map((partition) => JSON.stringify(partition)).sort()
  const sums = await sumsOf(fresh)
  await fresh.close()
  assert.equal(await sumsOf(archive), sums)
}

const flipped = (value: Buffer, at = value.length >> 1): Buffer =>
  Buffer.from(value.map((byte, index) => (index === at ? byte ^ 0xff : byte)))

const DAMAGES: Record<string, (row: [string, Buffer]) => TableRow[]> = {
  missing: ([key]) => [[key, undefined]],
  changed: ([key, value]) => [[key, flipped(value)]],
  truncated: ([key]) => [[key, Buffer.of(0xff)]],
  moved: ([key, value]) => [
    [key, undefined],
    [flipped(Buffer.from(key, 'hex'), key.length / 2 - 1).toString('hex'), value]
  ]
}

test('an intact archive needs no repair, and only its owner can read it', async () => {
  await using home = await filledHome()
  await using opened = await openHome(home.path)
  assert.equal(await checkAll(opened), { rows: 0, lost: 0 })
  assert.equal([ids.length, opened.errors, opened.repairer.recorded], [PINS, [], 0])
  await assertHas(opened.archive, ids)
  if (process.platform !== 'win32') assert.is((await stat(home.folder)).mode & 0o777, 0o700)
})

for (const [kind, prefix] of Object.entries({ STATE, SUMMARY, INDEX, DUE, CLASS, PARTITION }))
  test(`the check repairs damaged ${kind} rows for good, and loses only refs without a state`, async () => {
    await using home = await filledHome()
    const damaged = await withTable(home.path, async (table) => {
      const rows = (await rowsOf(table, prefix)).slice(0, Object.keys(DAMAGES).length)
      await table.write(rows.flatMap((row, index) => Object.values(DAMAGES).at(-1 - index)?.(row) ?? []))
      return rows.map(([key]) => idOf(key))
    })
    {
      await using opened = await openHome(home.path)
      assert.ok((await checkAll(opened)).rows > 0)
      assert.ok(opened.repairer.recorded > 0)
    }
    await using again = await openHome(home.path)
    assert.is(again.archive.checkedMs(), 0, 'a complete check stays due')
    assert.equal(await checkAll(again), { rows: 0, lost: 0 })
    await assertHas(again.archive, prefix === STATE ? ids.filter((id) => !damaged.includes(id)) : ids)
  })

test('the states of a scanned page need no reads by key, and are never older than a write', async () => {
  await using home = await filledHome()
  await using opened = await openHome(home.path)
  const { archive } = opened
  const table = archive.table() as SortedTable
  const byKey = ids.map((id) => archive.read(id))
  const { getSync } = table
  let reads = 0
  table.getSync = (key) => {
    reads++
    return getSync(key)
  }
  await archive.scan({ ...ALL_PINS, needsStates: true })
  assert.equal(
    ids.map((id) => archive.read(id)),
    byKey
  )
  assert.is(reads, 0)

  await archive.scan({ ...ALL_PINS, needsStates: true })
  const { bytes, row } = pins.get(first) as { bytes: Uint8Array; row: ArchiveRow }
  await archive.write(new Map([[first, { bytes, row: { ...row, dueMs: 6_000 } }]]))
  assert.is(archive.read(first)?.dueMs, 6_000)
})

test('a ref without its summary is not absent: the archive is unavailable until it is repaired', async () => {
  await using home = await filledHome()
  await withTable(home.path, (table) => table.write([[SUMMARY + first, undefined]]))
  await using opened = await openHome(home.path)
  const { archive, repairer } = opened
  assert.equal([archive.read(first), archive.isAvailable()], [undefined, false])
  assert.is((await archive.recover(repairer)).lost, 0)
  assert.equal([archive.read(first)?.bytes, archive.isAvailable()], [pins.get(first)?.bytes, true])
})

test('nothing is deleted before the node has recorded the damage', async () => {
  await using home = await filledHome()
  await withTable(home.path, (table) => table.write([[STATE + first, Buffer.of(1)]]))
  await using opened = await openHome(home.path)
  const recordDamage = () => Promise.reject(new CairnError('FULL', 'the disk is full'))
  assert.match(
    await opened.archive.check(CHECK_START, { reading, recordDamage }).then(String, String),
    'is full'
  )
  assert.ok(opened.archive.table()?.getSync(SUMMARY + first))
})

test('a read error that passes deletes nothing, and hides no ref', async () => {
  await using home = await filledHome()
  await using opened = await openHome(home.path)
  const { archive, repairer } = opened
  const table = archive.table() as SortedTable
  const { getSync, range } = table
  const fail = (): never => {
    throw new CairnError('TOO_MANY_FILES', 'too many open files')
  }
  Object.assign(table, { getSync: fail, range: async () => fail() })
  assert.equal([archive.read(first), archive.isAvailable()], [undefined, false])
  for (const call of [() => archive.scan(ALL_PINS), () => archive.recover(repairer)])
    assert.match(await call().then(String, String), 'too many')
  assert.not.ok(archive.isAvailable())
  Object.assign(table, { getSync, range })
  assert.equal(await archive.recover(repairer), { rows: 0, lost: 0, isRebuilt: false, ids: [first] })
  assert.is(repairer.recorded, 0)
  await assertHas(archive, ids)
})

test('after a write that failed but arrived, the reopened table counts each ref once', async () => {
  await using home = await filledHome()
  await using opened = await openHome(home.path)
  const { archive } = opened
  const table = archive.table() as SortedTable
  const { write } = table
  table.write = (rows) => write(rows).then(() => Promise.reject(new CairnError('DISK_FAILED', 'no sync')))
  const deletion = new Map([[first, undefined]])
  assert.match(await archive.write(deletion).then(String, String), 'no sync')
  assert.ok(archive.read(ids[1] as string), 'it stays readable')
  await archive.write(deletion)
  assert.is.not(archive.table(), table)
  await assertHas(archive, ids.slice(1))
})

async function fileEnding(folder: string, pattern: RegExp): Promise<string> {
  return join(folder, (await readdir(folder)).find((name) => pattern.test(name)) as string)
}

test('a block that LevelDB cannot decode fails a scan, and costs only its own refs', async () => {
  await using home = await filledHome()
  const path = await fileEnding(home.folder, /\.ldb$/)
  const bytes = await readFile(path)
  await writeFile(path, bytes.fill(0xff, bytes.length >> 2, (bytes.length >> 2) + 5_000))
  await using opened = await openHome(home.path)
  const { archive, repairer } = opened
  const firstHalf = { gt: STATE, lt: endOf(STATE), limit: PINS / 2 }
  assert.is(
    await archive
      .table()
      ?.range(firstHalf)
      .catch(({ code }) => code),
    'STORE_DAMAGED'
  )
  assert.is(await checkAll(opened).catch(({ code }) => code), 'STORE_DAMAGED')
  assert.not.ok(archive.isAvailable())
  assert.ok((await archive.recover(repairer)).isRebuilt)
  const remaining = ids.filter((id) => archive.read(id) !== undefined)
  assert.ok(remaining.length < PINS && remaining.length > 0.9 * PINS, `${remaining.length}`)
  await assertHas(archive, remaining)
})

for (const name of [/^CURRENT/, /^MANIFEST/])
  test(`an archive without its file ${name.source} is rebuilt at the start, with all refs`, async () => {
    await using home = await filledHome()
    await rm(await fileEnding(home.folder, name))
    await using opened = await openHome(home.path)
    assert.match(opened.errors.join(), 'archive is damaged')
    assert.ok(opened.files.options.restored)
    await assertHas(opened.archive, ids)
  })

test('a missing archive makes the node catch up, but one that a crash left unfinished does not', async () => {
  await using home = await filledHome()
  await rm(home.folder, { recursive: true })
  {
    await using opened = await openHome(home.path)
    assert.match(opened.errors.join(), 'archive is missing or outdated')
    await opened.files.persistBoot(2, Uint8Array.of(1))
  }
  await mkdir(home.folder)
  await writeFile(join(home.folder, 'CURRENT'), 'MANIFEST-000001\n')
  await writeFile(join(home.folder, 'MANIFEST-000001'), '')
  await using again = await openHome(home.path)
  assert.equal([again.errors, again.files.options.restored], [[], undefined])
  await again.archive.write(pins)
  await assertHas(again.archive, ids)
})

test('a crash between the two renamings of a rebuilding loses nothing', async () => {
  await using home = await filledHome()
  await rename(home.folder, `${home.folder}.new`)
  await using opened = await openHome(home.path)
  await assertHas(opened.archive, ids)
})

test('dropped refs cannot be read from then on, share a batch, and take their class along', async () => {
  await using home = await filledHome()
  await using opened = await openHome(home.path)
  const { files, archive } = opened
  const batches = archive.batches()
  const dropping = Promise.all(ids.map((id) => files.drop(id)))
  assert.equal([archive.read(first), (await archive.scan(ALL_PINS)).refs], [undefined, []])
  await dropping
  await files.checkpoint()
  assert.equal([archive.batches(), archive.dropped.size], [batches + 1, 0])
  for (const prefix of [STATE, SUMMARY, INDEX, DUE, CLASS, PARTITION])
    assert.equal(await rowsOf(archive.table() as SortedTable, prefix), [], prefix)
})

test('a replay of the log makes no file of a pin that the archive has', async () => {
  await using home = await filledHome()
  await using killed = await temporary()
  {
    await using opened = await openHome(home.path)
    await Promise.all(
      [...pins].map(([id, { bytes, row }]) => opened.files.persist(id, bytes, { token: 1, row }))
    )
    await cp(join(home.path, 'refs'), join(killed.path, 'refs'), { recursive: true })
  }
  await using again = await openHome(killed.path)
  assert.equal([again.errors, again.files.options.states], [[], []])
  await assertHas(again.archive, ids)
})

test('the space of deleted refs is freed, also after a restart', async () => {
  await using home = await temporary()
  const folder = join(home.path, 'archive')
  const bytesOnDisk = async (): Promise<number> => {
    const sizes = await Promise.all((await readdir(folder)).map((name) => stat(join(folder, name))))
    return sizes.reduce((sum, { size }) => sum + size, 0)
  }
  const { row } = pins.get(first) as { row: ArchiveRow }
  const many = Array.from({ length: 10_000 }, () => randomBytes(32).toString('hex'))
  const filling = await openArchive(folder, false)
  await filling.write(new Map(many.map((id) => [id, { bytes: randomBytes(800), row }])))
  await filling.write(new Map(many.map((id) => [id, undefined])))
  await filling.close()
  const archive = await openArchive(folder, true)
  try {
    await archive.partitions()
    await archive.compactIfDue()
    assert.ok((await bytesOnDisk()) < 200_000, `${await bytesOnDisk()} bytes`)
  } finally {
    await archive.close()
  }
})

test('a single node repairs its pins at a read or a scrub, reports that, and votes again', async () => {
  await using net = await openNodes(1, ALONE)
  const roots = []
  for (const text of ['one', 'two', 'three']) roots.push((await net.at(0).client.put(text)).cid)
  await net.at(0).stop()
  const listed = async () => (await Array.fromAsync(net.at(0).client.pins.list())).length
  for (const prefix of [SUMMARY, INDEX]) {
    await withTable(net.home(0), async (table) => {
      await table.write((await rowsOf(table, prefix)).map(([key]) => [key, undefined]))
    })
    const node = await net.restart(0)
    const events = eventsOf(node)
    if (prefix === INDEX) await node.scrub()
    await eventually(async () => (await listed().catch(() => 0)) === roots.length, 'all pins are listed')
    await eventually(
      async () => events.some((event) => event.type === 'log' && event.text.includes('No record was lost')),
      'the repair is logged'
    )
    await eventually(async () => !shellOf(node).core.refs.voter.isBehind, 'it has caught up')
    await node.stop()
  }
  const node = await net.restart(0)
  for (const root of roots) await node.client.pins.rm(root)
  assert.is(await listed(), 0)
})

test.run()
