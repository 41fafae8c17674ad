/**
 * Charges this process's reads, writes and syncs of segment files to modelled disks. The real I/O still
 * happens. Import this module before the store, which binds the functions of `node:fs` when it loads.
 * LevelDB does its own I/O, so the index is not charged: it counts as cached or on an SSD.
 */
import fs from 'node:fs'
import { sep } from 'node:path'
import { DiskModel, type Extent } from './disk-model.ts'
import type { VirtualClock } from './virtual-clock.ts'

/** A synchronous read that misses the cache blocks for this long, so that the store detects a slow disk. */
const STALL_MS = 2

export interface Mounted {
  readonly disk: DiskModel
  /** With a clock, a call completes only when the disk has served it. Without one, calls are only counted. */
  clock?: VirtualClock | undefined
  /** When the disk will have served the calls so far, on that clock. */
  freeAtMs: number
}

type Callback = (error: Error | null, ...results: unknown[]) => void
type Call = (...args: never[]) => unknown

const mounts = new Map<string, Mounted>()
const files = new Map<number, { mounted: Mounted; path: string; direct: boolean }>()

/** Models a disk for the segment files under a directory. */
export function mount(directory: string): Mounted {
  const mounted = { disk: new DiskModel(), freeAtMs: 0 }
  mounts.set(directory + sep, mounted)
  return mounted
}

/** Wraps a function of `node:fs`. A proxy keeps the properties that `promisify` reads. */
function wrap(
  name: keyof typeof fs,
  around: (args: unknown[], real: (args: unknown[]) => unknown) => unknown
) {
  const apply = (real: Call, _: unknown, args: unknown[]) => around(args, (all) => real(...(all as never[])))
  Object.assign(fs, { [name]: new Proxy(fs[name] as Call, { apply }) })
}

/** Charges a call to its file's disk. Returns a promise of its completion, if it must wait. */
function charge(fd: unknown, use: (disk: DiskModel, file: Omit<Extent, 'offset' | 'length'>) => void) {
  const file = files.get(fd as number)
  if (file === undefined) return undefined
  const { mounted, path, direct } = file
  const beforeMs = mounted.disk.costs.busyMs
  use(mounted.disk, { path, direct })
  const { clock } = mounted
  const tookMs = mounted.disk.costs.busyMs - beforeMs
  if (clock === undefined || tookMs === 0) return undefined
  mounted.freeAtMs = Math.max(mounted.freeAtMs, clock.nowMs) + tookMs
  return new Promise<void>((resolve) => clock.at(mounted.freeAtMs, resolve))
}

/** The arguments, with a callback that waits until the call is served. */
function delayed(args: unknown[], served: Promise<void> | undefined): unknown[] {
  if (served === undefined) return args
  const done = args.at(-1) as Callback
  const later: Callback = (...results) => void served.then(() => done(...results))
  return args.with(-1, later)
}

function chargeRead([fd, , , length, offset]: unknown[]): Promise<void> | undefined {
  return charge(fd, (disk, file) =>
    disk.read({ ...file, offset: offset as number, length: length as number })
  )
}

wrap('open', (args, real) => {
  const [path, flags] = [String(args[0]), args[1]]
  const mounted = [...mounts].find(([directory]) => path.startsWith(directory))?.[1]
  if (mounted === undefined || !path.endsWith('.car')) return real(args)
  const direct = typeof flags === 'number' && (flags & fs.constants.O_DIRECT) !== 0
  const opened: Callback = (error, fd) => {
    if (error === null) files.set(fd as number, { mounted, path, direct })
    ;(args.at(-1) as Callback)(error, fd)
  }
  return real(args.with(-1, opened))
})
wrap('close', (args, real) => {
  files.delete(args[0] as number)
  return real(args)
})
wrap('read', (args, real) => real(delayed(args, chargeRead(args))))
wrap('readSync', (args, real) => {
  const costs = files.get(args[0] as number)?.mounted.disk.costs
  const beforeMs = costs?.busyMs
  void chargeRead(args)
  if (costs?.busyMs !== beforeMs) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, STALL_MS)
  return real(args)
})
wrap('writev', (args, real) => {
  const [fd, buffers, offset] = args as [number, Buffer[], number]
  const length = buffers.reduce((sum, bytes) => sum + bytes.length, 0)
  const served = charge(fd, (disk, file) => disk.write({ ...file, offset, length }))
  return real(delayed(args, served))
})
wrap('fdatasync', (args, real) => {
  const served = charge(args[0], (disk, { path }) => disk.sync(path))
  return real(delayed(args, served))
})
