/**
 * Hash routes: the front page at `#/`, a section such as `#/buckets`, content at `#/name/OWNER/NAME/path` and
 * `#/cid/CID/TITLE/path`, and a backup at `#/restore/NAME/STATE/path`. Every segment is percent-encoded.
 */

export const SECTIONS = ['Files', 'Buckets', 'Backups', 'Nodes', 'Access'] as const
export type Section = (typeof SECTIONS)[number]

export interface Route {
  at: 'name' | 'cid'
  /** The name's owner, or the CID. */
  id: string
  /** The name, or the CID's title. An encrypted one stays encrypted here. */
  title: string
  path: readonly string[]
}

export interface RestoreRoute {
  at: 'restore'
  name: string
  /** The title of a state. The latest by default. */
  state?: string | undefined
  path: string[]
}

/** `Front` stands for the section that suits the user, until that is known. */
export type View = Route | RestoreRoute | Section | 'Front'

export const hashOfSection = (section: Section): string => `#/${section.toLowerCase()}`

export function hashOfRestore({ name, state = '', path }: Omit<RestoreRoute, 'at'>): string {
  return ['#/restore', ...[name, state, ...path].map(encodeURIComponent)].join('/')
}

/** An invalid route shows the front page. */
export function parseRoute(hash: string): View {
  const [sign, at, ...rest] = hash.split('/')
  if (sign !== '#' || (at !== 'name' && at !== 'cid' && at !== 'restore'))
    return SECTIONS.find((section) => hashOfSection(section) === hash) ?? 'Front'
  const [id = '', title = '', ...path] = decodePath(rest)
  if (at === 'restore' && id !== '') return { at, name: id, state: title || undefined, path }
  return at === 'restore' || id === '' || title === '' ? 'Front' : { at, id, title, path }
}

/** Empty for invalid percent-encoding, as in a truncated link. */
export function decodePath(segments: readonly string[]): string[] {
  try {
    return segments.map(decodeURIComponent)
  } catch {
    return []
  }
}

export function hashOf({ at, id, title, path }: Route): string {
  return ['#', at, ...[id, title, ...path].map(encodeURIComponent)].join('/')
}
