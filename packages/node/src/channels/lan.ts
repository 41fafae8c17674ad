/**
 * LAN peer discovery by multicast DNS. It uses only the interfaces on which the node listens, so a node on
 * loopback sends nothing outside its machine.
 */
import { randomBytes } from 'node:crypto'
import { CairnError, type DiscoveryMode, type PeerId } from '@cairn/core'
import { multiaddr } from '@multiformats/multiaddr'
import multicastDns, { type MulticastDNS, type ResponsePacket } from 'multicast-dns'
import { errnoOf } from '../base/files.ts'
import { isLoopback, peerOf, readAddress, usableAddresses } from './address.ts'

const SERVICE = '_cairn._udp.local'
const PREFIX = 'dnsaddr='
/** Size limit of one TXT record. Longer addresses are omitted (RFC 6763, section 6.1). */
const TEXT_BYTES_MAX = 255
const ADDRESSES_MAX = 16
const TTL_SECONDS = 120
/** Minimum interval between responses, ms, because each is multicast (RFC 6762, section 6). */
const ANSWER_MS = 1_000
/** Interval between queries of a node that searches continuously, ms. */
const QUERY_MS = 5_000

export interface LanOptions {
  listen: readonly string[]
  /** Addresses of this node, with `/p2p`. */
  addresses(): readonly string[]
  found(peer: PeerId, addresses: readonly string[]): void
  /** Called once per outage. */
  failed(error: CairnError): void
}

export interface Lan {
  /** Queries now, or every few seconds with `always`. Responds to queries until set to `off`. */
  discover(how: DiscoveryMode | 'always'): void
  close(): void
}

export function createLan(options: LanOptions): Lan {
  const label = `${randomBytes(16).toString('hex')}.${SERVICE}`
  let sockets: MulticastDNS[] = []
  let queryTimer: NodeJS.Timeout | undefined
  let responseTimer: NodeJS.Timeout | undefined
  let answeredMs = Number.NEGATIVE_INFINITY
  let isFailing = false

  const onSent = (cause: Error | null | undefined): void => {
    if (cause && !isFailing) options.failed(lanError(cause))
    isFailing = Boolean(cause)
  }
  const query = (): void => {
    for (const socket of sockets) socket.query([{ name: SERVICE, type: 'PTR' }], onSent)
  }
  const answer = (): void => {
    responseTimer = undefined
    answeredMs = performance.now()
    const answers = recordsOf(options.addresses(), label)
    if (answers.length > 1) for (const socket of sockets) socket.respond(answers, onSent)
  }
  const open = (host: string | undefined): MulticastDNS => {
    const socket = multicastDns(host === undefined ? {} : { interface: host, bind: '0.0.0.0' })
    socket.on('error', onSent)
    guardUpdates(socket, onSent)
    socket.on('query', ({ questions = [] }) => {
      if (responseTimer !== undefined || !questions.some(({ name }) => name === SERVICE)) return
      responseTimer = setTimeout(answer, Math.max(0, answeredMs + ANSWER_MS - performance.now()))
    })
    socket.on('response', (packet, { address }) => {
      for (const [peer, addresses] of peersIn(packet, address)) options.found(peer, addresses)
    })
    return socket
  }
  const close = (): void => {
    clearInterval(queryTimer)
    clearTimeout(responseTimer)
    queryTimer = undefined
    responseTimer = undefined
    for (const socket of sockets) socket.destroy()
    sockets = []
  }

  return {
    discover(how) {
      if (how === 'off') return close()
      if (sockets.length === 0) sockets = interfacesOf(options.listen).map(open)
      if (how !== 'answer') query()
      if (how === 'always') queryTimer ??= setInterval(query, QUERY_MS)
    },
    close
  }
}

/** The library lists the interfaces in a timer, where an error of the system would end the process. */
function guardUpdates(socket: MulticastDNS, onError: (cause: Error) => void): void {
  const internal = socket as MulticastDNS & { update?(): void }
  const { update } = internal
  internal.update = () => {
    try {
      update?.()
    } catch (cause) {
      onError(cause as Error)
    }
  }
}

/** Whether a node with these listen addresses is reachable from another machine. */
export function isOnLan(listen: readonly string[]): boolean {
  return listen.some((text) => {
    const address = readAddress(text)
    return address !== undefined && !isLoopback(address)
  })
}

/** An address for each interface. Undefined lets the system choose, for a node that listens on all. */
function interfacesOf(listen: readonly string[]): (string | undefined)[] {
  const hosts = listen.map((text) => /^\/ip4\/([\d.]+)\//.exec(text)?.[1])
  return hosts.includes(undefined) || hosts.includes('0.0.0.0') ? [undefined] : [...new Set(hosts)]
}

function recordsOf(addresses: readonly string[], label: string) {
  const texts = addresses.map((address) => `${PREFIX}${address}`)
  const fitting = texts.filter((text) => Buffer.byteLength(text) <= TEXT_BYTES_MAX).slice(0, ADDRESSES_MAX)
  const common = { class: 'IN', ttl: TTL_SECONDS } as const
  return [
    { ...common, name: SERVICE, type: 'PTR' as const, data: label },
    ...fitting.map((data) => ({ ...common, name: label, type: 'TXT' as const, data }))
  ]
}

/** Extracts peer addresses and ignores everything else: any host on the LAN may have sent the packet. */
function peersIn(packet: Pick<ResponsePacket, 'answers' | 'additionals'>, from: string) {
  const { answers = [], additionals = [] } = packet
  const peers = new Map<PeerId, string[]>()
  if (!answers.some(({ type, name }) => type === 'PTR' && name === SERVICE)) return peers
  const texts = [...answers, ...additionals].flatMap((one) => (one.type === 'TXT' ? one.data : []))
  const seen = multiaddr(`/ip4/${from}/tcp/1`)
  for (const text of texts.slice(0, ADDRESSES_MAX).map(String)) {
    const address = text.startsWith(PREFIX) ? readAddress(text.slice(PREFIX.length)) : undefined
    const peer = address && peerOf(address)
    if (address === undefined || peer === undefined) continue
    peers.set(peer, [...(peers.get(peer) ?? []), ...usableAddresses([String(address)], seen)])
  }
  return peers
}

function lanError(cause: Error): CairnError {
  return new CairnError(
    'UNREACHABLE',
    `cannot search the local network for nodes: ${errnoOf(cause) ?? cause.message}`,
    {
      cause,
      hint: 'give the address of a node instead: cairn start --join ADDRESS'
    }
  )
}
