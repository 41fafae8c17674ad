/**
 * Pages of version 3: the small files of one directory, joined and then stored like a single leaf. A page is
 * read once for all its files, and each file is verified against its own CID.
 */
import { concat, createLru } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { digest } from '#hash'
import { CODECS, cidOfDigest } from '../dag/cid.ts'
import { badDag } from '../dag/dag-pb.ts'
import { idOfCid } from '../dag/default-cid.ts'
import { ACCESS_BYTES, HASH_BYTES } from './access.ts'
import { decryptBlock, FORMS, type Plaintext } from './block.ts'
import { compressedText, decompressAtMost, verified } from './compressed-leaf.ts'
import { spanOf } from './packed-access.ts'

/** The largest page that a reader accepts, as stored and decompressed. */
export const PAGE_BYTES_MAX = 256 * 1024
/** A restore reads several hundred files ahead, and returns to a page after the folders between its files. */
const CACHED_BYTES_MAX = 16 * 1024 * 1024
/** The weight of a page in the cache besides its bytes, and all of it while the page loads. */
const ENTRY_BYTES = 2 * 1024
/** Separates the ids of pages from those of other blocks in the derivation of keys. */
const PAGE_PREFIX = Uint8Array.of(5)

/** Determines a page's content, so an unchanged page is recognised without reading its files. */
export const pageIdOf = (leaves: readonly CID[]): Uint8Array =>
  digest('sha2-256', concat(leaves.map((leaf) => leaf.bytes)))

export const pageText = (id: Uint8Array, files: Uint8Array, frame: Uint8Array | undefined): Plaintext =>
  compressedText(files, concat([PAGE_PREFIX, id]), frame)

export interface Abortable {
  signal?: AbortSignal | undefined
}

/** Returns a leaf of a page in a buffer of its own. @throws CairnError BAD_DAG */
export type PageReader<Options> = (leaf: CID, access: Uint8Array, options?: Options) => Promise<Uint8Array>

/** @param release is called with each fetched block that is no longer used */
export function createPageReader<Options>(
  fetch: (cid: CID, options?: Options) => Promise<Uint8Array>,
  release: (bytes: Uint8Array) => void
): PageReader<Options> {
  /** `signal` can abort a page that is still loading, which is therefore not shared with other callers. */
  const cache = createLru<string, Abortable & { bytes: Promise<Uint8Array>; length: number }>({
    max: CACHED_BYTES_MAX,
    weigh: ({ length }) => ENTRY_BYTES + length
  })

  const load = async (access: Uint8Array, options?: Options): Promise<Uint8Array> => {
    const ciphertext = await fetch(cidOfDigest(access.subarray(0, HASH_BYTES), CODECS.raw), options)
    if (ciphertext.length > PAGE_BYTES_MAX) badDag(`a page has ${ciphertext.length} bytes`)
    const { form, bytes, count } = await decryptBlock(access, ciphertext, new Uint8Array(ciphertext.length))
    release(ciphertext)
    if (form === FORMS.compressed) return await decompressAtMost(bytes, count, PAGE_BYTES_MAX)
    return form === FORMS.plain ? bytes : badDag(`a page has the form ${form}`)
  }
  const pageOf = (access: Uint8Array, options?: Options): Promise<Uint8Array> => {
    const id = idOfCid(access.subarray(0, ACCESS_BYTES))
    const signal = (options as Abortable | undefined)?.signal
    const cached = cache.get(id)
    if (cached !== undefined && (cached.signal === undefined || cached.signal === signal)) return cached.bytes
    const bytes = load(access, options)
    cache.set(id, { bytes, signal, length: 0 })
    bytes.then(
      ({ buffer }) => cache.set(id, { bytes, length: buffer.byteLength }),
      () => cache.delete(id) // the callers get the error
    )
    return bytes
  }
  return async (leaf, access, options) => {
    const page = await pageOf(access, options)
    const { start, length } = spanOf(access)
    if (start + length > page.length) badDag('a file lies outside its page')
    return await verified(leaf, new Uint8Array(page.subarray(start, start + length)))
  }
}
