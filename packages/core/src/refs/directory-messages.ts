/** Wire messages of the directory of names. */
import { bool, hex, list, optional, type Tagged, tagged, varint } from '../base/codec.ts'
import { SHA256_BYTES } from '../base/crypto.ts'
import { refEntryCodec as entry } from './rules/entry.ts'

/** Ids per page of an adoption, at 32 bytes each. */
export const NAMES_PAGE = 1_000
/** Entries requested at once during an adoption. */
export const WANTED_MAX = 64

const id = hex(SHA256_BYTES)

export const DIRECTORY_MESSAGES = {
  /** Requests a registrar's entry for a name. `under` is the hash of the sender's directory record. */
  'ref-lookup': tagged(100, { token: varint, id, under: optional(id) }),
  /** A lookup that adds a signed record to the directory. It is answered once the record is durable. */
  'ref-register': tagged(101, { token: varint, directory: entry, entry }),
  /** Answers both. `directory` is empty unless the registrar has another record than `under`. */
  'ref-lookup-reply': tagged(102, { token: varint, id, under: optional(id), directory: entry, entry }),
  /** Requests the directory record, from a node that has none. */
  'ref-find-directory': tagged(103, {}),
  /** Answers that there is none here either. Otherwise the answer is a `ref-push`. */
  'ref-no-directory': tagged(104, { isOlderNetwork: bool, isRosterUpgraded: bool }),
  /** Adoption: requests the entries in `wanted` or, if it is empty, the next page of ids. */
  'ref-names': tagged(105, {
    token: varint,
    directory: entry,
    after: optional(id),
    wanted: list(id, WANTED_MAX)
  }),
  /** `entries` answers as many of `wanted` as fit, in order. */
  'ref-named': tagged(106, { token: varint, ids: list(id, NAMES_PAGE), entries: list(entry, WANTED_MAX) }),
  /** The sender durably stores all names that this directory record has to cover. */
  'ref-adopted': tagged(107, { directory: entry })
}

export type DirectoryMessage = Tagged<typeof DIRECTORY_MESSAGES>
