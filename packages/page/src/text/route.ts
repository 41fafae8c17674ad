/** Hash routes: `#/name/OWNER/NAME/path` and `#/cid/CID/TITLE/path`. Every segment is percent-encoded. */

export const ADMIN_HASH = '#/admin'

export interface Route {
  at: 'name' | 'cid'
  /** The name's owner, or the CID. */
  id: string
  /** The name, or the CID's title. */
  title: string
  path: readonly string[]
}

/** Undefined for the overview and for invalid routes. */
export function parseRoute(hash: string): Route | undefined {
  const [sign, at, ...rest] = hash.split('/')
  if (sign !== '#' || (at !== 'name' && at !== 'cid')) return undefined
  try {
    const [id = '', title = '', ...path] = rest.map(decodeURIComponent)
    return id === '' || title === '' ? undefined : { at, id, title, path }
  } catch {
    return undefined // invalid percent-encoding, as in a truncated link
  }
}

export function hashOf({ at, id, title, path }: Route): string {
  return ['#', at, ...[id, title, ...path].map(encodeURIComponent)].join('/')
}

/** The route of a child entry. */
export function below(route: Route, name: string): Route {
  return { ...route, path: [...route.path, name] }
}

export function titleOf({ title, path }: Route): string {
  return path.at(-1) ?? title
}
