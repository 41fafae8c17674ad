/** Write transaction on a bucket. Callers are decided in order, and each sees the changes of earlier ones. */

import { type BatchOutcome, CairnError, type FieldChanges } from '@cairn/core'
import { deletionRecords } from './lost-ranges.ts'
import type { StoredObject } from './object.ts'
import type { MadeChange } from './preconditions.ts'
import { refFieldsOf } from './protection.ts'
import { type BucketView, decide, isConditional, type RequestedChange } from './rules.ts'
import { type BucketSnapshot, viewOfSnapshot } from './version-listing.ts'
import { createWriteSet } from './write-set.ts'

export type { BucketSnapshot }

/** Callers whose keys are looked up concurrently. */
const READ_AHEAD_CALLERS = 64

export interface Transaction {
  /** At most one change per key. */
  readonly changes: readonly MadeChange[]
  /**
   * The changes whose files the callers brought. The others only move or amend a file that the bucket retains
   * already, which must work however large or damaged it is.
   */
  readonly added: readonly MadeChange[]
  readonly outcomes: BatchOutcome
  /** Changes to the ref's metadata. They must commit together with the entries. */
  readonly fields: FieldChanges
}

export async function transact(
  snapshot: BucketSnapshot,
  callers: readonly (readonly RequestedChange[])[],
  nowMs: number
): Promise<Transaction> {
  /** Every caller reads the same settings, so each key is looked up once. */
  const read = new Map<string, Promise<StoredObject | undefined>>()
  const { find = snapshot.get } = snapshot.lost ?? {}
  const get = (key: string): Promise<StoredObject | undefined> => {
    const found = read.get(key) ?? find(key)
    read.set(key, found)
    return found
  }
  const ranges = (await snapshot.lost?.ranges()) ?? []
  // The rules see what remains of a lost range.
  const view = createWriteSet({
    ...viewOfSnapshot({ get: find, page: (options) => snapshot.page({ ...options, ignoreLost: true }) }),
    get
  })
  // In a large bucket each caller needs another leaf from disk. A failed read fails where a rule awaits it.
  const firstKeys = callers.slice(1, READ_AHEAD_CALLERS).flatMap(([first]) => first?.key ?? [])
  void Promise.allSettled(firstKeys.map(get))
  const outcomes: BatchOutcome[number][] = []
  for (const requested of callers) {
    const error = ranges.length > 0 ? await lostCondition(snapshot, view, requested) : undefined
    const decision = error ? ({ type: 'refused', error } as const) : await decide(view, requested, nowMs)
    if (decision.type === 'refused') {
      outcomes.push(decision.error)
      continue
    }
    const { changes, versioning } = decision
    outcomes.push(versioning)
    const deleted = requested.filter(({ object, amend, versionId }) => !object && !amend && !versionId)
    for (const change of [
      ...changes,
      ...deletionRecords(
        ranges,
        deleted.map(({ key }) => key)
      )
    ])
      view.write(change)
  }
  const changes = view.changes()
  const supplied = new Set(
    callers.flatMap((requested) => requested.flatMap(({ object }) => object?.cid ?? []))
  )
  const added = changes.filter(({ object }) => object !== undefined && supplied.has(object.cid))
  return { changes, added, outcomes, fields: await refFieldsOf(view) }
}

/** The refusal of a request with a condition on a key whose state is lost. */
async function lostCondition(
  snapshot: BucketSnapshot,
  view: BucketView,
  requested: readonly RequestedChange[]
): Promise<CairnError | undefined> {
  try {
    for (const { key } of requested.filter((change) => isConditional([change])))
      if ((await view.get(key)) === undefined) await snapshot.get(key)
    return undefined
  } catch (error) {
    if (CairnError.is(error, 'DATA_LOST')) return error
    throw error
  }
}
