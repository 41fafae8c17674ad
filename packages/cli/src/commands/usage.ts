/** `cairn usage`: storage used by each name and pin, grouped by owner, and the space that removal frees. */

import type { NameUsage, UsageReport } from '@cairn/client'
import type { Command } from 'commander'
import { count, plural, safe, size, table } from '../output/format.ts'
import { peopleLines } from '../output/people.ts'
import { act, type Program, type Session } from '../session/session.ts'

/** Characters of an owner's id shown in the table: enough to tell owners apart. */
const OWNER_CHARS = 8

export function addUsage(root: Command, program: Program): void {
  root
    .command('usage')
    .summary('show the storage used by each name and pin')
    .description(
      'Show storage use, counting each block once regardless of copies. SIZE is everything a name or pin ' +
        'references. OWN is the part that nothing else references, which removing it would free. The ' +
        'last lines show what deduplication and compression save. The figures of a busy bucket are ' +
        'approximate until its recent writes are merged. In a network of friends, it also shows the space ' +
        'that each person offers and uses, with all copies. Beyond 10,000 rows, the smallest pins share ' +
        'one. It reads all names and backup states, but only about 20,000 other pins, and says how many it ' +
        'skipped.'
    )
    .action(act(program, usage))
}

async function usage({ out, signal, ...session }: Session): Promise<void> {
  const client = await session.client()
  const report = await client.admin.usage({ signal })
  const names = [...report.names].sort((a, b) => order(a, b))
  if (out.json) {
    for (const one of names) out.result(one, () => '')
    const { blocks, bytes, logicalBytes, skippedPins, stored, garbage, people } = report
    out.result(
      {
        total: { names: names.length, blocks, bytes, logicalBytes, skippedPins },
        stored,
        owners: byOwner(names),
        garbage,
        people
      },
      () => ''
    )
    return
  }
  out.report({}, () => text(names, report))
  const unread = names.filter((one) => one.unread > 0)
  if (unread.length > 0)
    out.warn(`some blocks could not be read in: ${unread.map(({ name }) => safe(name)).join(', ')}`)
}

function order(a: NameUsage, b: NameUsage): number {
  return a.owner === b.owner ? b.bytes - a.bytes : a.owner < b.owner ? -1 : 1
}

function byOwner(names: readonly NameUsage[]) {
  const owners = new Map<string, { owner: string; names: number; bytes: number; own: number }>()
  for (const { owner, bytes, own } of names) {
    const sum = owners.get(owner) ?? { owner, names: 0, bytes: 0, own: 0 }
    owners.set(owner, { owner, names: sum.names + 1, bytes: sum.bytes + bytes, own: sum.own + own.bytes })
  }
  return [...owners.values()]
}

function text(names: readonly NameUsage[], report: UsageReport): string {
  const { blocks, bytes, garbage } = report
  const columns = ['OWNER', 'NAME', 'KIND', '>ROOTS', '>BLOCKS', '>SIZE', '>OWN', '>COPIES']
  const rows = names.map((one) => [
    `…${one.owner.slice(-OWNER_CHARS)}`,
    safe(titleOf(one)),
    one.trash !== undefined ? 'trash' : one.kind === 'ref' ? 'name' : one.kind,
    String(one.roots),
    count(one.blocks),
    size(one.bytes),
    size(one.own.bytes),
    String(one.replicas)
  ])
  const owners = byOwner(names).map(
    ({ owner, names, bytes, own }) =>
      `…${owner.slice(-OWNER_CHARS)}: ${plural(names, 'row')}, ` +
      `SIZE adds up to ${size(bytes)}, OWN to ${size(own)}`
  )
  const total = `total: ${plural(blocks, 'block')}, ${size(bytes)}, counting shared blocks once`
  const waiting = garbage.blocks
    ? [`awaiting collection on this node: ${size(garbage.bytes)}; to free it: cairn gc --now`]
    : []
  const summary = [...owners, ...trashLine(names), ...waiting, total, ...savings(report), ...skipped(report)]
  return [table(columns, rows), ...summary, ...peopleLines(report.people)].join('\n')
}

function titleOf({ name, trash, summed }: NameUsage): string {
  if (summed !== undefined) return `(${name}: ${count(summed)})`
  return trash === undefined ? name : `${trash.name} (${trash.id})`
}

function savings({ bytes, logicalBytes, stored, people }: UsageReport): string[] {
  const saved = size(logicalBytes - bytes)
  const logical = `logical: ${size(logicalBytes)} in all versions; deduplication saves ${saved}`
  // Among friends, `stored` is what one node holds for everybody, and the persons' lines count the copies.
  if (people !== undefined) return [logical]
  return [
    logical,
    `stored: ${size(stored.bytes)} in all copies on ${plural(stored.nodes, 'node')}, garbage included; ` +
      `compression saves ${size(stored.savedBytes)}`
  ]
}

function skipped({ skippedPins }: UsageReport): string[] {
  if (skippedPins === undefined) return []
  return [
    `not read: about ${plural(skippedPins, 'more pin')}. The rows, the total and the logical size ` +
      'lack them, and OWN may include blocks that they share.'
  ]
}

function trashLine(names: readonly NameUsage[]): string[] {
  const entries = names.filter(({ trash }) => trash !== undefined)
  if (entries.length === 0) return []
  const bytes = size(entries.reduce((sum, one) => sum + one.bytes, 0))
  const own = size(entries.reduce((sum, one) => sum + one.own.bytes, 0))
  return [`trash: ${bytes}, of which ${own} not shared; to free it: cairn trash purge --all`]
}
