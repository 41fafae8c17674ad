/**
 * SSDP discovery of UPnP Internet Gateway Devices (IGD versions 1 and 2) on the local IPv4 networks. Any
 * device may answer, with anything. One that answers badly is ignored, and delays no other.
 */
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { EventEmitter, on, once } from 'node:events'
import { interfaceAddresses } from '../base/interfaces.ts'
import { fetchDocument, textIn } from './upnp-xml.ts'

/** The service of a router that accepts port mappings. */
export interface WanConnection {
  /** Such as `urn:schemas-upnp-org:service:WANIPConnection:2`. */
  readonly type: string
  readonly controlUrl: URL
}

/** The local addresses to search from, and the destination of the search. */
export interface Search {
  from: readonly string[]
  host: string
  port: number
}

const SSDP = { host: '239.255.255.250', port: 1900 }
/** A device must also answer searches for lower versions than its own (UPnP Device Architecture 1.3.2). */
const REQUEST = [
  'M-SEARCH * HTTP/1.1',
  `HOST: ${SSDP.host}:${SSDP.port}`,
  'MAN: "ssdp:discover"',
  'MX: 1',
  'ST: urn:schemas-upnp-org:device:InternetGatewayDevice:1',
  '\r\n'
].join('\r\n')
const WAN_CONNECTION = /^urn:schemas-upnp-org:service:WAN(?:IP|PPP)Connection:[12]$/
/** Descriptions fetched per search. Some devices answer every search, whatever it asks for. */
const DEVICES_MAX = 32

function searchOfLan(): Search {
  const own = interfaceAddresses().filter(({ family, internal }) => family === 'IPv4' && !internal)
  return { ...SSDP, from: own.map(({ address }) => address) }
}

/** Yields each router's services once, until the signal aborts. */
export async function* discoverRouters(
  signal: AbortSignal,
  search = searchOfLan()
): AsyncGenerator<WanConnection> {
  const routers = new EventEmitter()
  const described = on(routers, 'described', { signal })
  const seen = new Set<string>()
  const onAnswer = (answer: Buffer, { address }: RemoteInfo): void => {
    const location = URL.parse(/^location:(.*)/im.exec(answer.toString('latin1'))?.[1] ?? '')
    if (location?.hostname !== address || seen.has(location.href) || seen.size === DEVICES_MAX) return
    seen.add(location.href)
    fetchDocument(location, { signal }).then(
      ({ xml }) => routers.emit('described', wanConnections(xml, location)),
      () => {} // not a working router
    )
  }
  // An interface that cannot send has no router to offer.
  const sent = await Promise.allSettled(search.from.map((address) => sendSearch(address, search, onAnswer)))
  const sockets = sent.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
  try {
    if (sockets.length > 0) for await (const [services] of described) yield* services
  } catch (error) {
    if (!signal.aborted) throw error
  } finally {
    for (const socket of sockets) socket.close()
  }
}

async function sendSearch(
  address: string,
  { host, port }: Search,
  onAnswer: (answer: Buffer, from: RemoteInfo) => void
): Promise<Socket> {
  const socket = createSocket('udp4', onAnswer)
  socket.on('error', () => {}) // like a lost datagram, it leaves the search without an answer
  try {
    await once(socket.bind({ address }), 'listening')
    socket.setMulticastInterface(address)
    socket.send(REQUEST, port, host)
    return socket
  } catch (error) {
    socket.close()
    throw error
  }
}

/** The port-mapping services in a device description. Control URLs on other hosts are ignored. */
function wanConnections(description: string, location: URL): WanConnection[] {
  return description.split(/<\/(?:\w+:)?service\s*>/).flatMap((service) => {
    const [type = '', path] = [textIn(service, 'serviceType'), textIn(service, 'controlURL')]
    if (!WAN_CONNECTION.test(type) || path === undefined) return []
    const controlUrl = URL.parse(path, location.href)
    return controlUrl?.hostname === location.hostname ? [{ type, controlUrl }] : []
  })
}
