/** The lines of `cairn ls` for names and pins that this machine cannot decrypt: one for each writer. */
import { createHash } from 'node:crypto'
import type { Client, Pin } from '@cairn/client'
import { writerOf } from '@cairn/client/internal'
import { claimGroupName, groupOfPin } from '@cairn/core'
import { plural, safe, size } from '../output/format.ts'

interface LockedRow {
  kind: 'name' | 'pin'
  root: Pin['root']
  bytes: number | undefined
}

const sha256 = (bytes: Uint8Array): Uint8Array => createHash('sha256').update(bytes).digest()

export async function lockedLines(
  client: Client,
  rows: readonly LockedRow[],
  signal: AbortSignal
): Promise<string[]> {
  if (rows.length === 0) return []
  const writers = await writersByRoot(client, signal)
  const names = new Map((await client.peers()).map(({ id, name }) => [`${id}`, name]))
  const byWriter = Map.groupBy(rows, ({ root }) => writers.get(`${root}`))
  return [...byWriter]
    .map(([writer, all]) => {
      const named = all.filter(({ kind }) => kind === 'name')
      const parts = [
        [named.length, 'name'],
        [all.length - named.length, 'pin']
      ] as const
      const counts = parts.flatMap(([n, noun]) => (n === 0 ? [] : plural(n, noun))).join(' and ')
      // The pins beside a name are its earlier states, which share most of its blocks.
      const bytes = (named.length > 0 ? named : all).reduce((sum, row) => sum + (row.bytes ?? 0), 0)
      const who = writer === undefined ? 'an unknown node' : safe(names.get(writer) ?? writer)
      return `Encrypted by ${who}: ${counts}, ${size(bytes)}`
    })
    .sort()
}

/** Only a name records its writer. The states of a backup are found by its claim group, or in its history. */
async function writersByRoot(client: Client, signal: AbortSignal): Promise<Map<string, string>> {
  const refs = await client.refs.list({ trusted: true, pins: 'states', signal })
  const byGroup = Map.groupBy(refs, groupOfPin)
  const writers = new Map<string, string>()
  for (const ref of refs) {
    const writer = writerOf(ref)
    if (!writer) continue
    const states = byGroup.get(claimGroupName(ref.name, ref.replicas, sha256)) ?? []
    for (const { root } of [ref, ...ref.history, ...states]) writers.set(`${root}`, writer)
  }
  return writers
}
