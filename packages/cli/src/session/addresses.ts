/** The addresses at which other machines reach a node, and the check for one that they cannot reach. */
import { createServer } from 'node:net'
import { networkInterfaces } from 'node:os'
import { multiaddrOf, parseAdvertise } from './parse.ts'

/** The option with which other machines can reach a node on this one. */
export function listenHint(): string {
  const own = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses)
  const external = own.filter(({ internal, scopeid }) => !internal && !scopeid)
  const isIpv6Only = external.length > 0 && external.every(({ family }) => family === 'IPv6')
  return isIpv6Only ? '--listen "[::]:4001"' : '--listen 0.0.0.0:4001'
}

/** True if every address is a loopback address, which is the default. */
export function isLoopbackOnly(addresses: readonly string[]): boolean {
  // Behind a router, a node of a public network advertises none.
  if (addresses.length === 0) return false
  return addresses.every((address) => /^\/(ip4\/127\.|ip6\/::1\/|dns[46]?\/localhost\/)/.test(address))
}

/** Undefined unless the first address has a port of its own. */
export function portIn([address = '']: readonly string[] = []): number | undefined {
  return Number(/\/tcp\/(\d+)/.exec(address)?.[1]) || undefined
}

/**
 * The address that a person has typed for others to dial. A router forwards its port to the same one here.
 * @throws CairnError BAD_REQUEST
 */
export function publicAddress(text: string, defaultPort: number): { advertise: string; port: number } {
  const advertise = multiaddrOf(text, `${defaultPort}`) ?? parseAdvertise(text)
  return { advertise, port: portIn([advertise]) ?? defaultPort }
}

/** Without `host`, on all interfaces. */
export function isPortFree(port: number, host?: string): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = createServer()
    probe.once('error', () => resolve(false))
    probe.listen(port, host, () => probe.close(() => resolve(true)))
  })
}
