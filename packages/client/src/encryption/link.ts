/**
 * Share links to encrypted content: `http://NODE:7490/open/CID#KEY/NAME`. Browsers never send the fragment.
 * For a folder, a path may follow the name.
 */
import { SECRET_BYTES } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { base64url } from 'multiformats/bases/base64'

/** Default lifetime of a share link, ms. */
export const SHARED_MS = 7 * 86_400_000

export interface Link {
  /** The URL of a node's file gateway, such as `http://127.0.0.1:7490`. */
  server: string
  cid: string
  secret: Uint8Array
  /** The name of the shared item, and a path below it. */
  path: string[]
}

export function linkText({ server, cid, secret, path }: Link): string {
  const names = path.map((name) => `/${encodeURIComponent(name)}`).join('')
  return `${server}/open/${cid}#${base64url.baseEncode(secret)}${names}`
}

/** Undefined if the text is not a URL. @throws CairnError BAD_REQUEST for an incomplete link */
export function parseLink(text: string): Link | undefined {
  const url = /^\s*https?:\/\//i.test(text) ? URL.parse(text.trim()) : null
  if (url === null) return undefined
  const [, cid = ''] = /^\/open\/([^/]+)\/?$/.exec(url.pathname) ?? []
  const [key = '', ...names] = url.hash.slice(1).split('/')
  const secret = secretIn(key)
  if (cid !== '' && secret !== undefined) {
    return { server: url.origin, cid, secret, path: names.filter((name) => name !== '').map(decoded) }
  }
  throw new CairnError('BAD_REQUEST', 'this URL is not a complete share link', {
    hint: 'a link ends with # and a key: copy all of it, and put it in quotes'
  })
}

function secretIn(key: string): Uint8Array | undefined {
  try {
    const secret = base64url.baseDecode(key)
    return secret.length === SECRET_BYTES ? secret : undefined
  } catch {
    return undefined // truncated or invalid; the caller reports it
  }
}

function decoded(name: string): string {
  try {
    return decodeURIComponent(name)
  } catch {
    return name // a literal percent sign
  }
}
