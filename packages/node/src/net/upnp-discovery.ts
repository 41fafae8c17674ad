/** SSDP discovery of UPnP Internet Gateway Devices (IGD versions 1 and 2) on the local IPv4 networks. */
import { networkInterfaces } from 'node:os'

/** The service of a router that accepts port mappings. */
export interface WanConnection {
  /** Such as `urn:schemas-upnp-org:service:WANIPConnection:2`. */
  readonly type: string
  readonly controlUrl: URL
}

/** The parts of a device description that are read. A list with one element is parsed as that element. */
interface Device {
  serviceList?: { service?: Service | Service[] }
  deviceList?: { device?: Device | Device[] }
}

interface Service {
  serviceType?: unknown
  controlURL?: unknown
}

const SSDP_PORT = 1900
/** A device must also answer searches for lower versions than its own (UPnP Device Architecture 1.3.2). */
const IGD = 'urn:schemas-upnp-org:device:InternetGatewayDevice:1'
const WAN_CONNECTION = /^urn:schemas-upnp-org:service:WAN(?:IP|PPP)Connection:[12]$/

/** Yields each router's services once, until the signal aborts. */
export async function* discoverRouters(signal: AbortSignal): AsyncGenerator<WanConnection> {
  const sockets = Object.values(networkInterfaces())
    .flatMap((addresses) => addresses ?? [])
    .filter(({ family, internal }) => family === 'IPv4' && !internal)
    .map(({ address }) => ({ type: 'udp4' as const, bind: { address, port: SSDP_PORT } }))
  if (sockets.length === 0) return
  // Loaded on demand, because most nodes never map a port.
  const { default: ssdp } = await import('@achingbrain/ssdp')
  const search = await ssdp({ cache: false, sockets })
  // An unrelated device that answers badly must not end the search, which an 'error' event would do.
  const emit = search.emit.bind(search) as (event: string, ...args: unknown[]) => boolean
  Object.assign(search, {
    emit: (event: string, ...args: unknown[]) => event !== 'error' && emit(event, ...args)
  })
  const seen = new Set<string>()
  try {
    for await (const { location, details } of search.discover<{ device?: Device }>({
      serviceType: IGD,
      signal
    })) {
      if (seen.has(location.href)) continue
      seen.add(location.href)
      yield* wanConnections(details.device, location)
    }
  } catch (error) {
    if (!signal.aborted) throw error
  } finally {
    await search.stop()
  }
}

/** The port-mapping services in a device description. Control URLs on other hosts are ignored. */
export function wanConnections(device: Device | undefined, location: URL): WanConnection[] {
  const own = [device?.serviceList?.service ?? []].flat().flatMap(({ serviceType: type, controlURL }) => {
    if (typeof type !== 'string' || !WAN_CONNECTION.test(type) || typeof controlURL !== 'string') return []
    const controlUrl = URL.parse(controlURL, location.href)
    return controlUrl?.hostname === location.hostname ? [{ type, controlUrl }] : []
  })
  const embedded = [device?.deviceList?.device ?? []].flat()
  return [...own, ...embedded.flatMap((child) => wanConnections(child, location))]
}
