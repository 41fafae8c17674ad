/**
 * Cost of many pins on three real nodes with default settings: start, memory, traffic, catch-up, requests and
 * commands. The archives are filled offline (`pins/fill.ts`). Linux only.
 *
 * Run: npm run bench -- pins [--only pins,names] [--homes DIR]
 *   pins:  [--pins 10000,1000000,10000000] [--requests 300] [--missed 1000] [--rest 60]
 *   names: [--names 200000]
 * With `--homes`, the networks with pins stay in that directory, and a later run uses them again.
 */
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { flagsOf } from './flags.ts'
import { isIsolated } from './network.ts'
import { measurePins } from './pins/many-pins.ts'
import { measureRemovedNames } from './pins/removed-names.ts'
import { type AddColumn, type Column, tableOf } from './pins/report.ts'

const { only, homes, pins, requests, missed, rest, names } = flagsOf({
  only: 'pins,names',
  homes: undefined,
  pins: '10000,1000000,10000000',
  requests: 300,
  missed: 1_000,
  rest: 60,
  names: 200_000
})
const sizes = pins.split(',').map(Number)
const PARTS: Readonly<Record<string, (directory: string, addColumn: AddColumn) => Promise<void>>> = {
  pins: (directory, add) => measurePins({ directory, sizes, requests, missed, restSeconds: rest }, add),
  names: (directory, add) => measureRemovedNames({ directory, count: names }, add)
}

const parts = only.split(',')
if (!parts.every((part) => Object.hasOwn(PARTS, part)))
  throw new Error(`--only takes some of ${Object.keys(PARTS)}`)
if (![...sizes, requests, missed, rest, names].every((count) => Number.isSafeInteger(count) && count > 0))
  throw new Error('--pins, --requests, --missed, --rest and --names take whole numbers above 0')
if (sizes.some((size) => size < requests + 1_000)) throw new Error('--pins must exceed --requests by 1,000')
if (!isIsolated) console.error('warning: the traffic includes that of all other programs on loopback')

const directory = homes ?? (await mkdtemp(join(tmpdir(), 'cairn-bench-')))
await mkdir(directory, { recursive: true })
try {
  for (const part of parts) {
    const columns: Column[] = []
    const addColumn: AddColumn = (title) => {
      const values = new Map<string, number>()
      columns.push({ title, values })
      return values
    }
    try {
      await PARTS[part]?.(directory, addColumn)
    } finally {
      if (columns.length > 0) console.log(`${tableOf(columns)}\n`)
    }
  }
} finally {
  if (homes === undefined) await rm(directory, { recursive: true, force: true, maxRetries: 5 })
}
