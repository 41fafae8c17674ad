/** Routes that stream newline-delimited JSON: events, and the progress of prove, scrub, fsck and leave. */
import type { ServerResponse } from 'node:http'
import { parseCid } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import {
  type CairnNode,
  type FsckReport,
  type NetworkScrub,
  type NodeEvent,
  type ProofResult,
  type ScrubResult,
  toJson
} from '@cairn/node'
import {
  atMs,
  cid,
  faultKind,
  flag,
  forecast,
  memberState,
  number,
  peer,
  QUERY_TEXT,
  shapeOf,
  text
} from '@cairn/node/routes'
import * as z from 'zod'
import {
  HEARTBEAT,
  LINES_AT_ONCE,
  LINES_TYPE,
  sendWithHeartbeat,
  UNBUFFERED,
  type WorkContext
} from '../http/heartbeat.ts'
import { disconnectSignal, sendJson, write } from '../http/streams.ts'
import { type ApiServer, streamRoute } from './route.ts'

/** Heartbeat interval, ms. Below the idle timeout of common proxies (30 to 60 s). */
const HEARTBEAT_MS = 15_000
/** Limit on concurrent event streams. A dashboard uses one. */
const EVENT_STREAMS_MAX = 64

const event = shapeOf<NodeEvent>()(
  z.discriminatedUnion('type', [
    z.object({
      type: z.literal('member'),
      peer,
      name: text,
      state: memberState,
      was: memberState.optional(),
      atMs
    }),
    z.object({ type: z.literal('repair'), blocks: number, bytes: number, left: number, atMs }),
    z.object({ type: z.literal('safe'), ...forecast }),
    z.object({ type: z.literal('block-lost'), cid, reason: text, atMs }),
    z.object({ type: z.literal('fault'), peer, name: text, kind: faultKind, cid, by: peer, atMs }),
    z.object({ type: z.literal('pin'), root: cid, removed: flag, atMs }),
    z.object({
      type: z.literal('ref'),
      owner: peer,
      name: text,
      sequence: number,
      root: cid.optional(),
      forks: number,
      atMs
    }),
    z.object({
      type: z.literal('log'),
      level: z.enum(['info', 'warn', 'error']),
      text,
      connection: z.enum(['direct', 'relayed', 'outbound', 'unknown']).optional(),
      atMs
    })
  ]),
  'Event'
)
const EVENT_TYPES: readonly string[] = event.options.map(({ shape }) => shape.type.value)
const proof = shapeOf<ProofResult>()(
  z.object({
    root: cid,
    wanted: number,
    blocks: number,
    bytes: number,
    unread: number,
    byProofs: z.array(number),
    holders: z.array(
      z.object({
        peer,
        name: text,
        state: memberState,
        asked: number,
        proven: number,
        absent: number,
        wrong: number,
        silent: number
      })
    )
  })
)
const scrubbed = { blocks: number, bytes: number, damaged: number, refetched: number, besides: number }
const scrub = shapeOf<ScrubResult>()(z.object(scrubbed))
const networkScrub = shapeOf<NetworkScrub>()(
  z.object({
    ...scrubbed,
    members: z.array(
      z.object({ ...scrubbed, peer, name: text, state: z.enum(['done', 'refused', 'silent']) })
    )
  })
)
const problems = { missing: number, unclaimed: number, leaked: number }
const fsckReport = shapeOf<FsckReport>()(
  z.object({
    verdict: z.enum(['consistent', 'inconsistent', 'incomplete']),
    names: number,
    blocks: number,
    ...problems,
    repaired: number,
    pending: number,
    changed: number,
    unverified: number,
    problems: z.array(
      z.object({
        owner: peer.optional(),
        name: text.optional(),
        ...problems,
        examples: z.array(z.object({ problem: z.enum(['missing', 'unclaimed', 'leaked']), cid }))
      })
    ),
    obstacles: z.array(text)
  })
)

export const NDJSON_ROUTES = [
  streamRoute('events', 'GET /v1/events', {
    summary: 'Streams the events of this node.',
    access: 'read',
    query: z.object({
      types: text.exactOptional().describe(`comma-separated event types: ${EVENT_TYPES.join(', ')}`)
    }),
    response: { lines: event },
    async run({ node, server, res, query }) {
      if (server.eventStreams >= EVENT_STREAMS_MAX) {
        throw new CairnError('BUSY', `${EVENT_STREAMS_MAX} event streams are already open`, {
          hint: 'close one of them'
        })
      }
      server.eventStreams++
      try {
        await streamEvents(node, res, parseEventTypes(query.types))
      } finally {
        server.eventStreams--
      }
    }
  }),
  // It changes nothing, but makes every holder read its disk, so it always needs a token.
  streamRoute('prove', 'POST /v1/prove/:cid', {
    summary: 'Challenges every holder of every block to prove that it stores it.',
    scopes: ['read'],
    response: { lines: proof.extend({ done: flag }) },
    run({ node, server, res, params }) {
      const root = parseCid(params.cid)
      return sendWithHeartbeat(res, (work) => node.proofOf(root, work), linesAtOnce(server))
    }
  }),
  streamRoute('scrub', 'POST /v1/scrub', {
    summary: 'Scrubs the disk and repairs corrupt replicas.',
    query: z.object({ network: QUERY_TEXT.describe('if present, all nodes scrub their disks') }),
    response: { lines: z.union([scrub, networkScrub]).and(z.object({ done: flag })) },
    run({ node, server, res, query }) {
      const start = (work: WorkContext) => ('network' in query ? node.scrubNetwork(work) : node.scrub(work))
      return sendWithHeartbeat(res, start, linesAtOnce(server))
    }
  }),
  streamRoute('fsck', 'POST /v1/fsck', {
    summary: 'Compares the blocks of all names and pins with the claims on all nodes.',
    query: z.object({
      repair: z
        .enum(['true', 'false'])
        .exactOptional()
        .describe('claim unclaimed blocks, and end leaked claims')
    }),
    response: { lines: fsckReport.extend({ done: flag }) },
    run({ node, server, res, query }) {
      const start = (work: WorkContext) => node.fsck({ ...work, repair: query.repair === 'true' })
      return sendWithHeartbeat(res, start, linesAtOnce(server))
    }
  }),
  streamRoute('leave', 'POST /v1/leave', {
    summary: 'Hands over the data of this node and leaves the network. A disconnect cancels the handover.',
    query: z.object({ force: QUERY_TEXT.describe('if present, leaves without handing over data') }),
    response: { lines: z.object({ left: flag, done: flag }) },
    run({ node, server, res, query }) {
      // The node stays if the client disconnects. Clients without heartbeat support skip leading blanks.
      const leave = async (work: WorkContext): Promise<object> => {
        await node.leave({ ...work, force: 'force' in query })
        stopAfter(res, server)
        return { left: true }
      }
      return sendWithHeartbeat(res, leave, { ...linesAtOnce(server), heartbeatLine: ' ' })
    }
  }),
  streamRoute('stop', 'POST /v1/stop', {
    summary: 'Stops the node.',
    run({ server, res }) {
      sendJson(res, {})
      stopAfter(res, server)
    }
  })
]

function linesAtOnce({ heartbeat: { onBug } }: ApiServer) {
  return { heartbeat: LINES_AT_ONCE, lines: true, onBug }
}

/** Stops the server after the last byte of the response, or when the client disconnects. */
function stopAfter(res: ServerResponse, { onStop }: ApiServer): void {
  res.shouldKeepAlive = false
  if (res.closed || res.destroyed) onStop()
  else res.once('close', onStop)
}

/** `member,repair`; by default all types. @throws CairnError BAD_REQUEST */
function parseEventTypes(input: string | undefined): readonly string[] {
  const types = input?.split(',').map((type) => type.trim()) ?? EVENT_TYPES
  const unknown = types.find((type) => type !== '' && !EVENT_TYPES.includes(type))
  if (unknown === undefined) return types
  throw new CairnError('BAD_REQUEST', `unknown event type ${JSON.stringify(unknown.slice(0, 100))}`, {
    hint: `the types are ${EVENT_TYPES.join(', ')}`
  })
}

async function streamEvents(node: CairnNode, res: ServerResponse, types: readonly string[]): Promise<void> {
  res.writeHead(200, { 'content-type': LINES_TYPE, ...UNBUFFERED })
  if (res.req.method === 'HEAD') return void res.end()
  const signal = disconnectSignal(res)
  const events = node.events(signal) // subscribe first, so that no event after the headers is missed
  res.flushHeaders()
  const heartbeat = setInterval(() => res.write(HEARTBEAT), HEARTBEAT_MS)
  try {
    for await (const next of events) {
      if (types.includes(next.type)) await write(res, `${toJson(next)}\n`, { signal })
    }
    res.end() // the node has stopped
  } catch (error) {
    if (!signal.aborted) throw error // a client disconnect is the normal end of this stream
  } finally {
    clearInterval(heartbeat)
  }
}
