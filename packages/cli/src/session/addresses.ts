/** Where a node listens: whether another machine can reach it there, and how it could. */

export const LISTEN_HINT = '--listen 0.0.0.0:4001'

/** Whether no other machine reaches any of these: they are loopback's, as a node's are unless told. */
export function isLoopbackOnly(addresses: readonly string[]): boolean {
  return addresses.every((address) => /^\/(ip4\/127\.|ip6\/::1\/|dns[46]?\/localhost\/)/.test(address))
}
