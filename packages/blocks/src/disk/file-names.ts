/** The names of partial downloads, and the names that a restore must not create. */
import { hash } from 'node:crypto'
import type { CID } from 'multiformats/cid'

const PART = /^\.cairn-[0-9a-f]{32}\.part$/i

/** Why a name that UnixFS allows is not safe on `platform`; `undefined` if it is. */
export function unsafeName(name: string, platform: string): string | undefined {
  if (PART.test(name)) return "the name is reserved for Cairn's partial downloads"
  if (platform !== 'win32') return undefined
  if (/[\\:]/.test(name)) return 'the name could escape its directory'
  if (/^(con|prn|aux|nul|conin\$|conout\$|(com|lpt)[0-9¹²³])\s*(\.|$)/i.test(name))
    return 'the name is reserved for a device'
  return /[ .]$/.test(name) ? 'Windows would change the name' : undefined
}

/** The name depends on the content too, so that a part of one version is never continued with another. */
export function partName(cid: CID, name: string): string {
  const named = hash('sha256', Buffer.concat([cid.bytes, Buffer.from(name)]))
  return `.cairn-${named.slice(0, 32)}.part`
}
