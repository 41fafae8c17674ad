/** Counts of bucket requests: round trips between sites, and traffic by the size of the network. */
import { facetsOf, suspend, type Task } from '@cairn/core'
import { freshKeys, put } from '../cluster/cluster.ts'
import { nodeOf } from '../engine/simulation.ts'
import { hostAt } from './hosts.ts'
import { bestRecord } from './log.ts'
import { NAME, type Stage } from './scenarios.ts'

/** Encoded sizes of a request with its reply, and of one change, bytes. */
const REQUEST_BYTES = 80
const CHANGE_BYTES = 150
const INLINED_BYTES_MAX = 16 * 1024 - 1

/** A PUT of a new key, as the gateway makes it. It is in no history. */
export function* putObject({ world, wait }: Stage, node: number, size: number, name = NAME): Task<void> {
  const { cluster, content } = world
  world.hasPayloads = size <= INLINED_BYTES_MAX
  if (!world.hasPayloads) {
    const options = { ack: 'quorum', graceful: true, size } as const
    yield* suspend((onSettled) => put(cluster, node, freshKeys(cluster, 1), { ...options, onSettled }))
    yield* wait(0)
  }
  yield* hostAt(world, node).leader.write(name, content.requestOf([{ key: `k${++world.ids}`, value: '1' }]))
}

/** The log in the node's record, and its leader. */
export function logAt({ world }: Stage, node: number, name = NAME) {
  const header = facetsOf(bestRecord(world.cluster, node, name)?.metadata).bucket?.log
  return header && { id: header.id, leader: nodeOf(header.members[0] as string) }
}

export interface Traffic {
  messages: number
  bytes: number
  payloadBytes: number
}

/**
 * The traffic between nodes during the work: requests, blocks, votes and reads of refs. Gossip and periodic
 * anti-entropy are left out. @param size of the payloads
 */
export function* trafficOf({ world }: Stage, size: number, work: Task<unknown>): Task<Traffic> {
  const { options } = world.cluster
  const { observe } = options
  const traffic = { messages: 0, bytes: 0, payloadBytes: 0 }
  const add = (messages: number, bytes: number, payloadBytes = 0): void => {
    traffic.messages += messages
    traffic.bytes += bytes + payloadBytes
    traffic.payloadBytes += payloadBytes
  }
  let origin: number | undefined
  world.onRequest = (from, to, request) => {
    if (request.type === 'forward') origin = from
    else if (!('entry' in request)) return add(2, REQUEST_BYTES)
    const dedupBytes = request.type === 'append' ? request.entry.dedup.length : 0
    // The leader sends no payload back to its origin.
    add(2, REQUEST_BYTES + CHANGE_BYTES + dedupBytes, world.hasPayloads && to !== origin ? size : 0)
  }
  options.observe = (node, action, nowMs) => {
    if (action.type === 'send-blocks' && nodeOf(action.to) !== node)
      add(2, REQUEST_BYTES, world.hasPayloads ? 0 : size)
    if (
      action.type === 'send' &&
      /^ref-(propose|vote|push|query|entry|check|unchanged)/.test(action.message.type)
    )
      add(1, options.wire.encode(action.message).length)
    observe?.(node, action, nowMs)
  }
  yield* work
  Object.assign(options, { observe })
  delete world.onRequest
  return traffic
}
