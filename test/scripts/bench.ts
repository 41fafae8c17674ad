/** The tables of the benchmarks report what was measured. A release also runs the headline benchmark. */
// limit: 300 s
// campaign
// beside others
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  headlineOf,
  LAPTOP_TITLE,
  newResults,
  type Rows,
  SMALL_FILES_TITLE,
  SOURCES_TITLE,
  tablesOf
} from '../../scripts/bench/backup-report.ts'
import { FEATURES } from '../../scripts/bench/features/catalogue.ts'
import { tableOf } from '../../scripts/bench/features/table.ts'
import { pageSectionsOf, type Results, readmeSectionsOf, type Sample } from '../../scripts/bench/report.ts'
import { BENCHMARKS_PAGE, README, withSections } from '../../scripts/bench/sections.ts'
import { sampleOf } from '../support/campaign.ts'

const BENCH = fileURLToPath(new URL('../../scripts/bench.ts', import.meta.url))

const bench = suite('npm run bench')

if (sampleOf(false, true))
  bench('every workload runs against Cairn', async () => {
    const small = ['--only', 'cairn', '--rounds', '1', '--seconds', '0.1', '--mib', '2', '--json']
    const { stdout } = await promisify(execFile)(process.execPath, [...process.execArgv, BENCH, ...small])
    const { samples, largePuts } = JSON.parse(stdout) as Results
    assert.is(new Set(samples.map(({ workload }) => workload)).size, 6)
    assert.ok(samples.every(({ value }) => value > 0))
    assert.is(largePuts.map(({ data }) => data).join(), 'mix,text,executable,database,media,random')
    for (const { floor } of largePuts)
      assert.ok(floor.hashing > 0 && floor.encryption > 0 && floor['I/O'] > 0)
  })

if (sampleOf(false, true))
  bench('every feature stores and reads an input', async () => {
    const small = 'features --no-peers --nodes 1 --scale 0.005 --inputs archive'.split(' ')
    // A backup would first wait until its files are old.
    const only = [
      '--only',
      Object.keys(FEATURES)
        .filter((name) => name !== 'backup')
        .join()
    ]
    const args = [...process.execArgv, BENCH, ...small, ...only]
    const { stdout } = await promisify(execFile)(process.execPath, args)
    assert.is(stdout.match(/\| (get|download) \| 200 MiB, compressible \| \d/g)?.length, 8, stdout)
  })

bench('the table of features has ratios only where a peer was measured', () => {
  const row = ['CLI', 'put', 'tree'] as const
  const table = tableOf([
    ...[10, 90, 30].map((ms) => ({ row, nodes: 1, column: 'plain', system: 'Cairn', ms }) as const),
    { row, nodes: 1, column: 'encrypted', system: 'Cairn', ms: 10 },
    { row, nodes: 1, column: 'peer', system: 'Kubo', ms: 20 },
    { row, nodes: 5, column: 'plain', system: 'Cairn', ms: 1_234 }
  ])
  assert.is(table.split('\n').at(-1), '| CLI | put | tree | 30 | 10 | Kubo 20 | 1.5; 0.5 | 1,230 |  |  |  |')
})

bench('tables show medians and ranges, and mark the best system of each row', () => {
  const of = (system: string, unit: Sample['unit'], ...values: number[]): Sample[] =>
    values.map((value) => ({ system, workload: `in ${unit}`, unit, value }))
  const samples = (['ms', 'op/s'] as const).flatMap((unit) => [
    ...of('A', unit, 9, 1, 2),
    ...of('B', unit, 3)
  ])
  const floor = { hashing: 5, encryption: 2, 'I/O': 3, compression: 0 }
  const largePuts = [{ data: 'random', mbPerSecond: 90, cpuMs: 15, floor }]
  const results = { machine: 'm', rounds: 3, seconds: 1, systems: [], missing: ['C'], samples, largePuts }
  const page = withSections(readFileSync(BENCHMARKS_PAGE, 'utf8'), pageSectionsOf(results))
  assert.match(page, '| random | 90 MB/s | 15.0 | 10.0 | 1.5 | 5.0 | 2.0 | 3.0 | 0.0 |')
  assert.match(page, '| in ms | **2 ms** (1–9) | 3 ms (3–3) |')
  assert.match(page, 'not measured: C.')
  const readme = withSections(readFileSync(README, 'utf8'), readmeSectionsOf(results))
  assert.match(readme, '| in op/s | 2 op/s | **3 op/s** |')
  for (const text of [page, readme]) assert.not.match(text, '| PUT 4 KiB, 1 client |')
  assert.throws(() => withSections('no markers', readmeSectionsOf(results)), /benchmark: begin/)
})

bench("the README's table of backups takes its rows from the measured ones", () => {
  const rowsOf = (...titles: string[]): Rows => new Map(titles.map((title) => [title, [[3e6], [1e6], [2e6]]]))
  const steps = (title: string) => [`${title}: first backup`, `${title}: restore`]
  const results = {
    ...newResults('m', ['Cairn', 'Cairn, encrypted', 'restic 1']),
    sizes: rowsOf(SMALL_FILES_TITLE),
    traffic: rowsOf(...steps(LAPTOP_TITLE)),
    times: rowsOf(...steps(LAPTOP_TITLE), ...steps(SOURCES_TITLE))
  }
  assert.match(tablesOf(results), `| ${LAPTOP_TITLE}: restore | 3 MB | 1 MB | 2 MB | 1.50, 0.50 |`)
  assert.match(headlineOf(results), '| backup over 20 Mbit/s: bytes sent | 3 MB | 1 MB | 2 MB |')
  assert.throws(() => headlineOf({ ...results, sizes: rowsOf() }), /not measured/)
})

bench.run()
