/** Reading through a share link, loaded on first use to keep the browser bundle small. */
import type { blocksByUrl } from './download/by-url.ts'
import type { FetchBlock } from './download/fetch-blocks.ts'

export const lazyBlocksByUrl: typeof blocksByUrl = (...options) => {
  let fetchBlock: FetchBlock | undefined
  return async (...request) => {
    const loaded = await import('./lazy-calls.ts')
    fetchBlock ??= loaded.blocksByUrl(...options)
    return await fetchBlock(...request)
  }
}
