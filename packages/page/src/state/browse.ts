/** Current route, and loading of the folder or file that it names. */

import { stat } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import { signal } from '@preact/signals'
import { printable } from '../text/printable.ts'
import { ADMIN_HASH, hashOf, parseRoute, type Route } from '../text/route.ts'
import { type Entry, type Listing, listFolder, PAGE_ENTRIES } from './listing.ts'
import { type NameEntry, names } from './names.ts'

type Cid = NameEntry['root']

export interface Content extends Listing {
  root: Cid
  cid: Cid
  type: Entry['type']
  /** Bytes of a file. Undefined for anything else. */
  size: number | undefined
}

export const isAdmin = signal(location.hash === ADMIN_HASH)
export const route = signal<Route | undefined>(parseRoute(location.hash))

export function navigate(to: Route | undefined): void {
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
  const info = await stat(cid, getBlock)
  const content = { root: base, cid, type: info.type, size: info.size, entries: [], more: false }
  if (info.type !== 'directory') return content
  return { ...content, ...(await listFolder(client, cid, { prefix: '', limit: PAGE_ENTRIES, signal })) }
}

/** The start of a text file, for the preview. */
export async function textAt(client: Client, where: string, bytesMax: number): Promise<string> {
  const download = await client.get(where, { range: { start: 0, end: bytesMax - 1 } })
  return download.text()
}

/** The stored target of a symlink. */
export async function targetAt(client: Client, where: string): Promise<string> {
  const cid = await client.locate(where)
  for await (const entry of client.walk(cid)) {
    if (entry.type === 'symlink') return printable(new TextDecoder().decode(entry.target))
  }
  return ''
}
