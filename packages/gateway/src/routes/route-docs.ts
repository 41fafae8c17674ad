/**
 * What each route is for, takes and answers, in the schemas that check it. The compiler misses a route that
 * is not here.
 */
import * as z from 'zod'
import { SCHEMAS } from '../http/schemas.ts'
import { ACCESS_SCHEMAS } from '../http/schemas-access.ts'
import { OBJECT_SCHEMAS } from '../http/schemas-buckets.ts'
import { QUERIES } from '../http/schemas-query.ts'
import { REF_SCHEMAS } from '../http/schemas-refs.ts'
import * as shapes from './schemas.ts'
import { LINK_QUERY } from './signed-links.ts'
import type { Route } from './table.ts'

export interface RouteDoc {
  about: string
  body?: z.ZodType
  query?: z.ZodObject
  /** The answer: JSON; lines of JSON, the last of which is this or an `error`; or bytes of a type. */
  answer: { json: z.ZodType } | { lines: z.ZodType } | { type: string } | 'nothing'
}

const { text, number, flag, cid, peer } = shapes
const json = (shape: z.ZodRawShape): RouteDoc['answer'] => ({ json: z.object(shape) })
const done = json({})

const S3_KEY = z.object({
  id: text,
  secret: text,
  createdMs: number,
  readOnly: flag,
  buckets: z.array(text).optional()
})

export const ROUTE_DOCS: Readonly<Record<Route['name'], RouteDoc>> = {
  hint: {
    about: 'What answers here.',
    answer: json({ cairn: text, name: text, api: text, docs: text, hint: text })
  },
  healthz: { about: 'Whether the node answers at all.', answer: json({ ok: flag }) },
  openapi: { about: 'This description, for tools.', answer: { json: z.looseObject({}) } },
  docs: { about: 'This description, for people.', answer: { type: 'text/html' } },
  page: { about: 'Parts of the page that a browser shows at /.', answer: { type: 'text/html' } },
  metrics: { about: 'What Prometheus collects.', answer: { type: 'text/plain' } },
  node: {
    about: 'Which node this is.',
    answer: json({
      ...{ id: peer, name: text, version: text, api: number, addresses: z.array(text), home: text },
      network: z.object({
        ...{ id: text, open: flag, replicas: number, owner: peer.optional() },
        rules: z.record(z.string(), number).optional()
      }),
      usage: shapes.usage
    })
  },
  token: {
    about: 'What the token of the request may.',
    answer: json({
      may: z.array(text),
      ...{ id: text.optional(), createdMs: number.optional(), expiresMs: number.optional() }
    })
  },
  tokens: { about: 'Tokens that were made.', answer: json({ tokens: z.array(shapes.token) }) },
  'add-token': {
    about: 'Makes a token. Its text is told this once.',
    body: ACCESS_SCHEMAS.token,
    answer: { json: shapes.token.extend({ token: text }) }
  },
  'remove-token': { about: 'Ends a token.', answer: done },
  'add-bucket': {
    about: 'Makes a name that holds objects, encrypted if asked.',
    body: OBJECT_SCHEMAS.bucket,
    answer: json({ created: z.boolean().describe('false: it was there already') })
  },
  'change-object': {
    about: 'Keeps an uploaded file under a key of a name, or removes that key.',
    body: OBJECT_SCHEMAS.change,
    answer: done
  },
  'replace-bucket': {
    about: 'Takes an encrypted bucket as a client has changed it.',
    body: OBJECT_SCHEMAS.changed,
    answer: done
  },
  origins: { about: 'Pages elsewhere that may call.', answer: json({ origins: z.array(text) }) },
  'add-origin': {
    about: 'Lets the pages of an origin in.',
    body: ACCESS_SCHEMAS.origin,
    answer: json({ origin: text })
  },
  'remove-origin': { about: 'Lets them in no more.', answer: json({ origin: text }) },
  'add-sign-in': {
    about: 'The path of the page with a code that signs one browser in, once, within an hour.',
    answer: json({ path: text })
  },
  'sign-in': {
    about: 'Gives the token for such a code.',
    body: ACCESS_SCHEMAS.signIn,
    answer: json({ token: text })
  },
  'link-content': {
    about: 'Creates an expiring link that opens one file or folder without a token.',
    query: LINK_QUERY,
    answer: json({ path: text, untilMs: number })
  },
  content: {
    about: 'Content by such a path: a file as it is, a folder as a zip.',
    query: z.object({
      filename: z.string().optional().describe('what it is called'),
      download: z.enum(['true']).optional().describe('to be saved and not shown')
    }),
    answer: { type: 'application/octet-stream' }
  },
  status: {
    about: 'How safe all data is.',
    query: SCHEMAS.without,
    answer: { json: shapes.status }
  },
  'status-of': {
    about: 'How safe a file or directory is.',
    query: SCHEMAS.statusOf,
    answer: { json: shapes.dagStatus }
  },
  peers: { about: 'The members.', answer: json({ peers: z.array(shapes.peerInfo) }) },
  'forget-peer': { about: 'Tells no more of a member that is gone for good.', answer: done },
  lending: { about: 'What the disk and the line give to other members.', answer: { json: shapes.lending } },
  outlook: { about: 'How other members see the node.', answer: { json: shapes.outlook } },
  refused: { about: 'What the node serves to nobody.', answer: json({ cids: z.array(cid) }) },
  refuse: {
    about: 'Serves these blocks to nobody from now on; with `undo`, to everybody again.',
    body: SCHEMAS.refuse,
    answer: done
  },
  invite: { about: 'What lets another machine join.', answer: json({ invite: text }) },
  pins: {
    about: 'What is kept without a name. `all`: other nodes know no more.',
    answer: json({ pins: z.array(shapes.pin), all: flag })
  },
  pin: {
    about: 'Keeps what is stored, or changes its pin.',
    body: REF_SCHEMAS.pin,
    answer: { json: shapes.pin }
  },
  unpin: { about: 'Ends a pin.', query: QUERIES.unpin, answer: done },
  usage: { about: 'What each name and pin takes.', answer: { json: shapes.report } },
  garbage: { about: 'What nobody keeps any more.', answer: { json: shapes.garbage } },
  collect: { about: 'Frees that at once.', answer: { json: shapes.garbage } },
  refs: {
    about: 'All names.',
    query: QUERIES.refs,
    answer: json({ self: peer, refs: z.array(shapes.refRecord) })
  },
  ref: {
    about: 'What a name points to; an empty answer where there is none.',
    query: QUERIES.ref,
    answer: json({ ref: shapes.ref.optional() })
  },
  'set-ref': {
    about: 'Points a name to a root; `same` leaves the root, null removes the name.',
    body: REF_SCHEMAS.set,
    answer: { json: shapes.refSet }
  },
  'draft-ref': {
    about: 'The next record of a name, for who signs with a key of their own.',
    body: REF_SCHEMAS.update,
    answer: { json: shapes.draft }
  },
  'propose-ref': {
    about: 'Puts a signed record to the vote.',
    body: REF_SCHEMAS.proposed,
    answer: { json: shapes.proposed }
  },
  mirrors: { about: 'Names that this node mirrors.', answer: json({ mirrors: z.array(shapes.mirror) }) },
  'add-mirror': {
    about: 'Mirrors a name here.',
    body: REF_SCHEMAS.mirror,
    answer: { json: shapes.mirror }
  },
  'promote-mirror': {
    about: 'Makes a name of its own of a mirror.',
    body: REF_SCHEMAS.promotion,
    answer: { json: shapes.promotion }
  },
  'remove-mirror': { about: 'Ends a mirror.', answer: done },
  's3-keys': { about: 'Keys of S3 clients.', answer: json({ keys: z.array(S3_KEY) }) },
  'add-s3-key': { about: 'Makes one.', body: SCHEMAS.s3Key, answer: { json: S3_KEY } },
  'remove-s3-key': { about: 'Ends one.', answer: done },
  events: {
    about: 'What happens from now on, without end.',
    query: SCHEMAS.events,
    answer: { lines: shapes.event }
  },
  blocks: {
    about: 'Blocks by their CIDs, in the order asked.',
    body: SCHEMAS.blocks,
    query: SCHEMAS.blocksQuery,
    answer: { type: 'application/vnd.ipld.car' }
  },
  'put-files': {
    about:
      'Keeps the body as a file, or each file of a form. If one of them can’t be pinned, the error says ' +
      'how many are kept, and the same form sent again makes no second copy of them.',
    query: SCHEMAS.putFiles,
    answer: json({ files: z.array(z.object({ name: text.optional(), cid, size: number })) })
  },
  'put-file': {
    about: 'Puts a file under a name.',
    answer: json({ name: text, key: text, cid, size: number, etag: text })
  },
  'remove-file': { about: 'Removes a file from under a name.', answer: 'nothing' },
  send: {
    about: 'Blocks of an upload. Its id is 32 hexadecimal digits that the sender chose.',
    query: SCHEMAS.put,
    answer: { json: shapes.outcome }
  },
  keep: {
    about: 'Keeps blocks that may be held already, and tells which must be sent.',
    body: SCHEMAS.keep,
    query: SCHEMAS.put,
    answer: { json: shapes.outcome }
  },
  finish: {
    about: 'Makes a pin of an upload.',
    body: SCHEMAS.finish,
    query: SCHEMAS.finishQuery,
    answer: { json: shapes.pin }
  },
  end: { about: 'Ends an upload that no pin is made of.', answer: done },
  prove: {
    about: 'Asks each holder of each block to prove that it has it.',
    answer: { lines: shapes.proof.extend({ done: flag }) }
  },
  scrub: {
    about: 'Reads the disk again, and mends what is damaged.',
    query: QUERIES.scrub,
    answer: { lines: z.union([shapes.scrub, shapes.networkScrub]).and(z.object({ done: flag })) }
  },
  leave: {
    about: 'Hands over what the node holds, and leaves for good.',
    query: QUERIES.leave,
    answer: { lines: z.object({ left: flag, done: flag }) }
  },
  stop: { about: 'Stops the node.', answer: done }
}
