/** Opening the store on a disk, and the checks before a folder becomes a disk. */
import { randomBytes } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError, sized } from '@cairn/core'
import { indexDirectory } from '../maintenance/recover.ts'
import { CAPACITY_MIN } from '../segments/free-space.ts'
import { Watchdog } from '../segments/watchdog.ts'
import { type Disk, type DiskSet, failed, notMounted } from './disk-set.ts'
import {
  availableOn,
  checkMounted,
  copyIndex,
  defaultSize,
  hasStore,
  isWithin,
  type Label,
  readLabel,
  realPath,
  storeOn,
  writeLabel
} from './folders.ts'
import { DISKS_MAX, type DiskRecord } from './layout.ts'
import type { Volume } from './volume.ts'

const ID_BYTES = 16
/** Errors that are not the disk's fault, and so stop the start of a node. */
const NOT_THE_DISK = ['LOCKED', 'NEWER_VERSION', 'BAD_CONFIG', 'TOO_MANY_FILES']

/** A disk as the operator gives it. */
export interface DiskSpec {
  /** An absolute path. */
  path: string
  /** Bytes. Default: what it was; at first 90% of the free space of a mount point, or half for a folder. */
  capacity?: number | undefined
}

export interface VolumeOptions {
  directory: string
  capacity: number
  index: string | undefined
  watchdog: Watchdog
  onGone(error: CairnError): boolean
}

export interface AttachContext {
  set: DiskSet
  /** The node's id, for the labels. */
  node: string
  /** The node's data directory. */
  home: string
  open(options: VolumeOptions): Promise<Volume>
}

/** Opens a disk's store, or records why it cannot. @throws CairnError if that is not the disk's fault */
export async function attach(context: AttachContext, disk: Disk): Promise<void> {
  const { set, node, open } = context
  const { record } = disk
  await disk.closed
  try {
    if (set.isManaged) {
      const label = await readLabel(record.path)
      if (label?.node !== node || label.disk !== record.id) {
        disk.fault = label === undefined ? notMounted(record) : otherDisk(record)
        return
      }
      await moveIndex(set, record)
    }
    let store: Volume | undefined
    const onGone = (): boolean => {
      if (!set.isManaged || store === undefined) return false
      // If the disk is still mounted, the next look at it opens it again, or finds that it has failed.
      if (disk.store === store) set.drop(disk, notMounted(record))
      return true
    }
    const watchdog = new Watchdog(record.path)
    store = await open({
      directory: storeOn(record.path),
      capacity: record.capacity,
      index: record.index,
      watchdog,
      onGone
    })
    watchdog.onHang((error) => set.dropHung(disk, error))
    watchdog.start()
    disk.watchdog = watchdog
    disk.store = store
    disk.available = Number.POSITIVE_INFINITY
    disk.fault = undefined
  } catch (cause) {
    if (!set.isManaged || (CairnError.is(cause) && NOT_THE_DISK.includes(cause.code))) throw cause
    disk.fault = failed(record, (cause as Error).message)
  }
}

function otherDisk({ path }: DiskRecord): Disk['fault'] {
  const fix = `mount the right one, or run: cairn disk add ${path}`
  return { state: 'missing', problem: `another disk than before is mounted at ${path}: ${fix}` }
}

/** Moves a closed store's index to where the layout wants it. */
async function moveIndex(set: DiskSet, record: DiskRecord): Promise<void> {
  const { indexes } = set.layout
  if (indexes !== undefined) await checkMounted(indexes.path, indexes.mount)
  const wanted = indexes && join(indexes.path, `index-${record.id}`)
  if (wanted === record.index) return
  const own = indexDirectory(storeOn(record.path))
  const from = record.index ?? own
  await copyIndex(from, wanted ?? own)
  record.index = wanted
  set.edited()
  await set.save()
  await rm(from, { recursive: true, force: true })
}

const realPathOf = async ({ record, watchdog }: Disk): Promise<string> =>
  watchdog.error === undefined ? await realPath(record.path) : record.path

/** The listed disk with this path, which may be spelt through a symbolic link. */
export async function findDisk({ disks }: DiskSet, path: string): Promise<Disk | undefined> {
  const hung = disks.find(({ record, watchdog }) => record.path === path && watchdog.error !== undefined)
  if (hung !== undefined) return hung
  const real = await realPath(path)
  const matches: Disk[] = []
  for (const disk of disks) if ((await realPathOf(disk)) === real) matches.push(disk)
  return (
    matches.find(({ store }) => store) ??
    matches.find(({ record }) => record.role !== 'drained') ??
    matches[0]
  )
}

/** @throws CairnError BAD_CONFIG */
export function checkCapacity(path: string, capacity: number): number {
  if (Number.isSafeInteger(capacity) && capacity >= CAPACITY_MIN) return capacity
  throw new CairnError('BAD_CONFIG', `${sized(capacity)} is too small for the disk ${path}`, {
    hint: 'a disk needs at least 32MiB'
  })
}

/** A folder that was found fit to be a disk. */
export interface Candidate extends Pick<DiskRecord, 'path' | 'capacity' | 'mount'> {
  label: Label | undefined
  /** The entry of the list that it revives or replaces. */
  listed: Disk | undefined
  /** Set if it is new, and its size exceeds the free space. */
  warning: string | undefined
}

/** Checks a folder without writing to it. @throws CairnError BAD_CONFIG */
export async function examine({ set, node, home }: AttachContext, spec: DiskSpec): Promise<Candidate> {
  const { path } = spec
  const refuse = (why: string, hint: string): CairnError =>
    new CairnError('BAD_CONFIG', `cannot use ${path} as a disk: ${why}`, { hint })
  const atPath = await findDisk(set, path)
  const mount = await checkMounted(path, atPath?.record.mount)
  const label = await readLabel(path)
  const real = await realPath(path)
  const isForeign = label ? label.node !== node : real !== (await realPath(home)) && (await hasStore(path))
  if (isForeign) {
    throw refuse(
      `${storeOn(path)} ${label ? 'belongs to another node' : 'exists and is not a disk of this node'}`,
      'choose another folder. To restore the backups on that one, run: cairn store restore DIR'
    )
  }
  for (const disk of set.disks) {
    const { record } = disk
    if (record.role === 'drained' || !isWithin(real, storeOn(await realPathOf(disk)))) continue
    throw refuse(`it is inside the store of the disk ${record.path}`, 'choose another folder')
  }
  const same = set.disks.find(({ record }) => record.id === label?.disk)
  if (same?.store !== undefined) {
    throw refuse(`it is a copy of the disk ${same.record.path}`, `remove ${storeOn(path)}, and add it again`)
  }
  const isFull = set.disks.length >= DISKS_MAX
  const drained = isFull ? set.disks.find(({ record }) => record.role === 'drained') : undefined
  const listed = same ?? atPath ?? drained
  if (listed === undefined && isFull) throw refuse(`a node has at most ${DISKS_MAX} disks`, 'drain one first')
  const capacity = spec.capacity ?? same?.record.capacity ?? (await defaultSize(path, mount))
  const warning = (await hasStore(path)) ? undefined : sizeWarning(path, capacity, await availableOn(path))
  return { path, mount, label, listed, warning, capacity: checkCapacity(path, capacity) }
}

/** The size is the disk's weight in placement, so an oversized disk is given more than it can take. */
function sizeWarning(path: string, capacity: number, available: number): string | undefined {
  if (capacity <= available) return undefined
  return (
    `the disk ${path} has ${sized(available)} free, less than its size of ${sized(capacity)}, ` +
    `and will fill up early; to change the size, restart the node with --disk ${path}:SIZE`
  )
}

/** Labels a folder and enters it in the list, offline. */
export async function enlist({ set, node }: AttachContext, candidate: Candidate): Promise<Disk> {
  const { path, capacity, mount, label, listed } = candidate
  await listed?.closed
  const unmerged = label !== undefined || (await hasStore(path))
  const id = label?.disk ?? randomBytes(ID_BYTES).toString('hex')
  if (label === undefined) await writeLabel(path, { node, disk: id })
  const replaced = listed?.record.id === id ? undefined : listed?.record.index
  const index = listed?.record.id === id ? listed.record.index : undefined
  const record: DiskRecord = { id, path, capacity, mount, role: 'active', unmerged, index }
  const disk = listed ?? set.append(record)
  Object.assign(disk.record, record)
  if (replaced !== undefined) await rm(replaced, { recursive: true, force: true })
  return disk
}
