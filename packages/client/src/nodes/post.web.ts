/** Browser stub of `post.node.ts`: without sockets, `fetch` is used. */
import type { Post } from './nodes.ts'

export const post: Post | undefined = undefined
