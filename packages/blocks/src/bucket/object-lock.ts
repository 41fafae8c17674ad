/**
 * Object lock: retention and legal hold of a version. The committing node's clock decides nothing here: every
 * time comes from `AgreedTime`, which several nodes' clocks confirm.
 */
import type { AgreedTime } from '@cairn/core'
import type { Retention, StoredObject } from './object.ts'
import type { BucketSettings } from './settings.ts'
import { Refusal } from './write-set.ts'

const DAY_MS = 86_400_000

export interface LockOptions {
  /** Overrides governance retention. The caller has checked the permission. */
  readonly bypassGovernance?: boolean
  /** Added by the node. A rule that needs it and finds none refuses with CLOCK_UNCONFIRMED. */
  readonly time?: AgreedTime
}

/** @throws Refusal OBJECT_LOCKED, CLOCK_UNCONFIRMED */
export function checkDeletable(version: StoredObject, options: LockOptions): void {
  if (version.legalHold === true) {
    throw new Refusal(
      'OBJECT_LOCKED',
      `this version of ${JSON.stringify(version.key)} is under a legal hold`,
      {
        hint: 'lift the hold first'
      }
    )
  }
  checkReleased(version, options)
}

/** A retention in force can only be extended. @throws Refusal OBJECT_LOCKED, CLOCK_UNCONFIRMED */
export function checkNewRetention(
  version: StoredObject,
  next: Retention | undefined,
  options: LockOptions
): void {
  const { retention } = version
  if (next === undefined || next.mode !== retention?.mode || next.untilMs < retention.untilMs)
    checkReleased(version, options)
}

function checkReleased({ key, retention }: StoredObject, options: LockOptions): void {
  if (retention === undefined || (retention.mode === 'governance' && options.bypassGovernance)) return
  const { mode, untilMs } = retention
  if (untilMs <= timeOf(options).earliestMs) return
  const until = new Date(untilMs).toISOString()
  throw new Refusal(
    'OBJECT_LOCKED',
    `this version of ${JSON.stringify(key)} is under ${mode} retention until ${until}`,
    {
      hint: mode === 'governance' ? 'wait until then, or bypass the retention' : 'wait until then'
    }
  )
}

/** The retention of a new version that names none. @throws Refusal CLOCK_UNCONFIRMED */
export function defaultRetention(
  { objectLock }: BucketSettings,
  options: LockOptions
): Retention | undefined {
  if (objectLock?.defaultRetention === undefined) return undefined
  const { mode, days = 0, years = 0 } = objectLock.defaultRetention
  const until = new Date(timeOf(options).latestMs + days * DAY_MS)
  return { mode, untilMs: until.setUTCFullYear(until.getUTCFullYear() + years) }
}

/** @throws Refusal BAD_REQUEST */
export function checkLockEnabled({ objectLock }: BucketSettings): void {
  if (objectLock !== undefined) return
  throw new Refusal('BAD_REQUEST', 'the bucket has no object lock configuration', {
    hint: 'enable versioning and object lock first'
  })
}

function timeOf({ time }: LockOptions): AgreedTime {
  if (time !== undefined) return time
  throw new Refusal('CLOCK_UNCONFIRMED', 'object lock needs the time, and no second node has confirmed it', {
    hint: 'retry when another node is online'
  })
}
