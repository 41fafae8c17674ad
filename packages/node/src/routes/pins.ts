/** Routes of pins. */

import { parseCid } from '@cairn/blocks'
import { hasOneOwner } from '@cairn/core'
import * as z from 'zod'
import type { Pin } from '../api/index.ts'
import { parseOwner } from './owner.ts'
import { route } from './route.ts'
import {
  atMs,
  COUNT,
  cid,
  flag,
  number,
  PIN_LABEL,
  peer,
  QUERY_TEXT,
  REPLICAS,
  shapeOf,
  text
} from './schemas.ts'

export const pin = shapeOf<Pin>()(
  z.object({
    owner: peer,
    root: cid,
    upload: text,
    name: text.optional(),
    replicas: number,
    blocks: number,
    bytes: number,
    digests: cid.optional(),
    createdMs: atMs,
    lifetimeMs: number.describe('0 means forever'),
    isDamaged: z.boolean().optional().describe('in a listing: a recovery has found that it had lost blocks')
  }),
  'Pin'
)

export const PIN_ROUTES = [
  route('pins', 'GET /v1/pins', {
    summary: 'Lists your pins, or those of one owner. `all` is true if no other node has more.',
    access: 'read',
    query: z.object({ owner: QUERY_TEXT.describe('self, or the id of a node') }),
    response: z.object({ pins: z.array(pin), all: flag }),
    run: async ({ node, query: { owner } }) => ({
      pins: await node.pins(owner === undefined ? undefined : parseOwner(owner, node.id)),
      all: hasOneOwner(node.network)
    })
  }),
  route('pin', 'POST /v1/pins/:cid', {
    summary: 'Pins stored content, or changes its pin.',
    scopes: ['put'],
    body: z.strictObject({
      name: PIN_LABEL,
      replicas: REPLICAS,
      lifetimeMs: COUNT.exactOptional(),
      mustExist: flag.exactOptional().describe('answer 404 instead of creating the pin')
    }),
    response: pin,
    run: ({ node, params, body, work }) => node.pin(parseCid(params.cid), body, work)
  }),
  route('unpin', 'DELETE /v1/pins/:cid', {
    summary: 'Removes a pin.',
    query: z.object({
      name: QUERY_TEXT.describe('label of the pin, if the CID has several'),
      all: QUERY_TEXT.describe('if present, removes all pins of the CID')
    }),
    run: ({ node, params, query, work }) =>
      node.unpin(parseCid(params.cid), { ...query, all: 'all' in query }, work)
  })
]
