/**
 * Disk reserve for small metadata writes. Deleting data and starting a node both need to write, even on a
 * full disk, so the store holds space back and releases it here.
 */
import { dirname, resolve } from 'node:path'
import { diskError } from '@cairn/blocks/fs'
import { CairnError } from '@cairn/core'

interface Reserve {
  give: () => Promise<unknown>
  /** All who find the disk full at once wait for the same. */
  giving: Promise<unknown> | undefined
}

/** By home. */
const reserves = new Map<string, Reserve>()

/** Says what makes room for writes below `home`, in the place of what did before. */
export function registerReserve(home: string, give: () => Promise<unknown>): void {
  reserves.set(resolve(home), { give, giving: undefined })
}

export function forgetReserve(home: string): void {
  reserves.delete(resolve(home))
}

/** Runs a write of something at `path`; if the disk is full, once more with what was held back. */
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
