/**
 * Persistent log of corrupt replicas on this disk and of their repair. The store detects corruption and the
 * core fetches a good copy. The newest entries are shown first, and the oldest are dropped first.
 */

import { join } from 'node:path'
import { cidOfKey } from '@cairn/blocks'
import type { BlockKey } from '@cairn/core'
import type { Store } from '@cairn/store'
import { asCairnError } from '../base/errors.ts'
import { readIfExists, writeAtomically } from '../base/files.ts'
import type { Shell } from '../shell/shell.ts'
import type { Damage } from '../shell/subsystems.ts'

const FILE = 'damage.json'
const VERSION = 1
/** Entries retained. The totals count all of them. */
const ENTRIES_MAX = 1_000
const SHOWN_MAX = 20
/** Interval between checks for repaired blocks, ms, and blocks per check. */
const POLL_MS = 1_000
const LOOKUPS_MAX = 256

interface Entry {
  key: BlockKey
  /** Milliseconds since 1970. */
  foundMs: number
  healedMs?: number
  /** N of the block when the damage was found. */
  replicas?: number
  /** A surplus replica: it is not fetched again, because N other nodes hold the block. */
  besides?: boolean
}

/** Selects the blocks that this node need not hold and that N other nodes have. */
export type SelectSurplus = (
  some: readonly { key: BlockKey; replicas: number }[]
) => Promise<ReadonlySet<BlockKey>>

interface Kept {
  v: number
  found: number
  healed: number
  entries: Entry[]
}

export async function openDamageLog(
  home: string,
  { store, log, besides }: { store: Pick<Store, 'heads'>; log: Shell['log']; besides: SelectSurplus }
): Promise<Damage> {
  const path = join(home, FILE)
  const kept = await read(path, log)
  const missing = new Set(kept.entries.flatMap(({ key, healedMs }) => (healedMs === undefined ? [key] : [])))
  let timer: NodeJS.Timeout | undefined
  let writing: Promise<void> = Promise.resolve()
  let isNew = false

  const write = (): void => {
    isNew = false
    const text = `${JSON.stringify(kept)}\n`
    const failed = (error: unknown): void => log('warn', `${path}: ${asCairnError(error).message}`)
    writing = writing.then(() => writeAtomically(path, text)).catch(failed)
  }
  const check = async (): Promise<void> => {
    const some = [...missing].slice(0, LOOKUPS_MAX)
    const heads = await store.heads(some)
    const absent = some.filter((_, i) => heads[i] === undefined)
    const wanted = new Map(kept.entries.flatMap(({ key, replicas }) => (replicas ? [[key, replicas]] : [])))
    const unneeded = await besides(absent.flatMap((key) => ({ key, replicas: wanted.get(key) ?? 0 })))
    some.forEach((key, i) => {
      missing.delete(key)
      if (heads[i] === undefined && !unneeded.has(key))
        missing.add(key) // moved to the end, so that the others are checked too
      else heal(kept, key, unneeded.has(key))
    })
  }
  const arm = (): void => {
    timer ??= setTimeout(() => {
      const healed = kept.healed
      check()
        .catch((error: unknown) =>
          log('warn', `cannot update the damage log: ${asCairnError(error).message}`)
        )
        .finally(() => {
          timer = undefined
          if (isNew || kept.healed > healed) write()
          if (missing.size > 0 && !closed) arm()
        })
    }, POLL_MS)
  }
  let closed = false
  if (missing.size > 0) arm()
  return {
    found(key, replicas) {
      kept.found++
      kept.entries.push({ key, foundMs: Date.now(), replicas })
      for (const { key: old } of kept.entries.splice(0, kept.entries.length - ENTRIES_MAX))
        missing.delete(old)
      missing.add(key)
      isNew = true
      if (!closed) arm()
    },
    isDamaged: (key) => missing.has(key),
    isBesides: (key) =>
      !missing.has(key) && kept.entries.findLast((one) => one.key === key)?.besides === true,
    status() {
      const { found, healed, entries } = kept
      const latest = entries.slice(-SHOWN_MAX).reverse()
      return {
        found,
        healed,
        latest: latest.map(({ key, replicas: _, ...one }) => ({ cid: cidOfKey(key, 'raw'), ...one }))
      }
    },
    async close() {
      closed = true
      clearTimeout(timer)
      if (isNew) write()
      await writing
    }
  }
}

function heal(kept: Kept, key: BlockKey, besides: boolean): void {
  const healedMs = Date.now()
  for (const entry of kept.entries) {
    if (entry.key !== key || entry.healedMs !== undefined) continue
    entry.healedMs = healedMs
    if (besides) entry.besides = true
    kept.healed++
  }
}

/** An unreadable log is replaced by an empty one, and does not prevent startup. */
async function read(path: string, log: Shell['log']): Promise<Kept> {
  const none: Kept = { v: VERSION, found: 0, healed: 0, entries: [] }
  try {
    const bytes = await readIfExists(path)
    if (bytes === undefined) return none
    const kept = JSON.parse(bytes.toString()) as Partial<Kept>
    const isSound =
      kept.v === VERSION &&
      Array.isArray(kept.entries) &&
      kept.entries.every(({ key }) => typeof key === 'string')
    if (isSound) return { ...none, ...kept }
    log('warn', `${path} has an unknown format: starting a new damage log`)
  } catch (error) {
    log('warn', `${path}: ${asCairnError(error).message}: starting a new damage log`)
  }
  return none
}
