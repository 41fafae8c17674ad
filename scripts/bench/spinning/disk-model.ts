/**
 * Cost model of a spinning disk with one head and a page cache. Files are contiguous. Moving forward within a
 * file takes the time of the skipped bytes, up to one seek; any other move is a seek. A sync writes the
 * file's dirty ranges and then seeks to the file system's journal. Requests are served in order of arrival.
 */
import { createLru } from '@cairn/core'

export const SEEK_MS = 8
export const BYTES_PER_MS = 150_000
const PAGE_BYTES = 4_096

export interface Costs {
  seeks: number
  syncs: number
  readBytes: number
  writtenBytes: number
  /** The time for which the disk was busy. */
  busyMs: number
}

export interface Extent {
  path: string
  offset: number
  length: number
  /** It bypasses the page cache. */
  direct: boolean
}

const noCosts = (): Costs => ({ seeks: 0, syncs: 0, readBytes: 0, writtenBytes: 0, busyMs: 0 })

export class DiskModel {
  costs = noCosts()
  #head: { path: string; offset: number } | undefined
  #cache = createLru<string, true>({ max: 1 })
  readonly #dirty = new Map<string, Extent[]>()

  /** Starts a measurement, with an empty page cache of this size. */
  reset(cacheBytes: number): void {
    this.costs = noCosts()
    this.#head = undefined
    this.#cache = createLru({ max: cacheBytes / PAGE_BYTES })
  }

  read(extent: Extent): void {
    for (const part of extent.direct ? [extent] : this.#fill(extent)) {
      this.#transfer(part)
      this.costs.readBytes += part.length
    }
  }

  write(extent: Extent): void {
    this.costs.writtenBytes += extent.length
    if (extent.direct) {
      this.#transfer(extent)
      return
    }
    this.#fill(extent)
    this.#dirty.set(extent.path, [...(this.#dirty.get(extent.path) ?? []), extent])
  }

  sync(path: string): void {
    for (const extent of this.#dirty.get(path) ?? []) this.#transfer(extent)
    this.#dirty.delete(path)
    this.#transfer({ path: 'journal', offset: 0, length: PAGE_BYTES, direct: true })
    this.costs.syncs++
  }

  /** Caches the pages of an extent, and returns the runs that were missing. */
  #fill({ path, offset, length }: Extent): Extent[] {
    const runs: Extent[] = []
    for (let at = offset - (offset % PAGE_BYTES); at < offset + length; at += PAGE_BYTES) {
      const page = `${at} ${path}`
      const last = runs.at(-1)
      if (this.#cache.peek(page) === undefined) {
        if (last !== undefined && last.offset + last.length === at) last.length += PAGE_BYTES
        else runs.push({ path, offset: at, length: PAGE_BYTES, direct: false })
      }
      this.#cache.set(page, true)
    }
    return runs
  }

  #transfer({ path, offset, length }: Extent): void {
    const gap = this.#head?.path === path ? offset - this.#head.offset : -1
    const isSeek = gap < 0 || gap / BYTES_PER_MS >= SEEK_MS
    if (isSeek) this.costs.seeks++
    this.costs.busyMs += (isSeek ? SEEK_MS : gap / BYTES_PER_MS) + length / BYTES_PER_MS
    this.#head = { path, offset: offset + length }
  }
}
