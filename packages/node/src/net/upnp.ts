/**
 * UPnP port mapping on a home router (IGD versions 1 and 2). Each port has one mapping, to the local address
 * that faces the router. Mappings are leased, so a crash leaves no port open for longer than `LEASE_S`,
 * unless the router grants only permanent ones.
 */
import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { holdLeases, LEASE_S, type PortLease, type PortMappings } from './port-leases.ts'
import { discoverRouters, type WanConnection } from './upnp-discovery.ts'
import { fetchDocument, numberIn } from './upnp-xml.ts'

/** Timeouts for discovery and for requests, ms. Most routers answer within a second. */
const DISCOVER_MS = 5_000
const MAP_MS = 5_000
const UNMAP_MS = 2_000
/** Requests per port, for a router that refuses the external port or the lease. */
const TRIES_MAX = 5
/** The dynamic port range of RFC 6335. */
const DYNAMIC_PORTS = [49_152, 65_536] as const
/** UPnP error ConflictInMappingEntry: the external port belongs to another host. */
const CONFLICT = 718
/** UPnP error OnlyPermanentLeasesSupported. A lease of 0 s is permanent. */
const ONLY_PERMANENT = 725

interface Mapping {
  readonly host: string
  readonly internal: number
  readonly external: number
  readonly leaseS: number
}

/** Maps these TCP ports on the first router that allows it. Returns undefined if none does. */
export async function mapPortsByUpnp(ports: readonly number[]): Promise<PortMappings | undefined> {
  for await (const router of discoverRouters(AbortSignal.timeout(DISCOVER_MS))) {
    const mappings = await mapPortsOn(router, ports)
    if (mappings !== undefined) return mappings
  }
  return undefined
}

export function mapPortsOn(
  router: WanConnection,
  ports: readonly number[]
): Promise<PortMappings | undefined> {
  return holdLeases(ports.map((port) => lease(router, port)))
}

async function lease(router: WanConnection, port: number): Promise<PortLease> {
  const mapping = await map(router, port)
  return {
    externalPort: mapping.external,
    // A permanent mapping is renewed too, because a router may lose it in a restart.
    lifetimeS: LEASE_S,
    renew: () => add(router, 'AddPortMapping', mapping),
    release: () => soap(router, 'DeletePortMapping', keyOf(mapping), UNMAP_MS)
  }
}

async function map(router: WanConnection, internal: number): Promise<Mapping> {
  let mapping = {
    host: await addressFacing(router.controlUrl),
    internal,
    external: internal,
    leaseS: LEASE_S
  }
  for (let tries = 1; ; tries++) {
    try {
      return { ...mapping, external: await requestPort(router, mapping) }
    } catch (error) {
      const { cause } = error as Error
      if (tries === TRIES_MAX) throw error
      if (cause === CONFLICT) mapping = { ...mapping, external: randomInt(...DYNAMIC_PORTS) }
      else if (cause === ONLY_PERMANENT) mapping = { ...mapping, leaseS: 0 }
      else throw error
    }
  }
}

/** Returns the external port. A router of version 2 chooses a free one itself. */
async function requestPort(router: WanConnection, mapping: Mapping): Promise<number> {
  if (!router.type.endsWith(':2')) return add(router, 'AddPortMapping', mapping).then(() => mapping.external)
  const external = numberIn(await add(router, 'AddAnyPortMapping', mapping), 'NewReservedPort')
  if (external === undefined || external === 0 || external >= DYNAMIC_PORTS[1])
    throw new Error('the router did not name the port that it mapped')
  return external
}

/** The arguments that identify a mapping. */
function keyOf({ external }: Mapping) {
  return { NewRemoteHost: '', NewExternalPort: external, NewProtocol: 'TCP' }
}

function add(router: WanConnection, action: string, mapping: Mapping): Promise<string> {
  const args = {
    ...keyOf(mapping),
    NewInternalPort: mapping.internal,
    NewInternalClient: mapping.host,
    NewEnabled: 1,
    NewPortMappingDescription: 'cairn',
    NewLeaseDuration: mapping.leaseS
  }
  return soap(router, action, args, MAP_MS)
}

/** Calls an action and returns the response body. @throws Error whose `cause` is the UPnP error code */
async function soap(
  { type, controlUrl }: WanConnection,
  action: string,
  args: Record<string, string | number>,
  timeoutMs: number
): Promise<string> {
  const fields = Object.entries(args).map(([name, value]) => `<${name}>${value}</${name}>`)
  const { ok, xml } = await fetchDocument(controlUrl, {
    method: 'POST',
    signal: AbortSignal.timeout(timeoutMs),
    headers: { 'Content-Type': 'text/xml; charset="utf-8"', SOAPAction: `"${type}#${action}"` },
    body:
      '<?xml version="1.0"?><s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/" ' +
      's:encodingStyle="http://schemas.xmlsoap.org/soap/encoding/">' +
      `<s:Body><u:${action} xmlns:u="${type}">${fields.join('')}</u:${action}></s:Body></s:Envelope>`
  })
  if (!ok) throw new Error(`the router refused ${action}`, { cause: numberIn(xml, 'errorCode') })
  return xml
}

/** The local address of the route to a host. Connecting a UDP socket sends no packet. */
async function addressFacing({ hostname, port }: URL): Promise<string> {
  const socket = createSocket('udp4')
  try {
    socket.connect(Number(port || 80), hostname)
    await once(socket, 'connect')
    return socket.address().address
  } finally {
    socket.close()
  }
}
