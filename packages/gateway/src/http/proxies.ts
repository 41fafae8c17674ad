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
  /** Undefined behind a proxy that is not declared, or that does not name one valid address. */
  address: string | undefined
  /** Whether the client used TLS. */
  isSecure: boolean
}

type Request = Pick<IncomingMessage, 'headers'> & { socket: { remoteAddress?: string | undefined } }

/** Any of these shows that the peer is a proxy, whose address says nothing about the client's. */
const PROXY_HEADER = /^((x-)?forwarded(-.*)?|via|(x-real|x-client|true-client|cf-connecting)-ip)$/

export const isProxied = ({ headers }: Pick<Request, 'headers'>): boolean =>
  Object.keys(headers).some((name) => PROXY_HEADER.test(name))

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

const NO_PROXIES = trustedProxiesOf([])

const familyOf = (address: string) => (isIP(address) === 4 ? 'ipv4' : 'ipv6')
const unmapped = (address: string): string => address.trim().replace(/^::ffff:(?=\d+\.)/i, '')
export const peerOf = ({ socket }: Request): string => unmapped(socket.remoteAddress ?? '')

/** Whether every hop before the last used HTTPS. Undefined if the request does not say. */
function isForwardedHttps({ headers }: Request): boolean | undefined {
  const schemes = headers['x-forwarded-proto']?.toString().split(',')
  return schemes?.every((scheme) => scheme.trim().toLowerCase() === 'https')
}

/** Every decision by a client's address takes it from here. */
export function clientOf(req: Request, proxies = NO_PROXIES): RequestClient {
  const peer = peerOf(req)
  const isTls = 'encrypted' in req.socket
  if (proxies.has(peer))
    return { address: forwardedAddress(req, proxies), isSecure: isForwardedHttps(req) ?? isTls }
  const isDirect = peer !== '' && !isProxied(req)
  return { address: isDirect ? peer : undefined, isSecure: isTls && isForwardedHttps(req) !== false }
}

function forwardedAddress({ headers }: Request, proxies: TrustedProxies): string | undefined {
  const hops = headers['x-forwarded-for']?.toString().split(',').map(unmapped)
  // Each proxy appends its own client, so everything left of the first stranger is that stranger's claim.
  const address = hops?.findLast((hop) => !proxies.has(hop)) ?? hops?.[0] ?? ''
  // A proxy that sets only X-Real-IP passes on the X-Forwarded-For that its client has chosen.
  const real = unmapped(headers['x-real-ip']?.toString() ?? address)
  return isIP(address) !== 0 && (real === address || proxies.has(real)) ? address : undefined
}

const isLoopback = (address: string | undefined): boolean => /^(127\.|::1$)/.test(address ?? '')

/** Whether the request may carry a secret: its client used TLS, or is on this machine. */
export function isConfidential(req: Request, proxies = NO_PROXIES): boolean {
  // A proxy on this machine is believed without a declaration, because a liar exposes only their own secret.
  if (isLoopback(peerOf(req))) return isForwardedHttps(req) ?? (!isProxied(req) || 'encrypted' in req.socket)
  return clientOf(req, proxies).isSecure
}
