/**
 * Host and origin parsing, for protection against DNS rebinding. To a browser, a site whose name was rebound
 * to this machine has the server's origin; only the Host header reveals it (CVE-2018-5702).
 */
import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import { networkInterfaces } from 'node:os'

/** Host names that always mean this machine. Any other name could have been rebound to it. */
export const LOOPBACK = ['localhost', '127.0.0.1', '[::1]']

/** The name in a Host header, without the port and a domain's final dot. Undefined if it is malformed. */
export function hostName(host: string | undefined): string | undefined {
  const name = /^(\[[0-9a-f:.]+\]|[a-z0-9._-]+)(:\d{1,5})?$/.exec(host?.toLowerCase() ?? '')?.[1]
  // `localhost.` is not `localhost`: a resolver may ask the DNS for it.
  return name?.endsWith('.') && name.indexOf('.') < name.length - 1 ? name.slice(0, -1) : name
}

/** Whether the host is an IP address, which cannot be rebound. */
export function isAddress(name: string): boolean {
  return isIP(name.replace(/^\[(.*)\]$/, '$1')) !== 0
}

export const isWildcard = (host: string): boolean => host === '0.0.0.0' || host === '::'

/** The address itself. For a wildcard, one at which other machines may reach this one. */
export function reachableAddress(host: string): string {
  if (!isWildcard(host)) return host
  const own = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses)
  const external = own.filter(({ internal, scopeid }) => !internal && !scopeid)
  const found = external.find(({ family }) => family === 'IPv4') ?? (host === '::' ? external[0] : undefined)
  return found?.address ?? '127.0.0.1'
}

export function schemeOf({ socket }: IncomingMessage): 'http' | 'https' {
  return 'encrypted' in socket ? 'https' : 'http'
}
