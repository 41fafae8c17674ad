/** Parser for gateway URLs: `/ipfs/CID/path` and `/name/NAME/path`. */
import { isInlined, parseCid } from '@cairn/blocks'
import { CairnError, isLikePeerId, type PeerId, toRefName } from '@cairn/core'
import { CID } from 'multiformats/cid'

/** Maximum length of an identity CID with 128 inline bytes, in its longest encoding. */
const INLINED_CHARS_MAX = 2 * 128 + 16

export interface Address {
  root: { cid: CID } | { name: string; owner: PeerId | undefined }
  /** Path segments. Empty for the root. */
  path: readonly string[]
  /** Whether the path ends in a slash. */
  isFolder: boolean
  /** The raw path, without the query. */
  rawPath: string
  query: URLSearchParams
}

/** Undefined if the path has neither form. @throws CairnError BAD_CID, BAD_NAME */
export function parseAddress(url: string): Address | undefined {
  const [rawPath = '', ...rest] = url.split('?')
  const [, namespace, ...pieces] = rawPath.split('/').map(decode)
  const [first = '', second = ''] = pieces
  if (first === '' || (namespace !== 'ipfs' && namespace !== 'name')) return undefined
  const owner = namespace === 'name' && isLikePeerId(first) && second !== '' ? first : undefined
  const path = pieces.slice(owner === undefined ? 1 : 2)
  // Such keys are a bucket's internal entries, among them its settings.
  if (path[0]?.startsWith('\0')) throw new CairnError('BAD_REQUEST', 'a path must not begin with U+0000')
  const isFolder = path.at(-1) === ''
  return {
    root:
      namespace === 'ipfs'
        ? { cid: cidIn(first) }
        : { name: toRefName(owner === undefined ? first : second), owner },
    path: isFolder ? path.slice(0, -1) : path,
    isFolder,
    rawPath,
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

/** Like `parseCid`, but also accepts identity CIDs. */
function cidIn(text: string): CID {
  const inlined = /^(baf|k)/i.test(text) ? tryParse(text) : undefined
  return inlined !== undefined && isInlined(inlined) ? inlined : parseCid(text)
}

function tryParse(text: string): CID | undefined {
  if (text.length > INLINED_CHARS_MAX) return undefined
  try {
    return CID.parse(text.toLowerCase())
  } catch {
    return undefined // `parseCid` reports the error
  }
}
