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
import type { Damage } from '../shell/reads.ts'
import type { Shell } from '../shell/shell.ts'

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
  batch: readonly { key: BlockKey; replicas: number }[]
) => Promise<ReadonlySet<BlockKey>>

interface DamageState {
  v: number
  found: number
  healed: number
  entries: Entry[]
}

export async function openDamageLog(
  home: string,
  {
    store,
    log,
    selectSurplus
  }: { store: Pick<Store, 'heads'>; log: Shell['log']; selectSurplus: SelectSurplus }
): Promise<Damage> {
  const path = join(home, FILE)
  const state = await read(path, log)
  const missing = new Set(state.entries.flatMap(({ key, healedMs }) => (healedMs === undefined ? [key] : [])))
  let timer: NodeJS.Timeout | undefined
  let writing: Promise<void> = Promise.resolve()
  let isDirty = false

  const write = (): void => {
    isDirty = false
    const text = `${JSON.stringify(state)}\n`
    const failed = (error: unknown): void => log('warn', `${path}: ${asCairnError(error).message}`)
    writing = writing.then(() => writeAtomically(path, text)).catch(failed)
  }
  const check = async (): Promise<void> => {
    const batch = [...missing].slice(0, LOOKUPS_MAX)
    const heads = await store.heads(batch)
    const absent = batch.filter((_, i) => heads[i] === undefined)
    const replicasByKey = new Map(
      state.entries.flatMap(({ key, replicas }) => (replicas ? [[key, replicas]] : []))
    )
    const surplus = await selectSurplus(
      absent.flatMap((key) => ({ key, replicas: replicasByKey.get(key) ?? 0 }))
    )
    batch.forEach((key, i) => {
      missing.delete(key)
      if (heads[i] === undefined && !surplus.has(key))
        missing.add(key) // moved to the end, so that the others are checked too
      else recordRepaired(state, key, surplus.has(key))
    })
  }
  const schedule = (): void => {
    timer ??= setTimeout(() => {
      const healed = state.healed
      check()
        .catch((error: unknown) =>
          log('warn', `cannot update the damage log: ${asCairnError(error).message}`)
        )
        .finally(() => {
          timer = undefined
          if (isDirty || state.healed > healed) write()
          if (missing.size > 0 && !closed) schedule()
        })
    }, POLL_MS)
  }
  let closed = false
  if (missing.size > 0) schedule()
  return {
    found(key, replicas) {
      state.found++
      state.entries.push({ key, foundMs: Date.now(), replicas })
      for (const { key: old } of state.entries.splice(0, state.entries.length - ENTRIES_MAX))
        missing.delete(old)
      missing.add(key)
      isDirty = true
      if (!closed) schedule()
    },
    isDamaged: (key) => missing.has(key),
    isSurplus: (key) =>
      !missing.has(key) && state.entries.findLast((one) => one.key === key)?.besides === true,
    status() {
      const { found, healed, entries } = state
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
      if (isDirty) write()
      await writing
    }
  }
}

function recordRepaired(state: DamageState, key: BlockKey, isSurplus: boolean): void {
  const healedMs = Date.now()
  for (const entry of state.entries) {
    if (entry.key !== key || entry.healedMs !== undefined) continue
    entry.healedMs = healedMs
    if (isSurplus) entry.besides = true
    state.healed++
  }
}

/** An unreadable log is replaced by an empty one, and does not prevent startup. */
async function read(path: string, log: Shell['log']): Promise<DamageState> {
  const empty: DamageState = { v: VERSION, found: 0, healed: 0, entries: [] }
  try {
    const bytes = await readIfExists(path)
    if (bytes === undefined) return empty
    const state = JSON.parse(bytes.toString()) as Partial<DamageState>
    const isValid =
      state.v === VERSION &&
      Array.isArray(state.entries) &&
      state.entries.every(({ key }) => typeof key === 'string')
    if (isValid) return { ...empty, ...state }
    log('warn', `${path} has an unknown format: starting a new damage log`)
  } catch (error) {
    log('warn', `${path}: ${asCairnError(error).message}: starting a new damage log`)
  }
  return empty
}
