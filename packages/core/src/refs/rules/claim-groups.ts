/**
 * Claim groups: the states of one backup share a claimant. Each state is a pin without claims, and one hidden
 * ref, the group, links to all their trees. A new state then claims only the blocks that it adds.
 *
 * A pin joins in two steps: the group commits an entry for it, and then the pin, by compare-and-swap on the
 * sequence in that entry, commits the group's id. The group drops an entry only after that compare-and-swap
 * can no longer succeed, so a member always has an entry.
 */
import { toHex, toUtf8 } from '../../base/bytes.ts'
import type { Crypto } from '../../base/crypto.ts'
import type { RefRecord } from './record.ts'
import { CLAIM_GROUP_NAME_PREFIX } from './system-names.ts'

/** The label of a backup state: the backup's name, the day, and the hour, minute and second in UTC. */
export const BACKUP_STATE_LABEL = /^(.+)@(\d{4}-\d\d-\d\d)T(\d\d)(\d\d)(\d\d)$/s

/** A pin lists its group among its uploads, with this prefix. No upload id starts so. */
const ID_PREFIX = '0'.repeat(16)
const HASH_BYTES = 24

/** The name of a backup's group. Claims have a replication factor, so each factor has its own group. */
export function claimGroupName(backup: string, replicas: number, sha256: Crypto['sha256']): string {
  return CLAIM_GROUP_NAME_PREFIX + toHex(sha256(toUtf8(`${replicas} ${backup}`)).subarray(0, HASH_BYTES))
}

/** The hash in a group's name, which also identifies the backup in its locks. */
export function claimGroupHash(name: string): string {
  return name.slice(CLAIM_GROUP_NAME_PREFIX.length)
}

export function claimGroupId(name: string): string {
  return ID_PREFIX + claimGroupHash(name)
}

/** The name of the group with this id. Undefined for the id of an upload. */
export function claimGroupOf(id: string): string | undefined {
  return id.startsWith(ID_PREFIX) ? CLAIM_GROUP_NAME_PREFIX + id.slice(ID_PREFIX.length) : undefined
}

/** A forced recovery may continue a group from a record that is older than some of its members. */
export function mayLackEntries({ epoch }: Pick<RefRecord, 'epoch'>): boolean {
  return epoch > 0
}

/**
 * The status of a group's entry. Only a `released` one may be dropped. It stays released: a pin that joins
 * again gets another entry.
 * @param after the pin's sequence before it joined
 * @param pin its latest final record; undefined if it has none
 */
export function groupEntryStatus(
  { group, after }: { group: string; after: number },
  pin: { sequence: number; group: string | undefined } | undefined
): 'member' | 'joining' | 'released' {
  if (pin?.group === group) return 'member'
  return (pin?.sequence ?? 0) > after ? 'released' : 'joining'
}
