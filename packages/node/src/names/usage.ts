/**
 * Storage usage per name and pin, found by walking what each retains. A block that several retain counts
 * towards each, and is exclusive to none. Leaves are not read: their parents have their sizes.
 */
import { keyOf, trashEntryOf } from '@cairn/blocks'
import type { ScratchSet } from '@cairn/store'
import type { CID } from 'multiformats/cid'
import type { NameUsage, UsageReport, WorkOptions } from '../api/node.ts'
import type { RefRecordView } from '../api/refs.ts'
import { hex, walkTrees, withSize } from '../blocks/tree-walk.ts'
import { pinOf } from '../claims/pin-record.ts'
import { rootsOfView } from '../claims/trees.ts'
import { FULL_DISK_ENTRIES_MAX, withScratchSet } from '../home/scratch.ts'
import type { Shell } from '../shell/shell.ts'
import { sorted } from './listing.ts'
import { logicalSizeOf } from './logical-size.ts'
import { listOwnRecords, type OwnRecordsDeps } from './own-refs.ts'
import { recordView } from './ref-views.ts'

type UsageDeps = OwnRecordsDeps & Pick<Shell, 'home' | 'reads' | 'store' | 'summariesDelivered'>

/** Prefixes of entries in the scratch set. That of a block continues with its key, a name and its size. */
const [BLOCK, VISITED] = ['01', '02']
/** Hexadecimal digits of a name's number, and of a size. */
const [NAME_DIGITS, SIZE_DIGITS] = [8, 14]

export async function usageOf(
  shell: UsageDeps,
  { onProgress, signal, rows = Number.POSITIVE_INFINITY }: WorkOptions & { rows?: number | undefined } = {}
): Promise<Omit<UsageReport, 'stored'>> {
  const listed = (await listOwnRecords(shell)).names.filter(({ kind }) => kind !== 'claim-group')
  const refs = sorted(listed.map(({ record }) => recordView(shell, record)))
  const { names, rowOf } = rowsFor(refs, rows)
  const count = async (set: ScratchSet) => {
    for (const [done, ref] of refs.entries()) {
      onProgress?.({ names: done, of: refs.length })
      const number = rowOf.get(ref) as number
      const usage = names[number] as NameUsage
      for (const root of rootsOfView(ref)) {
        usage.roots++
        if (!(await addTree(shell, set, { number, root, signal }))) usage.unread++
      }
    }
    return await sumUp(set, names, signal)
  }
  const total = await withScratchSet(shell.home.path, count, FULL_DISK_ENTRIES_MAX)
  const logicalBytes = Math.max(total.bytes, await logicalSizeOf(shell, refs, signal))
  await shell.summariesDelivered()
  return { names, ...total, logicalBytes, garbage: shell.store.endedTotal() }
}

/** Names come first, and then the largest pins. The rest share a row for each owner and kind. */
function rowsFor(refs: readonly RefRecordView[], rowsMax: number) {
  const ranked = refs
    .map((ref) => ({ ref, bytes: pinOf(ref)?.bytes ?? Number.MAX_SAFE_INTEGER }))
    .sort((a, b) => b.bytes - a.bytes)
  const rest = new Set(ranked.slice(rowsMax).map(({ ref }) => ref))
  const names: NameUsage[] = []
  const rowOf = new Map<RefRecordView, number>()
  for (const ref of refs) if (!rest.has(ref)) rowOf.set(ref, names.push(newUsage(ref)) - 1)
  for (const members of Map.groupBy(rest, (ref) => `${ref.owner} ${pinOf(ref) === undefined}`).values()) {
    const { root: _root, trash: _trash, ...first } = newUsage(members[0] as RefRecordView)
    const name = first.kind === 'pin' ? 'other pins' : 'other names'
    const replicas = members.reduce((most, ref) => Math.max(most, ref.replicas), 0)
    const row = names.push({ ...first, name, summed: members.length, sequence: 0, replicas }) - 1
    for (const ref of members) rowOf.set(ref, row)
  }
  return { names, rowOf }
}

function newUsage(ref: RefRecordView): NameUsage {
  const pin = pinOf(ref)
  const { owner, name, sequence, replicas, root } = ref
  const title = pin === undefined ? name : (pin.name ?? '-')
  const none = { roots: 0, blocks: 0, bytes: 0, own: { blocks: 0, bytes: 0 }, unread: 0 }
  const item = { owner, name: title, kind: pin === undefined ? 'ref' : 'pin', sequence, replicas } as const
  const entry = trashEntryOf(ref)
  return {
    ...item,
    ...(root && { root }),
    ...(entry && { trash: { id: entry.id, name: entry.name } }),
    ...none
  }
}

/** Enters the blocks below a root of a name. Returns false if some could not be read. */
async function addTree(
  shell: UsageDeps,
  set: ScratchSet,
  { number, root, signal }: { number: number; root: CID; signal: AbortSignal | undefined }
): Promise<boolean> {
  const name = hex(number, NAME_DIGITS)
  let isComplete = true
  const walk = { visited: set, prefix: VISITED + name, signal }
  for await (const found of walkTrees(shell, [root], walk)) {
    const entries: string[] = []
    for (const block of found) {
      const { cid, size = 0, readError, decodeError } = await withSize(shell, block, walk)
      if ((readError ?? decodeError) !== undefined) isComplete = false
      entries.push(BLOCK + keyOf(cid) + name + hex(size, SIZE_DIGITS))
    }
    await set.add(entries)
  }
  return isComplete
}

/** Adds each block to the names that retain it, and returns the total of all distinct blocks. */
async function sumUp(set: ScratchSet, names: readonly NameUsage[], signal: AbortSignal | undefined) {
  const total = { blocks: 0, bytes: 0 }
  const add = (to: typeof total, blocks: number, size: number): void => {
    to.blocks += blocks
    to.bytes += blocks * size
  }
  let block: { key: string; size: number; last: NameUsage; isShared: boolean } | undefined
  for await (const entries of set.scan(BLOCK)) {
    signal?.throwIfAborted()
    for (const entry of entries) {
      const key = entry.slice(0, -NAME_DIGITS - SIZE_DIGITS)
      const name = names[Number.parseInt(entry.slice(key.length, -SIZE_DIGITS), 16)] as NameUsage
      if (block?.key !== key) {
        block = { key, size: Number.parseInt(entry.slice(-SIZE_DIGITS), 16), last: name, isShared: false }
        for (const counts of [total, name, name.own]) add(counts, 1, block.size)
      } else if (block.last !== name) {
        if (!block.isShared) add(block.last.own, -1, block.size)
        add(name, 1, block.size)
        block = { ...block, last: name, isShared: true }
      }
    }
  }
  return total
}
