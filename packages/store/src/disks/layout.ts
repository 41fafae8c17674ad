/**
 * The layout of a node's disks, saved as `disks.json`: the list of disks, and the disk of every slot. Slots
 * are assigned by weighted rendezvous hashing, so adding or removing a disk moves only that disk's share.
 */
import { isAbsolute } from 'node:path'
import { CairnError, SLOTS } from '@cairn/core'

const VERSION = 1
/** Disks in the list, including drained ones. The slot table has one byte per slot. */
export const DISKS_MAX = 255
const ROLES = ['active', 'draining', 'drained'] as const

export interface DiskRecord {
  /** 16 random bytes in hex, also written to the disk. */
  id: string
  path: string
  /** Bytes. */
  capacity: number
  /** The mount point of `path` when the disk was added. */
  mount: string
  role: (typeof ROLES)[number]
  /** It may have rows in slots that belong to other disks. */
  unmerged: boolean
  /** The directory of its index, if that is not on the disk. */
  index?: string | undefined
}

export interface Layout {
  /** A disk's position in this list is its number, and never changes. */
  disks: DiskRecord[]
  /** The folder for all indexes, and its mount point. */
  indexes?: { path: string; mount: string } | undefined
  /** Slots were being moved, so any disk may be unmerged. */
  unsettled: boolean
  /** The number of each slot's disk. Replaced on every change, so a reference to it is a snapshot. */
  owners: Uint8Array
}

export function emptyLayout(): Layout {
  return { disks: [], unsettled: false, owners: new Uint8Array(SLOTS) }
}

export function formatLayout({ owners, ...rest }: Layout): string {
  const saved = { version: VERSION, ...rest, owners: Buffer.from(owners).toString('base64') }
  return `${JSON.stringify(saved, undefined, 2)}\n`
}

/** @throws CairnError NEWER_VERSION, BAD_CONFIG */
export function parseLayout(text: string, file: string): Layout {
  const damaged = (cause?: unknown): CairnError =>
    new CairnError('BAD_CONFIG', `${file} is damaged`, {
      cause,
      hint: 'remove it, and start the node with --disk for each of its disks; their blocks are kept'
    })
  let saved: Omit<Layout, 'owners'> & { version: unknown; owners: unknown }
  try {
    saved = { ...JSON.parse(text) }
  } catch (cause) {
    throw damaged(cause)
  }
  if (typeof saved.version === 'number' && saved.version > VERSION) {
    throw new CairnError('NEWER_VERSION', `${file} was written by a newer Cairn`, {
      hint: 'run the version of Cairn that wrote it, or a later one'
    })
  }
  const { disks, indexes, unsettled } = saved
  const owners = new Uint8Array(Buffer.from(typeof saved.owners === 'string' ? saved.owners : '', 'base64'))
  const isValid =
    saved.version === VERSION &&
    Array.isArray(disks) &&
    disks.every(isRecord) &&
    (indexes === undefined || (isPath(indexes?.path) && isPath(indexes.mount))) &&
    typeof unsettled === 'boolean' &&
    owners.length === SLOTS &&
    owners.every((number) => number < disks.length)
  if (!isValid) throw damaged()
  return { disks, indexes, unsettled, owners }
}

const isPath = (value: unknown): boolean => typeof value === 'string' && isAbsolute(value)

export const isDiskId = (value: unknown): value is string =>
  typeof value === 'string' && /^[0-9a-f]{32}$/.test(value)

function isRecord(record: DiskRecord | null): boolean {
  return (
    record !== null &&
    isDiskId(record.id) &&
    isPath(record.path) &&
    isPath(record.mount) &&
    Number.isSafeInteger(record.capacity) &&
    ROLES.includes(record.role) &&
    typeof record.unmerged === 'boolean' &&
    (record.index === undefined || isPath(record.index))
  )
}

interface Weighted {
  readonly number: number
  readonly record: Pick<DiskRecord, 'capacity'>
}

/** The disk with the highest score for this slot. Each wins a share in proportion to its capacity. */
export function preferred<D extends Weighted>(slot: number, disks: readonly D[]): D | undefined {
  let best: D | undefined
  let bestScore = 0
  for (const disk of disks) {
    const score = disk.record.capacity / -Math.log(uniform(disk.number * SLOTS + slot))
    if (score <= bestScore) continue
    best = disk
    bestScore = score
  }
  return best
}

/** A hash of a 32-bit integer, in the open interval from 0 to 1: MurmurHash3's finalizer. */
function uniform(value: number): number {
  let hash = Math.imul(value ^ (value >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return (((hash ^ (hash >>> 16)) >>> 0) + 0.5) / 2 ** 32
}
