/** Homes behind NAT routers on emulated lines, built from network namespaces that no packet leaves. */
import { type Line, type Namespace, withSites } from '../../scripts/bench/sites/emulator.ts'
import { removeStaleSpaces, run } from './netns.ts'

/**
 * `resetting` refuses connections as OpenWrt does. `random` gives each connection an unpredictable port.
 * `double` has a carrier's NAT in front, which drops them.
 */
export type NatKind = 'ordinary' | 'resetting' | 'random' | 'double'

/** The address of the outside namespace, and that of the machine in every home. */
export const OUTSIDE_IP = '11.0.0.1'
export const HOME_IP = '192.168.77.2'

/** What the routers do with a new connection from outside. The others leave it to their kernel. */
const INPUT_RULES: Partial<Record<NatKind, string>> = {
  resetting: 'meta l4proto tcp reject with tcp reset',
  double: 'drop'
}

export interface Site {
  kind: NatKind
  router: string
  home: string
  /** The address that the outside sees. It looks public. */
  externalIp: string
  /** Gives the site a new address. Its connections break without notice. */
  renumber(): void
}

const shell = (netns: string, script: string) => run('ip', 'netns', 'exec', netns, 'sh', '-ec', script)

/** Joins two namespaces. `upper` gets .1 of the /24 `net`, and is the gateway of `lower`, which gets .2. */
function link(upper: string, lower: string, net: string): void {
  const up = (name: string, host: number) =>
    `ip address add ${net}.${host}/24 dev ${name}; ip link set ${name} up`
  shell(upper, `ip link add lan type veth peer name wan netns ${lower}; ${up('lan', 1)}`)
  shell(lower, `${up('wan', 2)}; ip route add default via ${net}.1`)
}

function masquerade(router: string, flags = ''): void {
  const rule = `type nat hook postrouting priority 100; oifname "wan" masquerade ${flags};`
  run('ip', 'netns', 'exec', router, 'nft', `table ip nat { chain out { ${rule} }; }`)
}

/** Each line is longer than the one before. */
function lineOf(address: string, i: number): Line {
  return { address, upMbit: 40, downMbit: 100, rttMs: 30 + 25 * i, queueMs: 100, loss: 0 }
}

/** Creates an outside namespace, and one site for each kind. */
export async function withRouters(
  kinds: readonly NatKind[],
  use: (outside: string, sites: Site[]) => Promise<void>
): Promise<void> {
  const created: string[] = []
  const create = (what: string, existing?: Namespace): string => {
    const name = `cairn-${process.pid}-${what}`
    run('ip', 'netns', ...(existing ? ['attach', name, `${existing.pid}`] : ['add', name]))
    created.push(name)
    shell(name, 'ip link set lo up; echo 1 > /proc/sys/net/ipv4/ip_forward')
    return name
  }
  const createSite = (kind: NatKind, i: number, onLine: Namespace | undefined): Site => {
    const [edge, home, net] = [create(`edge${i}`, onLine), create(`home${i}`), `11.${i}.0`]
    const router = kind === 'double' ? create(`router${i}`) : edge
    if (edge !== router) link(edge, router, '100.64.0')
    link(router, home, '192.168.77')
    for (const one of new Set([edge, router])) masquerade(one, kind === 'random' ? 'fully-random' : '')
    const input = `type filter hook input priority 0; iifname "wan" ${INPUT_RULES[kind] ?? 'accept'};`
    run('ip', 'netns', 'exec', edge, 'nft', `table ip wall { chain in { ${input} }; }`)
    const renumber = (): void => {
      site.externalIp = `${net}.3`
      shell(
        edge,
        `ip address flush dev wan; ip address add ${net}.3/24 dev wan; ip route replace default dev wan`
      )
    }
    const site = { kind, router, home, externalIp: `${net}.2`, renumber }
    return site
  }
  removeStaleSpaces()
  const lines = [...kinds.map((_, i) => lineOf(`11.${i}.0.2`, i)), lineOf(OUTSIDE_IP, 0)]
  await withSites(lines, async (onLines) => {
    try {
      await use(
        create('outside', onLines.at(-1)),
        kinds.map((kind, i) => createSite(kind, i, onLines[i]))
      )
    } finally {
      for (const name of created) run('ip', 'netns', 'del', name)
    }
  })
}
