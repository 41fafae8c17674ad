/**
 * The digest record of a put: each file's digests, size and CID. It is stored as a separate file, so the
 * data's CIDs do not change. It is a tagged checksum file that `cksum -c` can read:
 *
 *     # cairn-digests 1
 *     # CID SIZE
 *     MD5 (NAME) = HEX
 *     SHA256 (NAME) = HEX
 *
 * Files are in walk order. A file without digests has no entry. A stored record may have the first line of
 * an entry alone, which a reader skips. Version 1 of the format stays readable.
 */
import { CID } from 'multiformats/cid'
import { textOfCid } from '../dag/default-cid.ts'
import { formatSum } from './checksum-line.ts'
import { DIGEST_NAMES, type Digests } from './digests.ts'

export interface Digested {
  /** The path in its tree, joined by slashes. For a file that was put by itself: its name, or `-`. */
  readonly path: string
  readonly cid: CID
  readonly size: number
  readonly digests: Digests
}

export const RECORD_HEADER = '# cairn-digests 1\n'

/** Parses a ref's `digests` metadata: space-separated record CIDs, newest first. */
export function recordCids(texts: readonly string[] = []): CID[] {
  return texts.flatMap((text) => {
    try {
      return [CID.parse(text)]
    } catch {
      return [] // a ref's owner may write anything here
    }
  })
}

/** Empty for a file without digests, because only their lines have its path. */
export function encodeDigested({ path, cid, size, digests }: Digested): string {
  let sums = ''
  for (const name of DIGEST_NAMES) {
    const hex = digests[name]
    if (hex !== undefined) sums += `${formatSum({ path, name, hex }, { tag: true })}\n`
  }
  return sums === '' ? '' : `# ${textOfCid(cid.bytes)} ${size}\n${sums}`
}
