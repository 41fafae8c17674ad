/**
 * Asks the router at home, by UPnP, to let others in to a port. It keeps the port open for an hour, and is
 * asked again before that ends.
 */
import type { Gateway } from '@achingbrain/nat-port-mapper'

/** How long a router may take to answer, ms. Most do within one. */
const FIND_MS = 5_000
const OPEN_MS = 5_000
const CLOSE_MS = 2_000

export interface PortMappings {
  /** The ports at the router that lead here. */
  ports: readonly number[]
  close(): Promise<void>
}

/** Opens these ports at the first router that lets itself be asked. Undefined if none does. */
export async function mapPorts(ports: readonly number[]): Promise<PortMappings | undefined> {
  // Loaded when it is needed, because most nodes never ask.
  const { upnpNat } = await import('@achingbrain/nat-port-mapper')
  const found = upnpNat({ description: 'cairn' }).findGateways({ signal: AbortSignal.timeout(FIND_MS) })
  for await (const gateway of found) {
    const opened = await openAt(gateway, ports)
    if (opened.length > 0) return { ports: opened, close: () => leave(gateway) }
    await leave(gateway)
  }
  return undefined
}

/** Closes what was opened. A router that does not answer closes it after an hour. */
function leave(gateway: Gateway): Promise<void> {
  return gateway.stop({ signal: AbortSignal.timeout(CLOSE_MS) }).catch(() => undefined)
}

async function openAt(gateway: Gateway, ports: readonly number[]): Promise<number[]> {
  const opened: number[] = []
  for (const port of ports) {
    try {
      const signal = AbortSignal.timeout(OPEN_MS)
      for await (const { externalPort } of gateway.mapAll(port, { protocol: 'tcp', signal })) {
        opened.push(externalPort)
      }
    } catch {
      // it refuses, as many are told to
    }
  }
  return opened
}
