/** The `pins` benchmark fills an archive as a node would write it. A release also runs the benchmark. */
// limit: 600 s
// campaign
// beside others
import { execFile } from 'node:child_process'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import {
  encodeFields,
  type KnownRef,
  type LocalRef,
  metadataEntries,
  type PeerId,
  readState,
  refId,
  rowOf,
  signRef,
  signVote,
  stateBytes
} from '@cairn/core'
import { openArchive, verifier } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { fillArchive, withTable } from '../../scripts/bench/pins/fill.ts'
import { tableOf } from '../../scripts/bench/pins/report.ts'
import { sampleOf } from '../support/campaign.ts'

const BENCH = fileURLToPath(new URL('../../scripts/bench.ts', import.meta.url))
const network = '0a'.repeat(16)
const owner = 'owner' as PeerId
const crypto = { sha256: verifier().sha256, verify: () => true, sign: () => new Uint8Array(64) }

function templatePin(): KnownRef {
  const electorate = ['a', 'b', 'c'] as PeerId[]
  const body = {
    network,
    owner,
    name: 'template',
    epoch: 0,
    since: 1,
    sequence: 1,
    root: Uint8Array.of(1),
    predecessors: [],
    replicas: 3,
    lifetimeMs: 0,
    electorate,
    voters: [electorate],
    keep: 0,
    history: [],
    metadata: metadataEntries(encodeFields({ pin: true }))
  }
  const record = signRef(body, crypto)
  const voteOf = (voter: PeerId) => signVote({ network, voter, hash: record.hash, timeMs: 1 }, crypto)
  return { record, receipts: new Map(electorate.map((voter) => [voter, voteOf(voter)])) }
}

/** Stores refs as a node does. */
async function store(directory: string, exists: boolean, refs: readonly LocalRef[]): Promise<void> {
  const changeOf = (local: LocalRef) => ({
    bytes: stateBytes(local),
    row: rowOf({ crypto }, local, undefined)
  })
  const archive = await openArchive(directory, exists)
  await archive.write(new Map(refs.map((local) => [local.entry.id, changeOf(local)]))).finally(archive.close)
}

/** All rows but the markers of batches. */
async function rowsIn(directory: string): Promise<string[]> {
  const rows = await withTable(directory, (table) => table.range({ gt: '00', lt: 'ff', limit: 1e6 }))
  return rows.flatMap(([key, value]) => (key.startsWith('02') ? [] : `${key} ${value.toHex()}`))
}

const bench = suite('npm run bench -- pins')

bench('a filled archive has the rows that a node writes for the same refs', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'fill-'))
  const [source, target] = [join(folder.path, 'source'), join(folder.path, 'target')]
  const template = templatePin()
  const entry = { id: template.record.id, best: template, rivals: [], forks: [] }
  await store(source, false, [{ entry, ballot: { vote: undefined, floor: 0 }, stored: true }])
  const names = Array.from({ length: 300 }, (_, index) => `pin-${index}`)
  const nameOf = (index: number) => names[index] as string
  await fillArchive({ source, target }, { count: names.length, template, nameOf, fieldsOf: () => ({}) })

  const archive = await openArchive(target, true)
  const states = names.map((name) => archive.read(refId({ owner, name }, crypto.sha256))?.bytes)
  await archive.close()
  const filled = states.map((bytes) => readState(bytes as Uint8Array, { network, crypto }))
  assert.equal(
    filled.map(({ entry: { best } }) => `${best?.record.name} ${best?.receipts.size}`),
    names.map((name) => `${name} 3`)
  )
  await store(source, true, filled)
  assert.equal(await rowsIn(target), await rowsIn(source))
})

bench('the table relates the last size to the first, and leaves out what was not measured', () => {
  const columnOf = (title: string, values: Record<string, number>) => ({
    title,
    values: new Map(Object.entries(values))
  })
  const table = tableOf([columnOf('few', { put: 2, page: 4 }), columnOf('many', { put: 3 })])
  assert.match(table, '| put | 2 | 3 | 1.50 |')
  assert.match(table, '| page | 4 |  |  |')
})

if (sampleOf(false, true))
  bench('the measurements of pins and names run', async () => {
    const small = ['--pins', '1100', '--requests', '5', '--missed', '20', '--rest', '1', '--names', '100']
    const removals = ['--removed', '300', '--cycles', '20']
    const { stdout } = await promisify(execFile)(process.execPath, [
      ...process.execArgv,
      BENCH,
      'pins',
      '--only',
      'pins,names,removed,cycles',
      ...small,
      ...removals
    ])
    assert.match(stdout, '| missed pins that the node still lacks | 0 |')
    assert.match(stdout, '| creation of a name, ms |')
    assert.match(stdout, '| refs in the archive | 3 | 303 | 3 | 3 |')
    assert.match(stdout, '| growth per pin |')
  })

bench.run()
