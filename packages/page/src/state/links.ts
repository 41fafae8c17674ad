/** Signed links, for media and downloads (which a browser fetches without the token) and for sharing. */
import { api } from './api.ts'
import type { Cid } from './listing.ts'

/** Lifetime of the links that the UI uses itself, ms. A video may play for hours. */
const OWN_LIFETIME_MS = 86_400_000

/** A link for other people. The node lists it under its title, so that it can be revoked. */
export interface ShareOptions {
  title: string
  lifetimeMs: number
}

/** A URL that opens `path` below `root`, and nothing else. */
export async function linkTo(root: Cid, path: readonly string[], shared?: ShareOptions): Promise<string> {
  const { lifetimeMs, ...listed } = shared ?? { lifetimeMs: OWN_LIFETIME_MS }
  const query = new URLSearchParams({ path: path.join('/'), lifetimeMs: `${lifetimeMs}`, ...listed })
  return location.origin + (await api<{ path: string }>('POST', `content/${root}?${query}`)).path
}
