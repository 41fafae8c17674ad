/**
 * Whole-file digests: MD5, SHA-1, SHA-256 and SHA-512. They are stored beside the data and never identify a
 * block; the first two detect only accidental corruption.
 */
import { CairnError, pieceBytes } from '@cairn/core'
import { openDigester } from '#digests'

/** The digests with their lengths in bytes, in the order in which they are always written. */
export const DIGESTS = { md5: 16, sha1: 20, sha256: 32, sha512: 64 } as const
export type DigestName = keyof typeof DIGESTS
export const DIGEST_NAMES = Object.keys(DIGESTS) as readonly DigestName[]

/** The digests of one content, in lower-case hexadecimal. */
export type Digests = { readonly [Name in DigestName]?: string }

/**
 * Computes the digests of files in sequence: pass all chunks of one, call `end`, and start the next, without
 * having to await `end`.
 */
export interface Digester {
  /** Resolves once the buffer may be reused. Applies backpressure. */
  update(bytes: Uint8Array): Promise<void>
  end(): Promise<Digests>
  /** Stops its threads. Promises that are still open are rejected. */
  close(): Promise<void>
}

/** On Node, worker threads hash. Elsewhere the calling thread does, at about 20 MB/s for all four digests. */
export function createDigester(names: readonly DigestName[]): Digester {
  if (names.length === 0) throw new RangeError('a digester needs at least one algorithm')
  return openDigester(inOrder(names))
}

export function inOrder(names: Iterable<DigestName>): DigestName[] {
  const wanted = new Set(names)
  return DIGEST_NAMES.filter((name) => wanted.has(name))
}

/** All digests of a whole content. */
export async function digestsOf(
  source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  names: readonly DigestName[] = DIGEST_NAMES
): Promise<Digests> {
  const digester = createDigester(names)
  try {
    for await (const piece of source) await digester.update(pieceBytes(piece))
    return await digester.end()
  } finally {
    await digester.close()
  }
}

export interface NamedDigest {
  name: DigestName
  hex: string
}

/** Parses `sha256:e3b0…`, or bare hex whose length implies the algorithm. @throws CairnError BAD_REQUEST */
export function parseDigest(text: string): NamedDigest {
  const [, label, hex = ''] = /^(?:([a-z0-9-]+?)\s*[:= ]\s*)?([0-9a-f]+)$/i.exec(text.trim()) ?? []
  const name = label === undefined ? digestOfLength(hex.length) : digestNamed(label)
  if (name !== undefined && hex.length === 2 * DIGESTS[name]) return { name, hex: hex.toLowerCase() }
  const [excerpt, digits] = [JSON.stringify(text.slice(0, 40)), name && 2 * DIGESTS[name]]
  throw new CairnError(
    'BAD_REQUEST',
    name === undefined
      ? `${excerpt} is not a digest`
      : `${name} has ${digits} hexadecimal digits, not ${hex.length}`,
    { hint: `write it as md5:…, sha1:…, sha256:… or sha512:… with hexadecimal digits` }
  )
}

/** The algorithm whose digests have this many hexadecimal digits. */
export function digestOfLength(digits: number): DigestName | undefined {
  return DIGEST_NAMES.find((name) => 2 * DIGESTS[name] === digits)
}

/** The digest of a name such as `SHA-256` or `sha256`. */
export function digestNamed(label: string): DigestName | undefined {
  const plain = label.toLowerCase().replace('-', '')
  return DIGEST_NAMES.find((name) => name === plain)
}

/** Reads `all`, `none`, or names with commas between them. @throws CairnError BAD_REQUEST */
export function parseDigestNames(text: string): DigestName[] {
  if (text === 'all') return [...DIGEST_NAMES]
  if (text === 'none') return []
  return inOrder(
    text.split(',').map((label) => {
      const name = digestNamed(label.trim())
      if (name !== undefined) return name
      throw new CairnError('BAD_REQUEST', `"${label}" is not a digest`, {
        hint: `use all, none, or some of ${DIGEST_NAMES.join(',')}`
      })
    })
  )
}

/** The algorithms present in both whose digests differ. */
export function differing(a: Digests, b: Digests): DigestName[] {
  return DIGEST_NAMES.filter((name) => a[name] !== undefined && b[name] !== undefined && a[name] !== b[name])
}
