/**
 * Link extraction from dag-pb, DAG-CBOR and DAG-JSON blocks, so that any DAG can be stored and copied without
 * a full decoder.
 */
import { CID } from 'multiformats/cid'
import { CODECS, isInlined } from './cid.ts'
import { badDag, decodeLinks } from './dag-pb.ts'
import { DEFAULT_CID_BYTES, defaultCid } from './default-cid.ts'

export interface Linked {
  readonly cid: CID
  /** The cumulative size of the target, if the link declares it. */
  readonly size: number | undefined
}

const DAG_CBOR = 0x71
const DAG_JSON = 0x0129
/** Raw bytes, and plain CBOR and JSON. */
const CODECS_WITHOUT_LINKS = [CODECS.raw, 0x51, 0x0200]
const KNOWN_CODECS = new Set([CODECS['dag-pb'], DAG_CBOR, DAG_JSON, ...CODECS_WITHOUT_LINKS])

/** Whether a block may have links that `linksOf` does not find. */
export function hasUnknownCodec({ code }: CID): boolean {
  return !KNOWN_CODECS.has(code)
}

/**
 * The links of a block, in order. Unknown codecs have none. An inlined CID is replaced by its own links.
 * @throws CairnError BAD_DAG if the bytes do not match the CID's codec
 */
export function linksOf({ code }: CID, bytes: Uint8Array): Linked[] {
  // Walks over missing data substitute an empty block.
  if (bytes.length === 0) return []
  return decodeAnyLinks(code, bytes).flatMap((link) =>
    isInlined(link.cid) ? linksOf(link.cid, link.cid.multihash.digest) : [link]
  )
}

function decodeAnyLinks(code: number, bytes: Uint8Array): Linked[] {
  switch (code) {
    case CODECS['dag-pb']:
      return decodeLinks(bytes).map(({ cid, size }) => ({ cid: cidIn(cid), size }))
    case DAG_CBOR:
      return linksInCbor(bytes)
    case DAG_JSON:
      return linksInJson(bytes)
    default:
      return []
  }
}

function cidIn(bytes: Uint8Array): CID {
  try {
    return (bytes.length === DEFAULT_CID_BYTES ? defaultCid(bytes) : undefined) ?? CID.decode(bytes)
  } catch (cause) {
    return badDag('a link is not a valid CID', cause)
  }
}

const BYTES = 2
const TEXT = 3
const TAG = 6
/** The tag of a CID, which is a byte string that begins with 0. */
const CID_TAG = 42

/** Scans CBOR for links. Items follow their container's head in sequence, so only string lengths matter. */
function linksInCbor(bytes: Uint8Array): Linked[] {
  const links: Linked[] = []
  let isCid = false
  for (let at = 0; at < bytes.length;) {
    const { major, value, next } = headAt(bytes, at)
    const end = major === BYTES || major === TEXT ? next + value : next
    if (end > bytes.length) badDag('truncated CBOR')
    if (isCid) {
      if (major !== BYTES || bytes[next] !== 0) badDag('a link is not a valid CID')
      links.push({ cid: cidIn(bytes.slice(next + 1, end)), size: undefined })
    }
    isCid = major === TAG && value === CID_TAG
    at = end
  }
  return links
}

function headAt(bytes: Uint8Array, at: number): { major: number; value: number; next: number } {
  const first = bytes[at] as number
  const [major, short] = [first >> 5, first & 31]
  if (short < 24 || short === 31) return { major, value: short === 31 ? 0 : short, next: at + 1 }
  if (short > 27) badDag('not CBOR')
  const next = at + 1 + 2 ** (short - 24)
  let value = 0
  for (let i = at + 1; i < next; i++) value = value * 256 + (bytes[i] ?? badDag('truncated CBOR'))
  return { major, value, next }
}

/** `{"/": "CID"}` is a link; `{"/": {"bytes": …}}` is not. */
function linksInJson(bytes: Uint8Array): Linked[] {
  const links: Linked[] = []
  const pending: unknown[] = [parseJson(bytes)]
  for (let value = pending.pop(); value !== undefined; value = pending.pop()) {
    if (typeof value !== 'object' || value === null) continue
    const members = Object.values(value)
    const link = members.length === 1 ? (value as { '/'?: unknown })['/'] : undefined
    if (typeof link === 'string') links.push({ cid: cidOfText(link), size: undefined })
    else for (let i = members.length - 1; i >= 0; i--) pending.push(members[i])
  }
  return links
}

function parseJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(bytes))
  } catch (cause) {
    return badDag('not JSON', cause)
  }
}

function cidOfText(text: string): CID {
  try {
    return CID.parse(text)
  } catch (cause) {
    return badDag('a link is not a valid CID', cause)
  }
}
