/** Startup of a node's disks: merges the given disks into the saved layout, and opens every store. */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { attach, checkCapacity, type DiskSpec, enlist, examine, findDisk } from './attach.ts'
import { DiskSet, type DiskSetOptions } from './disk-set.ts'
import { Disks, type DisksContext } from './disks.ts'
import { checkMounted, hasStore, mountOf, realPath } from './folders.ts'
import { emptyLayout, parseLayout, preferred } from './layout.ts'

/** The layout's file in the data directory. */
export const LAYOUT_NAME = 'disks.json'

export interface StartupOptions extends DiskSetOptions, Omit<DisksContext, 'set'> {
  /** The content of the layout file, if there is one. */
  saved: string | undefined
  /** The capacity of the store in the data directory, and whether the operator has just given it. */
  capacity: { bytes: number; isConfigured: boolean }
  /** Disks to add or resize. Disks that are not named stay. */
  disks?: readonly DiskSpec[] | undefined
  /** The folder for all indexes; false moves them back to their disks. Default: as before. */
  indexDir?: string | false | undefined
}

/** @throws CairnError BAD_CONFIG, LOCKED, NEWER_VERSION; any store error of a node without a layout */
export async function startDisks(options: StartupOptions): Promise<Disks> {
  const { saved, home, disks = [], indexDir } = options
  const layout = saved === undefined ? emptyLayout() : parseLayout(saved, join(home, LAYOUT_NAME))
  const isManaged = saved !== undefined || disks.length > 0 || typeof indexDir === 'string'
  const set = new DiskSet(layout, isManaged, options)
  const context = { ...options, set }
  if (isManaged) await configure(context)
  else {
    const id = randomBytes(16).toString('hex')
    const mount = await mountOf(await realPath(home))
    set.append({ id, path: home, capacity: options.capacity.bytes, mount, role: 'active', unmerged: false })
  }
  try {
    const wanted = set.disks.filter(({ record }) => record.role !== 'drained')
    for (const end of await Promise.allSettled(wanted.map((disk) => attach(context, disk)))) {
      if (end.status === 'rejected') throw end.reason
    }
    for (const { fault } of wanted) if (fault) options.onError(new CairnError('DISK_FAILED', fault.problem))
    set.reassignOrphans()
    await set.save()
  } catch (cause) {
    for (const { watchdog } of set.disks) watchdog.stop()
    await Promise.allSettled(set.disks.map(({ store }) => store?.close())) // the first error is reported
    throw cause
  }
  return new Disks(context)
}

async function configure(context: StartupOptions & DisksContext): Promise<void> {
  const { set, saved, home, capacity, disks = [], onNote } = context
  await chooseIndexes(context)
  // The store in the data directory stays a disk if it exists, or if there is no other.
  const atHome = await findDisk(set, home)
  const isConfigured = (await Promise.all(disks.map(({ path }) => realPath(path)))).includes(
    await realPath(home)
  )
  const isFirst = saved === undefined && (disks.length === 0 || (await hasStore(home)))
  const isResized = capacity.isConfigured && atHome !== undefined && atHome.record.role !== 'drained'
  const own = isFirst || isResized ? [{ path: home, capacity: capacity.bytes }] : []
  if (capacity.isConfigured && own.length === 0 && !isConfigured) {
    onNote('--capacity has no effect, because the data directory holds no blocks: use --disk PATH:SIZE')
  }
  const specs = new Map<string, DiskSpec>()
  for (const spec of [...own, ...disks]) {
    const real = await realPath(spec.path)
    specs.set(real, { path: spec.path, capacity: spec.capacity ?? specs.get(real)?.capacity })
  }
  let isChanged = false
  const added = []
  for (const spec of specs.values()) {
    const record = (await findDisk(set, spec.path))?.record
    if (record === undefined) added.push(await examine(context, spec))
    else if (record.role === 'drained') {
      onNote(
        `the disk ${spec.path} was drained and is not used; to use it again: cairn disk add ${spec.path}`
      )
    } else if (spec.capacity !== undefined && spec.capacity !== record.capacity) {
      record.capacity = checkCapacity(spec.path, spec.capacity)
      isChanged = true
    }
  }
  for (const candidate of added) {
    await enlist(context, candidate)
    if (candidate.warning !== undefined) onNote(candidate.warning)
  }
  if (!isChanged && added.length === 0) return
  set.edited()
  if (saved === undefined && set.disks.every(({ record }) => !record.unmerged)) {
    set.layout.owners = set.layout.owners.map((_, slot) => preferred(slot, set.disks)?.number ?? 0)
    return
  }
  set.wantsRebalance = true
  set.unsettle()
}

async function chooseIndexes({ set, indexDir }: StartupOptions & DisksContext): Promise<void> {
  const before = set.layout.indexes
  const path = indexDir ?? before?.path ?? false
  try {
    const was = path === before?.path ? before.mount : undefined
    set.layout.indexes = path === false ? undefined : { path, mount: await checkMounted(path, was) }
  } catch (cause) {
    if (!CairnError.is(cause, 'BAD_CONFIG')) throw cause
    throw new CairnError('BAD_CONFIG', `the folder for the indexes is unavailable: ${cause.message}`, {
      cause,
      hint: `${cause.shellHint} · or rebuild them elsewhere: --index-dir DIR, or --no-index-dir`
    })
  }
  if (before?.path !== set.layout.indexes?.path) set.edited()
}
