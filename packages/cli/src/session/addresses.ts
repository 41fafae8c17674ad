/** Listen address check: detects a node that other machines cannot reach. */
import { networkInterfaces } from 'node:os'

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
