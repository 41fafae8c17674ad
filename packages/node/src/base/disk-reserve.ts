/**
 * Disk reserve for small metadata writes. Deleting data and starting a node both need to write, even on a
 * full disk, so the store holds space back and releases it here.
 */
import { dirname, resolve } from 'node:path'
import { diskError } from '@cairn/blocks/fs'
import { CairnError } from '@cairn/core'

interface Reserve {
  give: () => Promise<unknown>
  /** The release in progress, shared by all writers that find the disk full. */
  giving: Promise<unknown> | undefined
}

/** Keyed by data directory. */
const reserves = new Map<string, Reserve>()

/** Registers the function that frees space for writes below `home`, replacing any earlier one. */
export function registerReserve(home: string, give: () => Promise<unknown>): void {
  reserves.set(resolve(home), { give, giving: undefined })
}

export function forgetReserve(home: string): void {
  reserves.delete(resolve(home))
}

/** Runs a write to `path`. If the disk is full, releases the reserve and retries once. */
export async function withDiskReserve<T>(path: string, write: () => Promise<T>): Promise<T> {
  try {
    return await write()
  } catch (cause) {
    const reserve = CairnError.is(diskError(cause, path), 'FULL') ? reserveFor(resolve(path)) : undefined
    if (reserve === undefined) throw cause
    reserve.giving ??= reserve.give().finally(() => {
      reserve.giving = undefined
    })
    await reserve.giving
    return await write()
  }
}

function reserveFor(path: string): Reserve | undefined {
  const above = dirname(path)
  return reserves.get(path) ?? (above === path ? undefined : reserveFor(above))
}
