/** Listen address check: detects a node that other machines cannot reach. */

export const LISTEN_HINT = '--listen 0.0.0.0:4001'

/** True if every address is a loopback address, which is the default. */
export function isLoopbackOnly(addresses: readonly string[]): boolean {
  // Behind a router, a node of a public network advertises none.
  if (addresses.length === 0) return false
  return addresses.every((address) => /^\/(ip4\/127\.|ip6\/::1\/|dns[46]?\/localhost\/)/.test(address))
}
