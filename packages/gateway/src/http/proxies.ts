/**
 * The client of a request that may have passed reverse proxies. Anyone can send X-Forwarded headers, so they
 * count only if they come from a proxy that the operator has declared.
 */
import type { IncomingMessage } from 'node:http'
import { BlockList, isIP } from 'node:net'
import { CairnError } from '@cairn/core'

export interface TrustedProxies {
  has(address: string): boolean
}

export interface RequestClient {
  /** Undefined behind a proxy that is not declared, or that names no valid address. */
  address: string | undefined
  /** Whether the client used TLS. */
  isSecure: boolean
}

type Request = Pick<IncomingMessage, 'headers'> & { socket: { remoteAddress?: string | undefined } }

/** @param ranges addresses, or ranges in CIDR notation @throws CairnError BAD_CONFIG */
export function trustedProxiesOf(ranges: readonly string[]): TrustedProxies {
  const list = new BlockList()
  for (const range of ranges) {
    const [, address = '', bits] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(range) ?? []
    const bitsMax = isIP(address) === 4 ? 32 : 128
    if (isIP(address) === 0 || Number(bits ?? 0) > bitsMax) {
      throw new CairnError('BAD_CONFIG', `${JSON.stringify(range)} is not an IP address or a range of them`, {
        hint: 'write it like this: --trusted-proxy 10.0.0.0/24'
      })
    }
    list.addSubnet(address, Number(bits ?? bitsMax), familyOf(address))
  }
  return {
    has: (address) => ranges.length > 0 && isIP(address) !== 0 && list.check(address, familyOf(address))
  }
}

const familyOf = (address: string) => (isIP(address) === 4 ? 'ipv4' : 'ipv6')
const unmapped = (address: string): string => address.trim().replace(/^::ffff:(?=\d+\.)/i, '')
const peerOf = ({ socket }: Request): string => unmapped(socket.remoteAddress ?? '')

/** Whether every hop before the last used HTTPS. Undefined if the request does not say. */
function isForwardedHttps({ headers }: Request): boolean | undefined {
  const schemes = headers['x-forwarded-proto']?.toString().split(',')
  return schemes?.every((scheme) => scheme.trim().toLowerCase() === 'https')
}

export function clientOf(req: Request, proxies: TrustedProxies): RequestClient {
  const peer = peerOf(req)
  const hops = req.headers['x-forwarded-for']?.toString().split(',').map(unmapped)
  const isTls = 'encrypted' in req.socket
  if (!proxies.has(peer)) {
    const isDirect = peer !== '' && hops === undefined && req.headers.forwarded === undefined
    return { address: isDirect ? peer : undefined, isSecure: isTls }
  }
  // Each proxy appends its own client, so everything left of the first stranger is that stranger's claim.
  const address = hops?.findLast((hop) => !proxies.has(hop)) ?? hops?.[0] ?? ''
  return { address: isIP(address) === 0 ? undefined : address, isSecure: isForwardedHttps(req) ?? isTls }
}

/** Whether the request may carry a secret: it used TLS, or it comes from this machine. */
export function isConfidential(req: Request, proxies: TrustedProxies): boolean {
  const isLoopback = /^(127\.|::1$)/.test(peerOf(req))
  return isLoopback ? isForwardedHttps(req) !== false : clientOf(req, proxies).isSecure
}
