/** Signed links, for media and downloads, which a browser fetches without the token. */
import { api } from './api.ts'
import type { Cid } from './listing.ts'

/** Lifetime of a link, ms. A video may play for hours. */
const LIFETIME_MS = 86_400_000

/** A URL of this node that opens `path` below `root`, and nothing else. */
export async function linkTo(root: Cid, path: readonly string[]): Promise<string> {
  const query = new URLSearchParams({ path: path.join('/'), lifetimeMs: `${LIFETIME_MS}` })
  return location.origin + (await api<{ path: string }>('POST', `content/${root}?${query}`)).path
}
