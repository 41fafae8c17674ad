/** Homes behind NAT routers, built from network namespaces that no packet leaves. */
import { run, sweepSpaces } from './netns.ts'

/** `random` gives each connection an unpredictable port. `double` has a carrier's NAT in front. */
export type NatKind = 'ordinary' | 'random' | 'double'

/** The address of the outside namespace, and that of the machine in every home. */
export const OUTSIDE_IP = '11.0.0.1'
export const HOME_IP = '192.168.77.2'

export interface Site {
  router: string
  home: string
  /** The address that the outside sees. It looks public. */
  externalIp: string
  /** Gives the site a new address. Its connections break without notice. */
  renumber(): void
}

const shell = (netns: string, script: string) => run('ip', 'netns', 'exec', netns, 'sh', '-ec', script)

/** Joins two namespaces. `upper` gets .1 of the /24 `net`, and is the gateway of `lower`, which gets .2. */
function link(upper: string, device: string, lower: string, net: string): void {
  const up = (name: string, host: number) =>
    `ip address add ${net}.${host}/24 dev ${name}; ip link set ${name} up`
  shell(upper, `ip link add ${device} type veth peer name wan netns ${lower}; ${up(device, 1)}`)
  shell(lower, `${up('wan', 2)}; ip route add default via ${net}.1`)
}

function masquerade(router: string, flags = ''): void {
  const rule = `type nat hook postrouting priority 100; oifname "wan" masquerade ${flags};`
  run('ip', 'netns', 'exec', router, 'nft', `table ip nat { chain out { ${rule} }; }`)
}

/** Creates an outside namespace, and one site for each kind. */
export async function withRouters(
  kinds: readonly NatKind[],
  use: (outside: string, sites: Site[]) => Promise<void>
): Promise<void> {
  const created: string[] = []
  const create = (what: string): string => {
    const name = `cairn-${process.pid}-${what}`
    run('ip', 'netns', 'add', name)
    created.push(name)
    shell(name, 'ip link set lo up; echo 1 > /proc/sys/net/ipv4/ip_forward')
    return name
  }
  const createSite = (outside: string, kind: NatKind, i: number): Site => {
    const [router, home, net] = [create(`router${i}`), create(`home${i}`), `11.${i}.0`]
    const edge = kind === 'double' ? create(`carrier${i}`) : router
    link(outside, `to${i}`, edge, net)
    if (edge !== router) link(edge, 'lan', router, '100.64.0')
    link(router, 'lan', home, '192.168.77')
    for (const one of new Set([edge, router])) masquerade(one, kind === 'random' ? 'fully-random' : '')
    const renumber = (): void => {
      site.externalIp = `${net}.3`
      shell(
        edge,
        `ip address flush dev wan; ip address add ${net}.3/24 dev wan; ip route add default via ${net}.1`
      )
    }
    const site = { router, home, externalIp: `${net}.2`, renumber }
    return site
  }
  sweepSpaces()
  try {
    const outside = create('outside')
    await use(
      outside,
      kinds.map((kind, i) => createSite(outside, kind, i))
    )
  } finally {
    for (const name of created) run('ip', 'netns', 'del', name)
  }
}
