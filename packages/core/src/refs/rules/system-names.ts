/** The names of the refs that Cairn maintains for itself. */
import { COPIES_NAME } from './name.ts'

/** The bucket that holds the S3 access keys. Listings for users leave it out. */
export const KEYS_BUCKET = '.cairn-s3'

/** The ref that names the registrars of the directory. It never has a root, so no listing includes it. */
export const DIRECTORY_NAME = '.cairn-directory'

/** The prefix of the refs that record the use of single-use invites. They have no root either. */
export const INVITE_NAME_PREFIX = '.cairn-invite-'

/** The prefix of the refs that record which orphaned claims have ended. They have no root either. */
export const FENCE_NAME_PREFIX = '.cairn-fence-'

/** The prefix of the refs that hold trash entries. A number follows. Listings for users leave them out. */
export const TRASH_NAME_PREFIX = '.cairn-trash-'
/** Trash entries of one owner. A removal each minute keeps 10,080. Their listing must fit into 16 MiB. */
export const TRASH_ENTRIES_MAX = 15_000

/** The prefix of the refs that claim blocks for the states of a backup. The API does not list them. */
export const CLAIM_GROUP_NAME_PREFIX = '.cairn-claims-'

export type InternalRefKind = 'credentials' | 'invite' | 'trash' | 'claim-group' | 'replication-factor'

/** The kind of a ref whose forks the nodes merge. Undefined for the names of users. */
export function internalRefKind(name: string): InternalRefKind | undefined {
  if (name === KEYS_BUCKET) return 'credentials'
  if (name === COPIES_NAME) return 'replication-factor'
  if (name.startsWith(INVITE_NAME_PREFIX)) return 'invite'
  if (name.startsWith(TRASH_NAME_PREFIX)) return 'trash'
  return name.startsWith(CLAIM_GROUP_NAME_PREFIX) ? 'claim-group' : undefined
}
