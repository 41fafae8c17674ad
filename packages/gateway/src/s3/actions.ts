/** The actions of S3 operations, and which of them the limits of an access key allow. */
import { toRefName } from '@cairn/core'
import type { Access } from './signature-v4.ts'

interface ActionTraits {
  /** `adds` leaves all stored data as it is, and `destroys` may remove or expose some. */
  effect: 'reads' | 'adds' | 'destroys'
  /** What the action reaches: `keys` are checked against a prefix, and `all` needs a key without one. */
  scope: 'none' | 'keys' | 'all'
}

export const ACTIONS = {
  'list-buckets': { effect: 'reads', scope: 'none' },
  locate: { effect: 'reads', scope: 'none' },
  'read-settings': { effect: 'reads', scope: 'none' },
  list: { effect: 'reads', scope: 'keys' },
  read: { effect: 'reads', scope: 'keys' },
  'create-bucket': { effect: 'adds', scope: 'none' },
  write: { effect: 'adds', scope: 'keys' },
  lock: { effect: 'adds', scope: 'keys' },
  modify: { effect: 'destroys', scope: 'keys' },
  delete: { effect: 'destroys', scope: 'keys' },
  'bypass-retention': { effect: 'destroys', scope: 'all' },
  'write-settings': { effect: 'destroys', scope: 'all' }
} as const satisfies Record<string, ActionTraits>

export type Action = keyof typeof ACTIONS

export interface Attempt {
  action: Action
  bucket: string
  /** The object's key, or the prefix of a listing. Empty if the request names neither. */
  key: string
}

/** Why the key's limits forbid the attempt. Undefined if they allow it. */
export function refusalOf(access: Access, { action, bucket, key }: Attempt): string | undefined {
  const { effect, scope } = ACTIONS[action]
  const { readOnly, noDelete, prefix } = access
  if (bucket !== '' && !allowsBucket(access, bucket)) return 'This access key has no access to the bucket.'
  if (readOnly && effect !== 'reads') return 'This access key is read-only.'
  if (noDelete && effect === 'destroys')
    return 'This access key can add objects, but cannot delete or change objects or settings.'
  if (prefix === undefined || scope === 'none') return undefined
  // An operation that names its keys in the body asks again for each of them.
  const isInside = key.startsWith(prefix) || (key === '' && action !== 'list')
  if (scope === 'keys' && isInside) return undefined
  return `This access key is limited to keys that begin with ${JSON.stringify(prefix)}.`
}

export function allowsBucket({ buckets }: Access, bucket: string): boolean {
  return buckets?.some((one) => toRefName(one) === toRefName(bucket)) ?? true
}
