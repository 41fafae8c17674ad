/**
 * Merge of a fork of the S3 keys and tokens, as a two-phase set: a credential stays if either side has it and
 * neither has revoked it. A revocation leaves a tombstone. Releases before 0.4.0 leave none, so a credential
 * that they wrote is never taken from a fork: its absence from the current side may be a revocation.
 */

/** Metadata key of an entry: the creation time, which tells a credential from a later one with its id. */
export const CREDENTIAL_CREATED = 'created'
const TOMBSTONE_PREFIX = '\0revoked1\0'

/** The prefixes that list all credentials and tombstones, without the bucket's own internal keys. */
export const CREDENTIAL_PREFIXES = ['', '\0key', '\0token', TOMBSTONE_PREFIX] as const

export interface CredentialEntry {
  readonly key: string
  readonly modifiedMs: number
  readonly metadata?: Readonly<Record<string, string>>
}

/** A credential moves to another entry when it becomes private, but each ends with its id. */
const idOf = ({ key }: CredentialEntry) =>
  key.slice(Math.max(key.lastIndexOf('\0'), key.lastIndexOf('/')) + 1)
const isTombstone = ({ key }: CredentialEntry) => key.startsWith(TOMBSTONE_PREFIX)

export function credentialTombstone(entry: CredentialEntry): string {
  return `${TOMBSTONE_PREFIX}${idOf(entry)}\0${entry.metadata?.[CREDENTIAL_CREATED] ?? entry.modifiedMs}`
}

/** The changes to `current`, and the ids of the older credentials that only the fork has. */
export function mergeCredentials<T extends CredentialEntry>(
  current: readonly T[],
  fork: readonly T[]
): { add: T[]; remove: T[]; skipped: string[] } {
  const present = new Set(current.map(({ key }) => key))
  const tombstones = fork.filter((entry) => isTombstone(entry) && !present.has(entry.key))
  for (const { key } of tombstones) present.add(key)
  const isLive = (entry: T) => !isTombstone(entry) && !present.has(credentialTombstone(entry))
  const ids = new Set(current.filter(isLive).map(idOf))
  const missing = fork.filter((entry) => isLive(entry) && !ids.has(idOf(entry)))
  const isOlder = ({ metadata }: T) => metadata?.[CREDENTIAL_CREATED] === undefined
  return {
    add: [...tombstones, ...missing.filter((entry) => !isOlder(entry))],
    remove: current.filter((entry) => !isTombstone(entry) && !isLive(entry)),
    skipped: missing.filter(isOlder).map(idOf)
  }
}
