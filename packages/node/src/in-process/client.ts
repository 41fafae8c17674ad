/** In-process client: the `Client` interface on an embedded node, without an HTTP server. */
import { parseCid } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import { clientOver, type FetchBlock, type NodeAt, type Nodes } from '@cairn/client/internal'
import type { PeerId } from '@cairn/core'
import type { CairnNode, NodeEvent } from '../api/node.ts'
import { stoppedError } from '../base/shutdown.ts'

export function inProcessClient(
  node: Omit<CairnNode, 'client'>,
  secrets: readonly Uint8Array[] = []
): Client {
  const at: NodeAt = { url: node.name, token: undefined, avoidUntilMs: 0, hasAnswered: true }
  // Loaded on demand, so that a node whose client is never used does not build the schemas.
  const json: Nodes['anyJson'] = async (call) => (await import('./routes.ts')).dispatch(node, call)
  const notServed = () => Promise.reject(new RangeError('an in-process node does not send HTTP bodies'))
  const closed = new AbortController()
  void node.closed.then(() => closed.abort(stoppedError()))
  const nodes: Nodes = {
    closed: closed.signal,
    all: [at],
    first: at,
    canFailOver: false,
    ranked: () => [at],
    avoid() {},
    isDown: () => false,
    setDown() {},
    call: notServed,
    pieces: notServed,
    json: (_, call) => json(call),
    anyJson: json
  }
  const fetchBlock: FetchBlock = (cid, { signal, ref } = {}) =>
    node.get(cid, { ref: refIn(ref), ...(signal === undefined ? {} : { signal }) })
  return clientOver(
    { nodes, fetchBlock, encryption: { secrets, byDefault: undefined } },
    {
      events: ({ types, signal } = {}) => eventsOf(node.events(signal), types),
      admin: {
        prove: (cid, options) => node.proofOf(parseCid(cid), options),
        scrub: node.scrub,
        scrubNetwork: node.scrubNetwork,
        fsck: node.fsck,
        // Only a server has this route.
        importBucket: () => json({ path: '/v1/buckets/NAME/import' }) as Promise<never>,
        leave: node.leave,
        stop: node.stop
      }
    }
  )
}

function refIn(ref: string | undefined): { owner: PeerId; name: string } | undefined {
  const [owner, name] = ref?.split('/') ?? []
  return owner === undefined || name === undefined ? undefined : { owner: owner as PeerId, name }
}

async function* eventsOf(
  events: AsyncIterable<NodeEvent>,
  types: readonly string[] | undefined
): AsyncGenerator<NodeEvent, void> {
  for await (const event of events) if (types?.includes(event.type) !== false) yield event
}
