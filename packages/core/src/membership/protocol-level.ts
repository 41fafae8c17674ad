/**
 * Protocol levels. A level stands for all wire formats of one release, and a node gossips the highest that it
 * supports. This release speaks only level 4, that of 0.4.0, and refuses every peer below it.
 */
import { bool, hex, type Tagged, tagged, u8 } from '../base/codec.ts'
import { SHA256_BYTES } from '../base/crypto.ts'

export const LEVEL_0_4 = 4
/** The levels that this release speaks. */
export const LEVEL_MIN = LEVEL_0_4
export const LEVEL_MAX = LEVEL_0_4

export const LEVEL_MESSAGES = {
  /** The sender's level. The hash of its roster matters only between two nodes of level 3. */
  level: tagged(200, { level: u8, roster: hex(SHA256_BYTES), wantsReply: bool })
}
export type LevelMessage = Tagged<typeof LEVEL_MESSAGES>

/** A node of 0.4.0 stays at level 3, and keeps asking, until one of its peers reports level 4. */
export const LEVEL_REPLY: LevelMessage = {
  type: 'level',
  level: LEVEL_MAX,
  roster: '00'.repeat(SHA256_BYTES),
  wantsReply: false
}

/** The level of a gossiped version: the number that ends its build metadata, or else N for release 0.N. */
export function levelOfVersion(version: string): number {
  return Number((/\+\D*(\d+)$/.exec(version) ?? /^0\.([12])\./.exec(version))?.[1] ?? 3)
}
