/** Parser for gateway URLs: `/ipfs/CID/path` and `/name/NAME/path`. */
import { isInlined, parseCid } from '@cairn/blocks'
import { CairnError, isLikePeerId, type PeerId, toRefName } from '@cairn/core'
import { CID } from 'multiformats/cid'

/** The most characters of a CID that carries up to 128 bytes itself, in its longest spelling. */
const INLINED_CHARS_MAX = 2 * 128 + 16

export interface Address {
  root: { cid: CID } | { name: string; owner: PeerId | undefined }
  /** The pieces of the path between the slashes, as they were written. Empty for the root itself. */
  path: readonly string[]
  /** Whether a directory is meant, as a slash at the end says. */
  isFolder: boolean
  /** The path as it was written, without the query. */
  written: string
  query: URLSearchParams
}

/** Undefined for a path that names nothing. @throws CairnError BAD_CID, BAD_NAME */
export function parseAddress(url: string): Address | undefined {
  const [written = '', ...rest] = url.split('?')
  const [, space, ...pieces] = written.split('/').map(decode)
  const [first = '', second = ''] = pieces
  if (first === '' || (space !== 'ipfs' && space !== 'name')) return undefined
  const owner = space === 'name' && isLikePeerId(first) && second !== '' ? first : undefined
  const path = pieces.slice(owner === undefined ? 1 : 2)
  const isFolder = path.at(-1) === ''
  return {
    root:
      space === 'ipfs'
        ? { cid: cidIn(first) }
        : { name: toRefName(owner === undefined ? first : second), owner },
    path: isFolder ? path.slice(0, -1) : path,
    isFolder,
    written,
    query: new URLSearchParams(rest.join('?'))
  }
}

function decode(piece: string): string {
  try {
    return decodeURIComponent(piece)
  } catch {
    throw new CairnError('BAD_REQUEST', 'the path is not valid percent-encoded UTF-8', {
      hint: 'write a percent sign as %25'
    })
  }
}

/** Reads a CID as `parseCid` does, and also one that carries its bytes. */
function cidIn(text: string): CID {
  const inlined = /^(baf|k)/i.test(text) ? tryParse(text) : undefined
  return inlined !== undefined && isInlined(inlined) ? inlined : parseCid(text)
}

function tryParse(text: string): CID | undefined {
  if (text.length > INLINED_CHARS_MAX) return undefined
  try {
    return CID.parse(text.toLowerCase())
  } catch {
    return undefined // `parseCid` says what is wrong with it
  }
}
