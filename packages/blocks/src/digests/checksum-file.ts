/**
 * Parser for checksum files: coreutils, BSD, OpenSSL, `md5 -r`, PGP-signed lists, bare digests, `certutil`,
 * and `Get-FileHash` as a table, list or CSV.
 */
import { CairnError } from '@cairn/core'
import type { Sum } from './checksum-line.ts'
import { DIGESTS, type DigestName, digestNamed, digestOfLength } from './digests.ts'
import { parseSum } from './parse-sum.ts'

/** `SHA256 hash of a.txt:`, with the digest on the next line. Old versions put spaces into it. */
const CERTUTIL = /^(md5|sha-?\d+)[ -]hash \S+ (?:file )?(.+?) ?:$/i
/** `SHA256  E3B0…  C:\a.txt`, also as CSV. */
const ROW = /^"?(md5|sha\d+)"?(?:\s+|[,;\t])"?([0-9a-f]{32,})"?(?:\s+|[,;\t])(.+)$/i
/** `Hash : E3B0…`. */
const FIELD = /^(algorithm|hash|path)\s*:\s?(.*)$/i
const IGNORED_LINES = [
  /^[#;]/,
  /^certutil:/i,
  /^[-\s]+$/,
  /^"?algorithm"?(?:\s+|[,;\t])"?hash"?(?:\s+|[,;\t])"?path"?$/i
]
/** A continuation line of a value that PowerShell has wrapped. */
const INDENTED = /^ {12}(.*)$/

/**
 * Parses the checksums in a text. A digest without a name has an empty path.
 * @throws CairnError BAD_REQUEST for an invalid line, or if there are no checksums
 */
export function parseSums(text: string): Sum[] {
  const sums: Sum[] = []
  /** The pending `certutil` header, or the list fields read so far. */
  let pending: Fields = {}
  let field: keyof Fields | undefined
  const close = (): void => {
    if (pending.hash !== undefined) sums.push(sumOf(pending))
    pending = {}
    field = undefined
  }
  for (const [i, line] of linesOf(text)) {
    const more = field === undefined ? undefined : INDENTED.exec(line)?.[1]
    const [, label, value = ''] = FIELD.exec(line) ?? []
    const certutil = CERTUTIL.exec(line.trim())
    if (more !== undefined && field !== undefined) pending[field] += more
    else if (label !== undefined) {
      field = label.toLowerCase() as keyof Fields
      if (pending[field] !== undefined) close()
      field = label.toLowerCase() as keyof Fields
      pending[field] = value
    } else if (certutil !== null) pending = { algorithm: certutil[1] as string, path: certutil[2] as string }
    else if (IGNORED_LINES.some((pattern) => pattern.test(line))) continue
    else if (pending.path !== undefined && pending.hash === undefined) {
      pending.hash = line.replaceAll(' ', '')
      close()
    } else sums.push(rowOf(line) ?? bareOf(line) ?? parseSum(line) ?? invalidChecksum(line, i))
  }
  close()
  if (sums.length > 0) return sums
  throw new CairnError('BAD_REQUEST', 'the checksum file contains no checksums', {
    hint: 'make one with: sha256sum FILE… > SHA256SUMS'
  })
}

interface Fields {
  algorithm?: string
  hash?: string
  path?: string
}

/** The non-empty lines with their indexes. For a PGP-signed text, only the signed part. */
function* linesOf(text: string): Generator<[number, string]> {
  let armour = false
  for (const [i, line] of text
    .replace(/^\ufeff/, '')
    .split('\n')
    .entries()) {
    const bare = line.replace(/\r$/, '')
    if (bare.startsWith('-----BEGIN PGP SIGNATURE')) return
    if (bare.startsWith('-----BEGIN PGP SIGNED')) armour = true
    else if (bare.trim() === '') armour = false
    else if (!armour) yield [i, bare]
  }
}

function sumOf({ algorithm = '', hash = '', path = '' }: Fields): Sum {
  const hex = hash.trim().toLowerCase()
  const name = algorithm === '' ? digestOfLength(hex.length) : digestNamed(algorithm.trim())
  if (name === undefined || !isDigest(name, hex)) return invalidChecksum(`${algorithm} ${hash} ${path}`)
  return { path: untruncated(path.trim()), name, hex }
}

function isDigest(name: DigestName, hex: string): boolean {
  return hex.length === 2 * DIGESTS[name] && /^[0-9a-f]+$/.test(hex)
}

function rowOf(line: string): Sum | undefined {
  const [, algorithm, hash, path] = ROW.exec(line) ?? []
  if (algorithm === undefined || hash === undefined || path === undefined) return undefined
  const quoted = /^"(.*)"$/.exec(path.trim())?.[1]?.replaceAll('""', '"')
  return sumOf({ algorithm, hash, path: quoted ?? path.trim() })
}

/** @throws CairnError for a name that PowerShell's table output has truncated */
function untruncated(path: string): string {
  if (!/(?:\.\.\.|…)$/.test(path)) return path
  throw new CairnError('BAD_REQUEST', `PowerShell truncated a name: ${path}`, {
    hint: 'Get-FileHash … | Export-Csv SUMS.csv keeps the whole name'
  })
}

function bareOf(line: string): Sum | undefined {
  const hex = line.trim()
  const name = /^[0-9a-f]+$/i.test(hex) ? digestOfLength(hex.length) : undefined
  return name === undefined ? undefined : { path: '', name, hex: hex.toLowerCase() }
}

function invalidChecksum(line: string, index?: number): never {
  const where = index === undefined ? 'this' : `line ${index + 1}`
  throw new CairnError('BAD_REQUEST', `${where} is not a checksum: ${JSON.stringify(line.slice(0, 60))}`, {
    hint: 'use the format of sha256sum: 64 hexadecimal digits, two spaces, a name'
  })
}
