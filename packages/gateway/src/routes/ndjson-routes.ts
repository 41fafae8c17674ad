/** Routes that stream newline-delimited JSON: events, and the progress of scrub, prove and leave. */
import type { ServerResponse } from 'node:http'
import { CairnError } from '@cairn/core'
import { type CairnNode, toJson } from '@cairn/node'
import type { CID } from 'multiformats/cid'
import { HEARTBEAT, LINES_AT_ONCE, LINES_TYPE, sendWithHeartbeat, type Work } from '../http/heartbeat.ts'
import { parseEventTypes, queryOf } from '../http/schemas.ts'
import { QUERIES } from '../http/schemas-query.ts'
import { disconnectSignal, sendJson, write } from '../http/streams.ts'

/** Heartbeat interval, ms. Below the idle timeout of common proxies (30 to 60 s). */
const HEARTBEAT_MS = 15_000
/** Limit on concurrent event streams. A dashboard uses one. */
const EVENT_STREAMS_MAX = 64

export interface NdjsonRoutes {
  events(res: ServerResponse, query: URLSearchParams): Promise<void>
  prove(res: ServerResponse, root: CID): Promise<void>
  scrub(res: ServerResponse, query: URLSearchParams): Promise<void>
  /** With `force`, skips the handover. */
  leave(res: ServerResponse, query: URLSearchParams): Promise<void>
  stop(res: ServerResponse): void
}

export function createNdjsonRoutes(
  node: CairnNode,
  {
    onStop,
    onBug
  }: {
    /** Called once the response to `stop` or `leave` has been sent. */
    onStop: () => void
    onBug: (error: unknown) => void
  }
): NdjsonRoutes {
  const late = { heartbeat: LINES_AT_ONCE, lines: true, onBug }
  let streams = 0
  return {
    async events(res, query) {
      if (streams >= EVENT_STREAMS_MAX) {
        throw new CairnError('BUSY', `${EVENT_STREAMS_MAX} event streams are already open`, {
          hint: 'close one of them'
        })
      }
      streams++
      try {
        await streamEvents(node, res, parseEventTypes(query))
      } finally {
        streams--
      }
    },
    scrub(res, query) {
      const { network } = queryOf(QUERIES.scrub, query)
      return sendWithHeartbeat(
        res,
        (request) => (network === undefined ? node.scrub(request) : node.scrubNetwork(request)),
        late
      )
    },
    prove: (res, root) => sendWithHeartbeat(res, (request) => node.proofOf(root, request), late),
    async leave(res, query) {
      const { force } = queryOf(QUERIES.leave, query)
      // Leaving continues if the client disconnects. Clients without heartbeat support skip leading blanks.
      const leave = async ({ onProgress }: Work): Promise<object> => {
        await node.leave({ onProgress, force: force !== undefined })
        res.shouldKeepAlive = false
        if (res.closed || res.destroyed) onStop()
        else res.once('close', onStop)
        return { left: true }
      }
      await sendWithHeartbeat(res, leave, { ...late, sign: ' ' })
    },
    stop(res) {
      sendJson(res, {})
      end(res, onStop)
    }
  }
}

async function streamEvents(
  node: CairnNode,
  res: ServerResponse,
  types: ReadonlySet<string> | undefined
): Promise<void> {
  if (res.req.method === 'HEAD') {
    begin(res)
    res.end()
    return
  }
  const gone = disconnectSignal(res)
  const events = node.events(gone) // subscribe first, so that no event after the headers is missed
  begin(res)
  const heartbeat = setInterval(() => res.write(HEARTBEAT), HEARTBEAT_MS)
  try {
    for await (const event of events) {
      if (types === undefined || types.has(event.type))
        await write(res, `${toJson(event)}\n`, { signal: gone })
    }
    res.end() // the node has stopped
  } catch (error) {
    if (!gone.aborted) throw error // a client disconnect is the normal end of this stream
  } finally {
    clearInterval(heartbeat)
  }
}

function begin(res: ServerResponse): void {
  res.writeHead(200, { 'content-type': LINES_TYPE })
  res.flushHeaders()
}

function end(res: ServerResponse, then: () => void): void {
  if (res.closed || res.destroyed) then()
  else {
    res.once('close', then) // after the last byte, or when the client disconnects
    res.shouldKeepAlive = false
    res.end()
  }
}
