/** Routes of pins. */

import { parseCid } from '@cairn/blocks'
import { hasOneOwner, QUERY_TITLES_MAX } from '@cairn/core'
import * as z from 'zod'
import type { Pin } from '../api/index.ts'
import { parseOwner } from './owner.ts'
import { route } from './route.ts'
import {
  atMs,
  CID_TEXT,
  COUNT,
  cid,
  flag,
  nextPage,
  number,
  PAGE_QUERY,
  PATH_BYTES_MAX,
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
    query: z.object({
      owner: QUERY_TEXT.describe('self, or the id of a node'),
      cid: CID_TEXT.exactOptional().describe('only the pins of this root'),
      name: z
        .array(z.string().max(PATH_BYTES_MAX))
        .max(QUERY_TITLES_MAX)
        .exactOptional()
        .describe('only pins with one of these labels'),
      automatic: QUERY_TEXT.describe('if present, only backup states, replaced versions and forks'),
      versionsOf: QUERY_TEXT.describe('only the automatic pins of this name'),
      withEncrypted: QUERY_TEXT.describe('if present, encrypted labels meet all conditions on labels'),
      ...PAGE_QUERY
    }),
    response: z.object({
      pins: z.array(pin),
      all: flag,
      after: text.optional().describe('as in the request'),
      next: nextPage
    }),
    async run({ node, query }) {
      const { owner, cid, name, versionsOf, after, limit } = query
      const page = await node.pinPage({
        owner: owner === undefined ? undefined : parseOwner(owner, node.id),
        cid: cid === undefined ? undefined : `${parseCid(cid).toV1()}`,
        titles: name,
        automatic: 'automatic' in query,
        versionsOf,
        withEncrypted: 'withEncrypted' in query,
        after,
        limit
      })
      return { ...page, after, all: hasOneOwner(node.network) }
    }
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
      name: QUERY_TEXT.describe('label of the pin, if the CID has several; empty for the unlabelled one'),
      all: QUERY_TEXT.describe('if present, removes all pins of the CID')
    }),
    run: ({ node, params, query, work }) =>
      node.unpin(parseCid(params.cid), { ...query, all: 'all' in query }, work)
  })
]
