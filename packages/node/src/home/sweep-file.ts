/**
 * The file `sweep` in the data directory. Its lines are the version `1`, the time at which the next sweep is
 * due in ms since 1970, and then a claimant and a sequence for each suspect.
 */
import { join } from 'node:path'
import type { SweepHistory } from '@cairn/core'
import { readIfExists, writeAtomically } from '../base/files.ts'

const FILE = 'sweep'
const VERSION = '1'
const SUSPECT = /^([0-9a-f]{66}) (\d{1,16})$/

/** Without a readable file, a sweep is due and suspects nothing. That delays the end of a leak by a day. */
export async function readSweepHistory(home: string): Promise<SweepHistory> {
  const [version, due = '', ...lines] = (await readIfExists(join(home, FILE)))?.toString().split('\n') ?? []
  if (version !== VERSION || !/^\d{1,15}$/.test(due)) return { dueMs: 0, suspects: new Map() }
  const suspects = lines.flatMap((line) => {
    const [, claimant, sequence] = SUSPECT.exec(line) ?? []
    return claimant === undefined ? [] : [[claimant, Number(sequence)] as const]
  })
  return { dueMs: Number(due), suspects: new Map(suspects) }
}

export function writeSweepHistory(home: string, { dueMs, suspects }: SweepHistory): Promise<void> {
  const lines = [VERSION, Math.floor(dueMs), ...[...suspects].map((suspect) => suspect.join(' '))]
  return writeAtomically(join(home, FILE), `${lines.join('\n')}\n`)
}
