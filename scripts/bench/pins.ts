/**
 * Cost of many pins on three real nodes with default settings: start, memory, traffic, catch-up, requests and
 * commands. The archives are filled offline (`pins/fill.ts`). Linux only. The parts `cycles` and `backups`
 * run the nodes in virtual time instead, and show what stays of removed pins and states.
 *
 * Run: npm run bench -- pins [--only pins,names,removed,cycles,backups] [--homes DIR]
 *   pins:    [--pins 10000,1000000,10000000] [--requests 300] [--missed 1000] [--rest 60]
 *   names:   [--names 200000]
 *   removed: [--removed 1000000] [--running 3] [--rest 60]
 *   cycles:  [--cycles 200]
 *   backups: [--backups 1] [--days 12]
 * With `--homes`, the networks with pins stay in that directory, and a later run uses them again.
 */
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { flagsOf } from './flags.ts'
import { isIsolated } from './network.ts'
import { NODES } from './pins/cluster.ts'
import { measureHourlyBackups, SETTLING_DAYS } from './pins/hourly-backups.ts'
import { measureLifeCycle } from './pins/life-cycle.ts'
import { measurePins } from './pins/many-pins.ts'
import { measureRemovedNames } from './pins/removed-names.ts'
import { type AddColumn, type Column, tableOf } from './pins/report.ts'
import { measureVoidPins } from './pins/void-pins.ts'

const { only, homes, pins, requests, missed, rest, names, removed, running, cycles, backups, days } = flagsOf(
  {
    only: 'pins,names,removed,cycles,backups',
    homes: undefined,
    pins: '10000,1000000,10000000',
    requests: 300,
    missed: 1_000,
    rest: 60,
    names: 200_000,
    removed: 1_000_000,
    running: NODES.length,
    cycles: 200,
    backups: 1,
    days: 12
  }
)
const sizes = pins.split(',').map(Number)
const PARTS: Readonly<Record<string, (directory: string, addColumn: AddColumn) => Promise<void>>> = {
  pins: (directory, add) => measurePins({ directory, sizes, requests, missed, restSeconds: rest }, add),
  names: (directory, add) => measureRemovedNames({ directory, count: names }, add),
  removed: (directory, add) =>
    measureVoidPins({ directory, count: removed, nodes: NODES.slice(0, running), restSeconds: rest }, add),
  cycles: (_, add) => measureLifeCycle({ count: cycles }, add),
  backups: (_, add) => measureHourlyBackups({ backups, days }, add)
}
/** Their last columns give the growth, so a ratio would mean nothing. */
const SIMULATED_PARTS = ['cycles', 'backups']

const parts = only.split(',')
if (!parts.every((part) => Object.hasOwn(PARTS, part)))
  throw new Error(`--only takes some of ${Object.keys(PARTS)}`)
const counts = [...sizes, requests, missed, rest, names, removed, running, cycles, backups, days]
if (!counts.every((count) => Number.isSafeInteger(count) && count > 0))
  throw new Error('all flags but --only and --homes take whole numbers above 0')
if (days <= SETTLING_DAYS) throw new Error(`--days must exceed ${SETTLING_DAYS}`)
if (sizes.some((size) => size < requests + 1_000)) throw new Error('--pins must exceed --requests by 1,000')
if (!isIsolated) console.error('warning: the traffic includes that of all other programs on loopback')

const directory = homes ?? (await mkdtemp(join(tmpdir(), 'cairn-bench-')))
await mkdir(directory, { recursive: true })
try {
  for (const part of parts) {
    const columns: Column[] = []
    const addColumn: AddColumn = (title, known = []) => {
      const values = new Map(known)
      columns.push({ title, values })
      return values
    }
    try {
      await PARTS[part]?.(directory, addColumn)
    } finally {
      if (columns.length > 0)
        console.log(`${tableOf(columns, { hasRatio: !SIMULATED_PARTS.includes(part) })}\n`)
    }
  }
} finally {
  if (homes === undefined) await rm(directory, { recursive: true, force: true, maxRetries: 5 })
}
