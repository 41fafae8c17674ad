/** Parser of the lines of `checksum-line.ts`. An upload only writes them, so a web page loads this later. */
import { CairnError } from '@cairn/core'
import type { Sum } from './checksum-line.ts'
import { DIGESTS, digestNamed, digestOfLength } from './digests.ts'

const UNESCAPED: Record<string, string> = { '\\': '\\', n: '\n', r: '\r' }

/**
 * Reads a line of either form, undefined for neither. @throws CairnError BAD_REQUEST for an unknown digest
 */
export function parseSum(text: string): Sum | undefined {
  const escaped = text.startsWith('\\')
  const line = escaped ? text.slice(1) : text
  const tagged = /^([A-Za-z0-9-]+) ?\(([\s\S]+)\) ?= ([0-9a-f]+)\s*$/i.exec(line)
  // coreutils write two spaces, or a space and a star; `md5 -r` writes one space, others a tab
  const plain = tagged === null ? /^([0-9a-f]{8,})(?: [ *]|[ \t])([\s\S]+)$/i.exec(line) : null
  const [label, rawPath, hex] = tagged === null ? [undefined, plain?.[2], plain?.[1]] : tagged.slice(1)
  if (rawPath === undefined || hex === undefined) return undefined
  const name = label === undefined ? digestOfLength(hex.length) : digestNamed(label.replace('SHA2-', 'SHA'))
  if (name === undefined || hex.length !== 2 * DIGESTS[name]) throw unknown(label ?? `${hex.length} digits`)
  const path = escaped ? unescaped(rawPath) : rawPath
  return path === undefined ? undefined : { path, name, hex: hex.toLowerCase() }
}

function unescaped(rawPath: string): string | undefined {
  let isInvalid = false
  const path = rawPath.replace(/\\([\s\S]?)/g, (_, char: string) => {
    isInvalid ||= UNESCAPED[char] === undefined
    return UNESCAPED[char] ?? ''
  })
  return isInvalid ? undefined : path
}

function unknown(what: string): CairnError {
  return new CairnError('BAD_REQUEST', `unsupported kind of checksum: ${what}`, {
    hint: 'MD5, SHA-1, SHA-256 and SHA-512 can be checked'
  })
}
