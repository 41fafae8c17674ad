/** Detection of existing files that are hard links to each other, but separate files in the restored tree. */
import type { Stats } from 'node:fs'
import type { Attributes } from '../dag/attributes.ts'

/** The most inodes tracked, at about 150 bytes each. Links between further ones are left as they are. */
const INODES_MAX = 2_000_000

/**
 * Returns a test of whether an existing file may stay in use for an entry. The first entry gets the inode.
 * Later ones share it only if their attributes are equal, and never if `separate` is set.
 */
export function inodeClaims(separate: boolean): (file: Stats, attributes: Attributes | undefined) => boolean {
  const claims = new Map<string, string>()
  return ({ dev, ino, nlink }, { mode, mtime } = {}) => {
    if (nlink < 2) return true
    const [inode, wanted] = [`${dev} ${ino}`, `${mode} ${mtime?.seconds} ${mtime?.nanoseconds}`]
    const claimed = claims.get(inode)
    if (claimed === undefined && claims.size < INODES_MAX) claims.set(inode, wanted)
    return claimed === undefined || (claimed === wanted && !separate)
  }
}
