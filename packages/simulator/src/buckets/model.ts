/**
 * Sequential specification of one bucket, independent of the shipped rules. It has a few keys, so that
 * operations collide, and every write has a value of its own, so that a read names the write that it saw.
 */
import type { Model } from './linearizability.ts'

export const OBJECT_KEYS = ['a', 'b', 'dir/c']
/** A multipart upload and its parts are internal keys, as in the S3 gateway. */
export const UPLOAD_KEY = '\0upload\0a\0id'
export const PARTS_PREFIX = '\0part\0'
export const PART_KEYS = [`${PARTS_PREFIX}id\0one`, `${PARTS_PREFIX}id\0two`]
const KEYS = [...OBJECT_KEYS, ...PART_KEYS, UPLOAD_KEY]

/** The state without a bucket. Otherwise it lists the value of each key. */
export const NO_BUCKET = 'no bucket'

export interface KeyChange {
  readonly key: string
  /** Absent for a delete. */
  readonly value?: string
  readonly ifMatch?: string
  readonly ifNoneMatch?: '*'
}

export type BucketCommand =
  | { type: 'create' }
  | { type: 'remove' }
  | { type: 'get'; key: string }
  | { type: 'list'; prefix: string }
  /** `lenient`: without a bucket it succeeds, as a delete through the library does. */
  | { type: 'write'; changes: readonly KeyChange[]; lenient?: boolean }

export const bucketModel: Model<BucketCommand> = (state, command) => {
  const unchanged = (result: string) => ({ state, result })
  if (command.type === 'create') {
    return state === NO_BUCKET ? { state: KEYS.map(() => '').join(), result: 'ok' } : unchanged('exists')
  }
  if (state === NO_BUCKET) return unchanged(command.type === 'write' && command.lenient ? 'ok' : 'NOT_FOUND')
  const values = state.split(',')
  const valueAt = (key: string) => values[KEYS.indexOf(key)] as string
  switch (command.type) {
    case 'remove':
      return OBJECT_KEYS.some(valueAt) ? unchanged('NOT_EMPTY') : { state: NO_BUCKET, result: 'ok' }
    case 'get':
      return unchanged(valueAt(command.key))
    case 'list': {
      const keys = command.prefix === PARTS_PREFIX ? PART_KEYS : OBJECT_KEYS
      const listed = keys.filter((key) => key.startsWith(command.prefix) && valueAt(key) !== '')
      return unchanged(listed.map((key) => `${key}=${valueAt(key)}`).join())
    }
    case 'write':
      for (const change of command.changes) {
        if (!isSatisfied(change, valueAt(change.key))) return unchanged('PRECONDITION_FAILED')
        values[KEYS.indexOf(change.key)] = change.value ?? ''
      }
      return { state: values.join(), result: 'ok' }
  }
}

function isSatisfied({ ifMatch, ifNoneMatch }: KeyChange, value: string): boolean {
  if (value === '') return ifMatch === undefined
  return ifNoneMatch === undefined && (ifMatch === undefined || ifMatch === '*' || ifMatch === value)
}
