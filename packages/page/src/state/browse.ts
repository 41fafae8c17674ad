/** Current route, and loading of the folder or file that it names. */
import { stat } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import { signal } from '@preact/signals'
import { printable } from '../text/printable.ts'
import { hashOf, parseRoute, type Route } from '../text/route.ts'
import { type Named, names } from './names.ts'

type Cid = Named['root']

export interface Entry {
  name: string
  type: 'file' | 'directory' | 'symlink'
  /** Bytes of a file. Undefined for anything else. */
  size: number | undefined
}

export interface Content {
  root: Cid
  type: Entry['type']
  /** Bytes of a file. Undefined for anything else. */
  size: number | undefined
  entries: readonly Entry[]
  /** Whether there are more entries than are shown. */
  more: boolean
}

export const route = signal<Route | undefined>(parseRoute(location.hash))

/** Limit on folder entries shown. An estimate of what is still useful. */
const ENTRIES_MAX = 2_000
/** Blocks per request when the types of entries are loaded. */
const STATS_AT_ONCE = 16

export function go(to: Route | undefined): void {
  location.hash = to === undefined ? '#/' : hashOf(to)
}

/** The name's current root, or the CID itself. Undefined until the names are loaded. */
export function rootAt({ at, id, title }: Route): Cid | string | undefined {
  if (at === 'cid') return id
  return names.value?.find(({ ref }) => ref?.owner === id && ref.name === title)?.root
}

/** @throws CairnError NOT_FOUND, NO_PROVIDER, or the signal's reason */
export async function contentAt(
  client: Client,
  { root, path }: { root: Cid | string; path: readonly string[] },
  signal: AbortSignal
): Promise<Content> {
  const getBlock = (cid: Cid): Promise<Uint8Array> => client.getBlock(cid, { signal })
  const where = [root, ...path].join('/')
  const cid = await client.locate(where, { signal })
  const base = await client.locate(`${root}`, { signal })
  const about = await stat(cid, getBlock)
  const content = { root: base, type: about.type, size: about.size, entries: [], more: false }
  if (about.type !== 'directory') return content
  const entries: Entry[] = []
  let group: Promise<Entry>[] = []
  for await (const { name, cid: of, dagSize, type } of client.ls(where, { signal })) {
    if (entries.length + group.length === ENTRIES_MAX) {
      return { ...content, entries: sorted([...entries, ...(await Promise.all(group))]), more: true }
    }
    const known = type === undefined ? stat(of, getBlock) : Promise.resolve({ type, size: dagSize })
    group.push(known.then((what) => ({ name, type: what.type, size: what.size })))
    if (group.length < STATS_AT_ONCE) continue
    entries.push(...(await Promise.all(group)))
    group = []
  }
  return { ...content, entries: sorted([...entries, ...(await Promise.all(group))]) }
}

/** Folders first, then in natural order: `2.jpg` before `10.jpg`. */
function sorted(entries: readonly Entry[]): Entry[] {
  const order = new Intl.Collator(undefined, { numeric: true })
  const rank = ({ type }: Entry): number => (type === 'directory' ? 0 : 1)
  return [...entries].sort((a, b) => rank(a) - rank(b) || order.compare(a.name, b.name))
}

/** The start of a text file, for the preview. */
export async function textAt(client: Client, where: string, bytesMax: number): Promise<string> {
  const got = await client.get(where, { range: { start: 0, end: bytesMax - 1 } })
  return got.text()
}

/** The stored target of a symlink. */
export async function targetAt(client: Client, where: string): Promise<string> {
  const cid = await client.locate(where)
  for await (const entry of client.walk(cid)) {
    if (entry.type === 'symlink') return printable(new TextDecoder().decode(entry.target))
  }
  return ''
}
