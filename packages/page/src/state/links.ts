/** Signed links, for media and downloads (which a browser fetches without the token) and for sharing. */
import { token } from './state.ts'

/** Lifetime of the links that the UI uses itself, ms. A video may play for hours. */
const OWN_LIFETIME_MS = 86_400_000

type Root = { toString(): string }

/** A URL that opens `path` below `root`, and nothing else. A folder opens as a zip file. */
export async function linkTo(
  root: Root,
  path: readonly string[],
  lifetimeMs = OWN_LIFETIME_MS
): Promise<string> {
  const query = new URLSearchParams({ path: path.join('/'), lifetimeMs: `${lifetimeMs}` })
  const headers = token.value === undefined ? {} : { authorization: `Bearer ${token.value}` }
  const response = await fetch(`/v1/content/${root}?${query}`, { method: 'POST', headers })
  const body = (await response.json()) as { path: string; error?: { message: string } }
  if (!response.ok) throw new Error(body.error?.message ?? `the node answered ${response.status}`)
  return location.origin + body.path
}

/** The same link as a download. */
export function savedAs(link: string, fileName: string): string {
  return `${link}?download=true&filename=${encodeURIComponent(fileName)}`
}
