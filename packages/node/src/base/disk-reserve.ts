/**
 * Disk reserve for small metadata writes. Deleting data and starting a node both need to write, even on a
 * full disk, so the store holds space back and releases it here. These writes also fail once the disk hangs.
 */
import { dirname, resolve } from 'node:path'
import { diskError } from '@cairn/blocks/fs'
import { CairnError } from '@cairn/core'
import type { Watchdog } from '@cairn/store'

interface Reserve {
  release: () => Promise<unknown>
  watchdog: Watchdog | undefined
  /** The release in progress, shared by all writers that find the disk full. */
  releasing: Promise<unknown> | undefined
}

/** Keyed by data directory. */
const reserves = new Map<string, Reserve>()

/** Registers the function that frees space for writes below `home`, replacing any earlier one. */
export function registerReserve(home: string, release: () => Promise<unknown>, watchdog?: Watchdog): void {
  reserves.set(resolve(home), { release, watchdog, releasing: undefined })
}

export function forgetReserve(home: string): void {
  reserves.get(resolve(home))?.watchdog?.stop()
  reserves.delete(resolve(home))
}

/** Runs a short operation on `path`. @throws CairnError DISK_FAILED if its data directory hangs */
export function unlessHung<T>(path: string, io: () => Promise<T>): Promise<T> {
  return reserveFor(resolve(path))?.watchdog?.run(io) ?? io()
}

/** Runs a write to `path`. If the disk is full, releases the reserve and retries once. */
export async function withDiskReserve<T>(path: string, write: () => Promise<T>): Promise<T> {
  try {
    return await unlessHung(path, write)
  } catch (cause) {
    const reserve = CairnError.is(diskError(cause, path), 'FULL') ? reserveFor(resolve(path)) : undefined
    if (reserve === undefined) throw cause
    reserve.releasing ??= reserve.release().finally(() => {
      reserve.releasing = undefined
    })
    await reserve.releasing
    return await unlessHung(path, write)
  }
}

function reserveFor(path: string): Reserve | undefined {
  const above = dirname(path)
  return reserves.get(path) ?? (above === path ? undefined : reserveFor(above))
}
