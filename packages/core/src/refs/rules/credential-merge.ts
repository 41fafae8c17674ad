/**
 * Merge of a fork of the S3 keys and tokens, as a remove-wins set: a credential stays if either side has it,
 * and its side has seen every revocation of its id. A revocation leaves a tombstone. A credential without the
 * key `TOMBSTONES` may have been revoked without one, so it is never taken from a fork: its absence from the
 * current side may be a revocation.
 */

/** Metadata key of an entry: the creation time, which tells a credential from a later one with its id. */
export const CREDENTIAL_CREATED = 'created'
/** Metadata key of an entry whose writer leaves a tombstone for every revocation, also on full disks. */
const TOMBSTONES = 'tombstones'
const TOMBSTONE_PREFIX = '\0revoked1\0'

/** The prefixes that list all credentials and tombstones, without the bucket's own internal keys. */
export const CREDENTIAL_PREFIXES = ['', '\0key', '\0token', TOMBSTONE_PREFIX] as const

export interface CredentialEntry {
  readonly key: string
  readonly modifiedMs: number
  readonly metadata?: Readonly<Record<string, string>>
}

export function credentialMetadata(createdMs: number): Record<string, string> {
  return { [CREDENTIAL_CREATED]: `${createdMs}`, [TOMBSTONES]: '1' }
}

/** A credential moves to another entry when it becomes private, but each ends with its id. */
const idOf = (key: string) => key.slice(Math.max(key.lastIndexOf('\0'), key.lastIndexOf('/')) + 1)

export const isCredentialTombstone = (key: string): boolean => key.startsWith(TOMBSTONE_PREFIX)

/** The start of the tombstones of all credentials that have had the id of this entry. */
export const credentialTombstonePrefix = (key: string): string => `${TOMBSTONE_PREFIX}${idOf(key)}\0`

export function credentialTombstone({ key, metadata, modifiedMs }: CredentialEntry): string {
  return `${credentialTombstonePrefix(key)}${metadata?.[CREDENTIAL_CREATED] ?? modifiedMs}`
}

/**
 * The changes to `current`, and the ids of the older credentials that only the fork has. The caller must
 * apply `remove` before `add`: with the fork's tombstones, `current` looks as if it had seen them.
 */
export function mergeCredentials<T extends CredentialEntry>(
  current: readonly T[],
  fork: readonly T[]
): { add: T[]; remove: T[]; skipped: string[] } {
  const [kept, forked] = [survivorsOf(current, fork), survivorsOf(fork, current)]
  const ids = new Set(kept.map(({ key }) => idOf(key)))
  const missing = forked.filter(({ key }) => !ids.has(idOf(key)))
  const isOlder = ({ metadata }: T) => metadata?.[TOMBSTONES] === undefined
  return {
    add: [...unseenTombstones(current, fork), ...missing.filter((entry) => !isOlder(entry))],
    remove: current.filter((entry) => !isCredentialTombstone(entry.key) && !kept.includes(entry)),
    skipped: missing.filter(isOlder).map(({ key }) => idOf(key))
  }
}

/** The tombstones of the other side that this side lacks. */
function unseenTombstones<T extends CredentialEntry>(side: readonly T[], other: readonly T[]): T[] {
  const seen = new Set(side.map(({ key }) => key))
  return other.filter(({ key }) => isCredentialTombstone(key) && !seen.has(key))
}

/** The credentials of this side that no revocation ends. */
function survivorsOf<T extends CredentialEntry>(side: readonly T[], other: readonly T[]): T[] {
  const seen = new Set(side.map(({ key }) => key))
  const unseen = unseenTombstones(side, other)
  const isRevoked = (entry: T): boolean => {
    const prefix = credentialTombstonePrefix(entry.key)
    return seen.has(credentialTombstone(entry)) || unseen.some(({ key }) => key.startsWith(prefix))
  }
  return side.filter((entry) => !isCredentialTombstone(entry.key) && !isRevoked(entry))
}
