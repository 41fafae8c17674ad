/**
 * The restores that browsers have started, in `HOME/backups/restores.json`. A restore can take days, so the
 * list outlasts the node. One that was running is then stopped, and continues only when the user says so.
 */
import { mkdir, readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { ifExists, replaceFile } from '@cairn/blocks/node'
import type { Restore } from '@cairn/gateway/local'

const VERSION = 1

const fileOf = (home: string): string => join(home, 'backups', 'restores.json')

/** A list that cannot be used is reported and counts as empty, because no data depends on it. */
export async function readRestores(home: string, warn: (text: string) => void): Promise<Restore[]> {
  try {
    const text = await ifExists(readFile(fileOf(home), 'utf8'))
    if (text === undefined) return []
    const { v, restores } = JSON.parse(text) as { v: unknown; restores: Restore[] }
    if (v !== VERSION) throw new TypeError('unknown version')
    return restores.map((one) =>
      one.status.type === 'running' ? { ...one, status: { type: 'stopped' } } : one
    )
  } catch (error) {
    warn(`${fileOf(home)} cannot be read, so earlier restores are not listed: ${(error as Error).message}`)
    return []
  }
}

export async function writeRestores(home: string, restores: readonly Restore[]): Promise<void> {
  await mkdir(dirname(fileOf(home)), { recursive: true, mode: 0o700 })
  await replaceFile(fileOf(home), JSON.stringify({ v: VERSION, restores }))
}
