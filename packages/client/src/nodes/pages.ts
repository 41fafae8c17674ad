/** Listings that a node returns page by page. */
import { CairnError } from '@cairn/core'

/** Items per request. A page of pins is about 300 kB, and one of the largest records 8 MB. */
const PAGE_ITEMS = { pins: 1_000, refs: 250 } as const
/** Rows of a usage report. It cannot have pages, because each row depends on a walk of all trees. */
export const USAGE_ROWS_MAX = 10_000

/**
 * Yields the response of each page. A node of `OLDEST_RELEASE` returns everything as its first, and ignores
 * the conditions that it does not know, so the caller checks them again.
 */
export async function* pagesOf(
  kind: keyof typeof PAGE_ITEMS,
  query: URLSearchParams,
  request: (path: string) => Promise<unknown>
): AsyncGenerator<unknown, void> {
  const paged = new URLSearchParams([...query, ['limit', `${PAGE_ITEMS[kind]}`]])
  for (;;) {
    const reply = await request(`/v1/${kind}?${paged}`)
    yield reply
    const { next } = reply as { next?: string }
    if (next === undefined) return
    if (next === paged.get('after'))
      throw new CairnError('BAD_MESSAGE', `a node repeats a page of its ${kind}`)
    paged.set('after', next)
  }
}
