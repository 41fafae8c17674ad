/**
 * The content behind the file browser: a tree that the client library reads and, if needed, decrypts, or a
 * folder behind a link.
 */
import { openLabel, sealLabel } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import { withBlockCache } from '@cairn/client/internal'
import { api, authorization, jsonOf } from './api.ts'
import { assemble, OPAQUE } from './blobs.ts'
import { linkTo } from './links.ts'
import { type Cid, type Entry, type Listing, type ListOptions, listPath } from './listing.ts'
import { zipOf } from './zip.ts'

/** An entry with its path below the source's root. */
export interface Item extends Entry {
  path: readonly string[]
}

interface ReadOptions {
  signal?: AbortSignal
  /** Reads only the start of the file. */
  bytesMax?: number
  onBytes?(done: number): void
}

export interface Source {
  list(path: readonly string[], options: ListOptions, signal: AbortSignal): Promise<Listing>
  /** A source without `link` also reads a folder, as a zip. */
  read(file: Item, options: ReadOptions): Promise<Blob>
  /** The same bytes without a limit on their size. Present if there is no `link`. */
  pieces?(file: Item, options: ReadOptions): AsyncIterable<Uint8Array>
  /** A URL from which the browser streams a file, or a folder as a zip. Absent for encrypted content. */
  link?(item: Item): Promise<string>
  /** Undefined if the node has none. */
  thumbnail?(file: Item, signal: AbortSignal): Promise<Blob | undefined>
  /** Lets other browsers reuse a thumbnail that this one has made. */
  storeThumbnail?(file: Item, jpeg: Blob): Promise<unknown>
}

/** Size of the cache of folder blocks, which every search and every step into a folder reads again. */
const CACHED_BYTES = 32 * 1024 * 1024

/** A tree that only the client library reads, with its keys. */
export function treeSource(client: Client, root: Cid): Source {
  const folderBlock = withBlockCache(
    (cid, options) => client.getBlock(cid, { signal: options?.signal, decrypt: true }),
    CACHED_BYTES
  )
  async function* pieces({ cid = root, type, path, size }: Item, { signal, bytesMax, onBytes }: ReadOptions) {
    if (type !== 'directory' && size === 0) return
    const range = bytesMax === undefined ? {} : { range: { start: 0, end: bytesMax - 1 } }
    const content =
      type === 'directory'
        ? zipOf(client, [root, ...path].join('/'))
        : await client.get(cid, { signal, ...range })
    let done = 0
    for await (const piece of content) {
      done += piece.length
      onBytes?.(done)
      yield piece
    }
  }
  return {
    list: (path, options, signal) => listPath(root, path, (cid) => folderBlock(cid, { signal }), options),
    read: (item, options) => assemble(pieces(item, options)),
    pieces
  }
}

export function plainSource(client: Client, root: Cid): Source {
  return {
    ...treeSource(client, root),
    link: ({ path }) => linkTo(root, path),
    thumbnail: ({ cid }, signal) => thumbnailAt(`/v1/thumbnails/${cid}`, { headers: authorization(), signal })
  }
}

/** The node caches thumbnails as ciphertext, under ids that it cannot relate to files. */
export function encryptedSource(client: Client, root: Cid, key: Uint8Array, mayStore: boolean): Source {
  const pathOf = async (cid: Cid) =>
    `encrypted-thumbnails/${encodeURIComponent(await sealLabel(key, cid, 'thumbnail'))}`
  return {
    ...treeSource(client, root),
    async thumbnail({ cid = root }) {
      const { ciphertext = '' } = await api<{ ciphertext?: string }>('GET', await pathOf(cid))
      const text = await openLabel(key, cid, ciphertext)
      if (text === ciphertext) return undefined
      return new Blob([Uint8Array.fromBase64(text)], OPAQUE)
    },
    async storeThumbnail({ cid = root }, jpeg) {
      if (!mayStore) return
      const text = new Uint8Array(await jpeg.arrayBuffer()).toBase64()
      await api('POST', await pathOf(cid), { ciphertext: await sealLabel(key, cid, text) })
    }
  }
}

/** @param base the path of a link to an unencrypted folder */
export function linkSource(base: string): Source {
  const urlOf = (path: readonly string[]): string => [base, ...path.map(encodeURIComponent)].join('/')
  return {
    async list(path, { prefix, limit }, signal) {
      const query = new URLSearchParams({ view: 'entries', prefix, limit: `${limit}` })
      return await jsonOf<Listing>(await fetch(`${urlOf(path)}?${query}`, { signal }))
    },
    async read({ path, size }, { signal = null, bytesMax }) {
      const headers = bytesMax === undefined || size === 0 ? {} : { range: `bytes=0-${bytesMax - 1}` }
      const response = await fetch(urlOf(path), { signal, headers })
      return response.ok ? new Blob([await response.blob()], OPAQUE) : await jsonOf<never>(response)
    },
    link: async ({ path }) => urlOf(path),
    thumbnail: ({ path }, signal) => thumbnailAt(`${urlOf(path)}?view=thumbnail`, { signal })
  }
}

/** Status 400 means that the node cannot decode the file. */
async function thumbnailAt(url: string, init: RequestInit): Promise<Blob | undefined> {
  const response = await fetch(url, init)
  if (response.status === 400) return undefined
  return response.ok ? await response.blob() : await jsonOf<never>(response)
}
