/** A node's archive of pins and removed names, as its disk has it: what it contains, and damage to it. */
import { hash } from 'node:crypto'
import type { Random } from '../machine/random.ts'
import type { Table } from '../machine/table.ts'
import { DATA_DIRECTORY, type Files, type Host } from './host.ts'

const REFS = `${DATA_DIRECTORY}/refs`
/** The simulated table stores the hexadecimal keys as text. */
const STATES = { gt: '01', lt: '02' }
const isMarker = (key: string): boolean => key.startsWith('02')

const tableOf = ({ machine }: Host): Table | undefined =>
  machine.disk.lookup(`${REFS}/archive/CURRENT`)?.table

/** By the ids of their refs. */
export function archivedStates(host: Host): Map<string, Buffer> {
  return new Map(
    tableOf(host)
      ?.range(STATES)
      .map(([key, state]) => [key.slice(STATES.gt.length), state])
  )
}

export const refFilesOf = (host: Host): string[] =>
  Object.keys(host.readFiles(REFS)).filter((name) => name.endsWith('.ref'))

/** The node must be stopped, as for the next two. */
export function deleteArchive(host: Host): void {
  host.writeFiles(`${REFS}/archive`, {})
}

/** Deletes or changes a third of the rows, of every kind. */
export function damageArchive(host: Host, random: Random): void {
  const table = tableOf(host)
  for (const [key, value] of table?.range({}) ?? []) {
    if (isMarker(key) || random.below(3) > 0) continue
    const at = random.below(value.length)
    const changed = Buffer.from(value.map((byte, index) => (index === at ? byte ^ 0xff : byte)))
    table?.set(key, random.pick([undefined, changed]))
  }
}

/** Gives the folder the format of 0.6.0, in which every ref has a file. */
export function unarchive(host: Host): void {
  const checksumOf = (...parts: Uint8Array[]) => hash('sha256', Buffer.concat(parts), 'buffer').subarray(0, 8)
  const others = Object.entries(host.readFiles(REFS)).filter(([path]) => !path.startsWith('archive/'))
  const states = archivedStates(host)
    .entries()
    .map(([id, state]) => [`${id}.ref`, state])
  const files: Files = Object.fromEntries([...others, ...states])
  let sum = 0n
  for (const [name, state] of Object.entries(files))
    if (name.endsWith('.ref'))
      sum ^= checksumOf(Buffer.from(name.slice(0, 64)), Buffer.from(state)).readBigUInt64BE()
  const manifest = Buffer.from(JSON.stringify({ version: 1, sum: sum.toString(16), changing: {} }))
  host.writeFiles(REFS, { ...files, manifest: Buffer.concat([checksumOf(manifest), manifest]) })
}
