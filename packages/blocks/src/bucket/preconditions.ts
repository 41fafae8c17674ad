/**
 * Evaluation of conditional writes in a batch. Callers are applied in order, each against the state left by
 * the earlier ones, and each caller's changes apply atomically.
 */
import { CairnError } from '@cairn/core'
import type { ObjectChange } from './change.ts'
import type { StoredObject } from './object.ts'

export interface Condition {
  /** The required ETag, without quotes. `*` matches any existing object. */
  ifMatch?: string
  /** An ETag that the object must not have. `*` requires that no object exists. */
  ifNoneMatch?: string
}

/** A change that is unconditional, or whose precondition held. */
export interface MadeChange extends ObjectChange {
  /** The bytes of the object's file, if they are stored with the change. */
  readonly bytes?: Uint8Array
}

type Change = MadeChange & Condition

export interface Settled {
  readonly changes: readonly MadeChange[]
  /** For each caller, in order, why its changes were refused. Undefined if they were accepted. */
  readonly refused: readonly (CairnError | undefined)[]
}

/** @param get reads the state before the batch */
export async function settle(
  callers: readonly (readonly Change[])[],
  get: (key: string) => Promise<StoredObject | undefined>
): Promise<Settled> {
  const accepted = new Map<string, MadeChange>()
  const refused: (CairnError | undefined)[] = []
  for (const changes of callers) {
    const own = new Map<string, MadeChange>()
    let why: CairnError | undefined
    for (const { key, object, bytes, ...condition } of changes) {
      if (condition.ifMatch !== undefined || condition.ifNoneMatch !== undefined) {
        const before = own.get(key) ?? accepted.get(key)
        why ??= failure(key, condition, (before === undefined ? await get(key) : before.object)?.etag)
      }
      own.set(key, { key, object, ...(bytes === undefined ? {} : { bytes }) })
    }
    refused.push(why)
    if (why === undefined) for (const [key, change] of own) accepted.set(key, change)
  }
  return { changes: [...accepted.values()], refused }
}

/** Why the condition does not hold, if so. @param etag the object's ETag, if it exists */
export function failedCondition(
  { ifMatch, ifNoneMatch }: Condition,
  etag: string | undefined
): string | undefined {
  const matches = (wanted: string) => etag !== undefined && (wanted === '*' || wanted === etag)
  if ((ifMatch === undefined || matches(ifMatch)) && (ifNoneMatch === undefined || !matches(ifNoneMatch))) {
    return undefined
  }
  return etag === undefined ? 'it does not exist' : `its etag is ${etag}`
}

function failure(key: string, condition: Condition, etag: string | undefined): CairnError | undefined {
  const why = failedCondition(condition, etag)
  if (why === undefined) return undefined
  return new CairnError('PRECONDITION_FAILED', `${JSON.stringify(key)} was not changed: ${why}`, {
    hint: 'read the object again and retry'
  })
}
