/** A home network behind a NAT router, built from network namespaces that no packet leaves. */
import { execFileSync } from 'node:child_process'
import { run, sweepSpaces } from './netns.ts'

export interface SearchLocations {
  /** The isolated outside network, in which nodes can dial each other. */
  outside: string
  router: string
  home: string
}

/**
 * Creates two namespaces joined by a NAT router. `net` is the /24 prefix of the outside network, where .1 is
 * a node and .2 the router. At home they are 192.168.77.2 and .1.
 */
export async function withRouter(
  use: (positions: SearchLocations) => Promise<void>,
  net = '198.18.0'
): Promise<void> {
  const name = (what: string) => `cairn-${process.pid}-${what}`
  const [outside, router, home] = [name('outside'), name('router'), name('home')]
  const all = [outside, router, home]
  const ip = (...args: string[]) => run('ip', ...args)
  sweepSpaces()
  try {
    for (const one of all) ip('netns', 'add', one)
    ip('-n', outside, 'link', 'add', 'eth0', 'type', 'veth', 'peer', 'name', 'wan', 'netns', router)
    ip('-n', home, 'link', 'add', 'eth0', 'type', 'veth', 'peer', 'name', 'lan', 'netns', router)
    ip('-n', outside, 'address', 'add', `${net}.1/24`, 'dev', 'eth0')
    ip('-n', router, 'address', 'add', `${net}.2/24`, 'dev', 'wan')
    ip('-n', router, 'address', 'add', '192.168.77.1/24', 'dev', 'lan')
    ip('-n', home, 'address', 'add', '192.168.77.2/24', 'dev', 'eth0')
    const devices = [
      ...all.map((one) => [one, 'lo']),
      [outside, 'eth0'],
      [home, 'eth0'],
      [router, 'wan'],
      [router, 'lan']
    ]
    for (const [one = '', device = ''] of devices) ip('-n', one, 'link', 'set', device, 'up')
    ip('-n', home, 'route', 'add', 'default', 'via', '192.168.77.1')
    ip('netns', 'exec', router, 'sh', '-c', 'echo 1 > /proc/sys/net/ipv4/ip_forward')
    const masquerade =
      'table ip nat { chain out { type nat hook postrouting priority 100; oifname "wan" masquerade; }; }'
    ip('netns', 'exec', router, 'nft', masquerade)
    await use({ outside, router, home })
  } finally {
    for (const one of all) {
      try {
        execFileSync('ip', ['netns', 'del', one], { stdio: 'ignore' })
      } catch {
        // It was never created.
      }
    }
  }
}
