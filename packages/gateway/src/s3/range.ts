/** Byte ranges of an object, selected by a Range header or by a part number. */
import type { Range, StoredObject } from '@cairn/node'
import { rangeOf } from '../http/range.ts'
import { S3Error } from './errors.ts'

/** Parses a Range header. Undefined means the whole object. @throws S3Error InvalidRange */
export function parseRange(header: string | undefined, size: number): Range | undefined {
  const range = rangeOf(header, size)
  if (range !== 'none') return range
  throw new S3Error('InvalidRange', 'The requested range is outside the object.', {
    RangeRequested: header ?? '',
    ActualObjectSize: String(size)
  })
}

/** The stored header with the part sizes, run-length encoded: `3*5242880,1024`. */
export const PARTS_HEADER = 'x-amz-mp-parts'
/**
 * Limit on that header. Beyond it only the part count is stored, as `#412`. Usually all parts but the last
 * have the same size.
 */
const PARTS_TEXT_MAX = 1_024

export function writePartSizes(sizes: readonly number[]): string {
  const runs: { count: number; size: number }[] = []
  for (const size of sizes) {
    const last = runs.at(-1)
    if (last?.size === size) last.count++
    else runs.push({ count: 1, size })
  }
  const text = runs.map(({ count, size }) => (count === 1 ? `${size}` : `${count}*${size}`)).join(',')
  return text.length <= PARTS_TEXT_MAX ? text : `#${sizes.length}`
}

export interface Part {
  /** Undefined for an empty part. */
  range: Range | undefined
  /** Undefined unless the object is multipart. */
  count: number | undefined
}

/** @throws S3Error InvalidPart */
export function partOf({ headers, size }: Pick<StoredObject, 'headers' | 'size'>, number: number): Part {
  const text = headers?.[PARTS_HEADER]
  const fullRange = size === 0 ? undefined : { start: 0, end: size - 1 }
  if (text === undefined) {
    if (number === 1) return { range: fullRange, count: undefined }
    throw noPart(1)
  }
  if (text.startsWith('#'))
    throw new S3Error('NotImplemented', 'The part sizes of this object were not stored. Use a Range.')
  const runs = runsOf(text)
  const count = runs.reduce((sum, run) => sum + run.count, 0)
  let start = 0
  let left = number - 1
  for (const run of runs) {
    if (left < run.count) {
      start += left * run.size
      return { range: run.size === 0 ? undefined : { start, end: start + run.size - 1 }, count }
    }
    left -= run.count
    start += run.count * run.size
  }
  throw noPart(count)
}

export interface Parts {
  count: number
  /** Undefined if the sizes varied too much to be stored. */
  sizes: number[] | undefined
}

/** Undefined unless the object is multipart. */
export function partSizesOf({ headers }: Pick<StoredObject, 'headers'>): Parts | undefined {
  const text = headers?.[PARTS_HEADER]
  if (text === undefined) return undefined
  if (text.startsWith('#')) return { count: Number(text.slice(1)), sizes: undefined }
  const sizes = runsOf(text).flatMap(({ size, count }) => Array<number>(count).fill(size))
  return { count: sizes.length, sizes }
}

function runsOf(text: string): { size: number; count: number }[] {
  return text.split(',').map((run) => {
    const [size, count = '1'] = run.split('*').reverse()
    return { size: Number(size), count: Number(count) }
  })
}

function noPart(count: number): S3Error {
  return new S3Error('InvalidPart', `The object has ${count} part${count === 1 ? '' : 's'}.`)
}
