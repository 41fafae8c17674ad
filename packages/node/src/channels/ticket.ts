/**
 * Single-use tickets for bulk channels. A ticket is the pre-shared key of one TLS connection, issued to one
 * peer over its admitted control connection and valid for seconds. The peer has already proved its id and the
 * network secret there, so the TLS handshake only has to prove the key.
 */
import { randomBytes } from 'node:crypto'
import { fixed, hex, optional, type PeerId, struct, u16 } from '@cairn/core'
import type { ByteChannel } from './channel.ts'

export const TICKET_PROTOCOL = '/cairn/bulk-ticket/1'
/** Reverse dial: a node with blocks to send passes a ticket for its own port, and the peer dials it. */
export const DIAL_BACK_PROTOCOL = '/cairn/bulk-call/1'
/** Ticket lifetime, ms. Connecting takes one round trip, but seconds on a loaded machine. */
export const TICKET_MS = 10_000
/** Unused tickets, in total and per peer. A peer uses two channels, and each may be reopened. */
export const TICKETS_MAX = 64
export const TICKETS_PER_PEER_MAX = 4
const IDENTITY_BYTES = 16
const KEY_BYTES = 32
/** An answer takes 51 bytes. */
export const TICKET_BYTES_MAX = 64

/** A ticket response or a reverse dial request. Undefined if there is no TLS port or no free ticket. */
export const ticketCodec = optional(
  struct({ port: u16, identity: hex(IDENTITY_BYTES), key: fixed(KEY_BYTES) })
)

export interface Ticket {
  identity: string
  key: Uint8Array
}

interface Issued {
  peer: PeerId
  key: Uint8Array
  /** Receives the channel that the ticket opens. If absent, the bulk server handles the channel. */
  onChannel?: (channel: ByteChannel) => void
}

export interface Tickets {
  /** Undefined if there are too many unused ones. */
  issue(peer: PeerId, nowMs: number, onChannel?: Issued['onChannel']): Ticket | undefined
  /** Consumes a ticket. Returns undefined if it is unknown, used or expired. */
  redeem(identity: string, nowMs: number): Issued | undefined
  /** Unused tickets. */
  count(): number
}

export function createTickets(): Tickets {
  const open = new Map<string, Issued & { untilMs: number }>()

  const expire = (nowMs: number): void => {
    for (const [identity, { untilMs }] of open) {
      if (untilMs > nowMs) return // the map is in order of issue
      open.delete(identity)
    }
  }
  return {
    issue(peer, nowMs, onChannel) {
      expire(nowMs)
      const own = [...open.values()].filter((ticket) => ticket.peer === peer)
      if (open.size >= TICKETS_MAX || own.length >= TICKETS_PER_PEER_MAX) return undefined
      const ticket = { identity: randomBytes(IDENTITY_BYTES).toString('hex'), key: randomBytes(KEY_BYTES) }
      const details = { peer, key: ticket.key, ...(onChannel === undefined ? {} : { onChannel }) }
      open.set(ticket.identity, { ...details, untilMs: nowMs + TICKET_MS })
      return ticket
    },
    redeem(identity, nowMs) {
      expire(nowMs)
      const ticket = open.get(identity)
      if (ticket === undefined) return undefined
      open.delete(identity)
      const { untilMs: _, ...issued } = ticket
      return issued
    },
    count: () => open.size
  }
}
