/** Browser stub of `post.node.ts`: without sockets, `fetch` is used. */
import type { Fetch, Post } from './nodes.ts'

export const post: Post | undefined = undefined

/** A browser decides itself which certificates it trusts. */
export const trustingFetch: ((trusted: readonly string[]) => Fetch) | undefined = undefined
