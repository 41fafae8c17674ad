/** Parser of the Range header (RFC 9110, 14.1). */
import type { Range } from '@cairn/node'

/**
 * The requested range. Undefined means everything: other units and multiple ranges are ignored, as HTTP
 * allows. `none` means that the range is unsatisfiable.
 */
export function rangeOf(header: string | undefined, size: number): Range | 'none' | undefined {
  const [, from, to] = /^bytes=\s*(\d*)\s*-\s*(\d*)\s*$/i.exec(header ?? '') ?? []
  if (from === undefined || to === undefined || (from === '' && to === '')) return undefined
  if (from !== '' && to !== '' && Number(from) > Number(to)) return undefined
  const range =
    from === ''
      ? { start: Math.max(0, size - Number(to)), end: size - 1 }
      : { start: Number(from), end: to === '' ? size - 1 : Math.min(Number(to), size - 1) }
  return range.start >= size || (from === '' && Number(to) === 0) ? 'none' : range
}
