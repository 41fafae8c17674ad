/** Routes of locked backup states. */
import * as z from 'zod'
import type { StateLock } from '../api/locks.ts'
import { route } from './route.ts'
import { atMs, COUNT, cid, flag, number, peer, shapeOf, text } from './schemas.ts'

const lock = shapeOf<StateLock>()(
  z.object({
    owner: peer,
    isOwn: flag,
    root: cid,
    title: text,
    bytes: number,
    replicas: number,
    endsMs: atMs.optional().describe('absent for the newest lock of a backup')
  }),
  'StateLock'
)

export const LOCK_ROUTES = [
  route('locks', 'GET /v1/locks', {
    summary: 'Lists the locked backup states in a network of friends.',
    access: 'read',
    response: z.object({ locks: z.array(lock) }),
    run: ({ node }) => ({ locks: node.locks?.list() ?? [] })
  }),
  route('lift-locks', 'DELETE /v1/locks/:node', {
    summary: "Ends the locks of another person, given by one of that person's machines.",
    response: z.object({ states: COUNT, refusedBy: z.array(text) }),
    run: ({ node, params }) => node.locks?.lift(params.node)
  })
]
