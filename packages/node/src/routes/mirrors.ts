/** Routes of mirrors. */
import * as z from 'zod'
import type { Mirror, Promotion } from '../api/index.ts'
import { past, ref, refIn } from './names.ts'
import { parseOwner } from './owner.ts'
import { route } from './route.ts'
import { cid, hex, number, peer, shapeOf, text } from './schemas.ts'

const mirror = shapeOf<Mirror>()(
  z.object({
    owner: peer,
    name: text,
    whole: z
      .object({
        sequence: number,
        epoch: number,
        root: cid,
        blocks: number,
        bytes: number,
        digests: z.array(cid)
      })
      .optional(),
    primary: z.object({ sequence: number, epoch: number, root: cid.optional() }).optional(),
    lag: z.object({ wantedMs: number, ms: number, updates: number.optional(), heardMs: number.optional() }),
    phase: z.enum(['following', 'fetching', 'keeping', 'freeing', 'resting', 'waiting']),
    lease: z.object({ ms: number, leftMs: number }).optional(),
    reason: text.optional(),
    fetching: z.object({ sequence: number, blocks: number, bytes: number }).optional()
  }),
  'Mirror'
)
const from = z.object({
  owner: peer,
  name: text,
  epoch: number,
  sequence: number,
  root: cid,
  record: hex,
  behind: z.object({ updates: number, ms: number, heardMs: number.optional(), beyond: past, begun: number })
})
const promotion = shapeOf<Promotion>()(
  z.discriminatedUnion('type', [
    z.object({ type: z.literal('promoted'), ref, from }),
    z.object({ type: z.literal('draft'), body: hex, mirrored: hex, from })
  ])
)

export const MIRROR_ROUTES = [
  route('mirrors', 'GET /v1/mirrors', {
    summary: 'Names that this node mirrors.',
    access: 'read',
    response: z.object({ mirrors: z.array(mirror) }),
    run: async ({ node }) => ({ mirrors: await node.mirrors.list() })
  }),
  route('add-mirror', 'POST /v1/mirrors/:owner/:name', {
    summary: 'Mirrors a name here.',
    body: z.strictObject({
      lagMs: z.int().positive().exactOptional(),
      leaseMs: z.int().positive().exactOptional()
    }),
    response: mirror,
    run: ({ node, params, body }) => node.mirrors.add(refIn(params, node), body)
  }),
  route('promote-mirror', 'POST /v1/mirrors/:owner/:name/promote', {
    summary: 'Fails a name over to its mirror here, or makes a copy of the mirror under another name.',
    body: z.strictObject({ name: z.string().max(255).exactOptional(), owner: z.string().exactOptional() }),
    response: promotion,
    run({ node, params, body: { owner, ...rest } }) {
      const target = owner === undefined ? rest : { ...rest, owner: parseOwner(owner, node.id) }
      return node.mirrors.promote(refIn(params, node), target)
    }
  }),
  route('remove-mirror', 'DELETE /v1/mirrors/:owner/:name', {
    summary: 'Removes a mirror.',
    run: ({ node, params }) => node.mirrors.remove(refIn(params, node))
  })
]
