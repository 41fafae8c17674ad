/** Port mapping on a home router: by UPnP, or else by NAT-PMP. */
import { readFile } from 'node:fs/promises'
import ipaddr from 'ipaddr.js'
import { interfaceAddresses } from '../base/interfaces.ts'
import { mapPortsByNatPmp, NAT_PMP_PORT } from './nat-pmp.ts'
import type { PortMappings } from './port-leases.ts'
import { mapPortsByUpnp } from './upnp.ts'

/** A machine seldom has more default routes than a cable and Wi-Fi. */
const GATEWAYS_MAX = 4

/** Maps these TCP ports on the first router that allows it. Returns undefined if none does. */
export async function mapPorts(ports: readonly number[]): Promise<PortMappings | undefined> {
  let mappings = await mapPortsByUpnp(ports)
  for (const host of await gateways())
    mappings ??= await mapPortsByNatPmp({ host, port: NAT_PMP_PORT }, ports)
  return mappings
}

/** Only Linux shows its routes in a file. Elsewhere the first host of each subnet is tried. */
async function gateways(): Promise<string[]> {
  const hosts = await readFile('/proc/net/route', 'utf8').then(defaultGatewaysIn, firstHostsOfSubnets)
  return [...new Set(hosts)].filter((host) => ipaddr.parse(host).range() === 'private').slice(0, GATEWAYS_MAX)
}

/** The columns are interface, destination and gateway, with addresses in little-endian hexadecimal. */
export function defaultGatewaysIn(routes: string): string[] {
  const gateways = routes.matchAll(/^\S+\s+0{8}\s+([\dA-F]{8})\s/gm)
  return Array.from(gateways, ([, hex = '']) => Buffer.from(hex, 'hex').reverse().join('.'))
}

function firstHostsOfSubnets(): string[] {
  return interfaceAddresses().flatMap(({ family, cidr }) => {
    if (family !== 'IPv4' || cidr === null) return []
    const [a, b, c, d = 0] = ipaddr.IPv4.networkAddressFromCIDR(cidr).octets
    return `${a}.${b}.${c}.${d | 1}`
  })
}
