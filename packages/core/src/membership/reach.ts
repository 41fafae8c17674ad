/** The reach of a URL: the internet, a local network, or one machine. */

/** From where a URL can be opened, widest first. */
export const REACHES = ['internet', 'lan', 'machine'] as const
export type Reach = (typeof REACHES)[number]

const MACHINE = /^(127\.[\d.]+|0\.0\.0\.0|\[::1?\]|(.+\.)?localhost)$/
/** RFC 1918, RFC 6598 (carrier-grade NAT and VPNs), and link-local addresses. */
const LAN_IPV4 =
  /^(10|192\.168|172\.(1[6-9]|2\d|3[01])|100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7])|169\.254)\.[\d.]+$/
const LAN_IPV6 = /^\[f([cd]..|e[89ab].):/
/** A single label, or a domain that is reserved for local use. */
const LAN_NAME = /^[^.[]+$|\.(local|lan|internal|home\.arpa)$/

/** Judges by the host alone. @param url normalised, as by `URL.origin` */
export function reachOf(url: string): Reach {
  const [, host = ''] = /^https?:\/\/(\[[^\]]*\]|[^/:]*)/.exec(url) ?? []
  if (MACHINE.test(host)) return 'machine'
  return [LAN_IPV4, LAN_IPV6, LAN_NAME].some((pattern) => pattern.test(host)) ? 'lan' : 'internet'
}
