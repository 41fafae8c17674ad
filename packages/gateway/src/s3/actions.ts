/** The kinds of S3 operation that authorization tells apart. */

interface Needs {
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
} as const satisfies Record<string, Needs>

export type Action = keyof typeof ACTIONS
