/**
 * Checksum lines in coreutils (`HEX  NAME`) and BSD (`SHA256 (NAME) = HEX`) format, as `sha256sum -c`,
 * `md5sum -c` and `cksum -c` accept them.
 */
import type { DigestName, NamedDigest } from './digests.ts'

export interface Sum extends NamedDigest {
  path: string
}

/** The BSDs' names of the digests. */
const TAGS: Record<DigestName, string> = { md5: 'MD5', sha1: 'SHA1', sha256: 'SHA256', sha512: 'SHA512' }

export interface FormatSumOptions {
  /** Write `SHA256 (NAME) = HEX` rather than `HEX  NAME`. */
  tag?: boolean
}

/** One line, without its line break. A name with a line break or a backslash is escaped as coreutils does. */
export function formatSum({ path, name, hex }: Sum, { tag = false }: FormatSumOptions = {}): string {
  const escaped = ESCAPED.test(path) ? path.replace(/[\\\n\r]/g, (char) => ESCAPES[char] as string) : path
  const prefix = escaped === path ? '' : '\\'
  return tag ? `${prefix}${TAGS[name]} (${escaped}) = ${hex}` : `${prefix}${hex}  ${escaped}`
}

const ESCAPED = /[\\\n\r]/
const ESCAPES: Record<string, string> = { '\\': '\\\\', '\n': '\\n', '\r': '\\r' }
