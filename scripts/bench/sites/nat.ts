/** Home routers for an emulated site: each masquerades, has no UPnP and lets no new connection in. */
import { execFileSync } from 'node:child_process'
import { setTimeout as wait } from 'node:timers/promises'
import type { Namespace, Site } from './emulator.ts'

/** The address of the machine in every home. */
export const HOME_ADDRESS = '192.168.1.2'

export type Nat = 'ordinary' | 'random' | 'double'

export interface Home extends Namespace {
  /** Takes the outer router offline. It returns without its connections, and every other time renumbered. */
  restartRouter(downMs: number): Promise<void>
}

function feed({ command }: Namespace, program: string, args: string[], lines: string[]): void {
  execFileSync(...command(program, args), { input: `${lines.join('\n')}\n` })
}

const ip = (at: Namespace, ...lines: string[]) => feed(at, 'ip', ['-batch', '-'], lines)

/** Makes the site a router. Returns the machine behind it. */
export async function behindNat(site: Site, nat: Nat): Promise<Home> {
  const router = nat === 'double' ? attach(site, await site.addNamespace(), '100.64.0', '') : site
  const machine = attach(
    router,
    await site.addNamespace(),
    '192.168.1',
    nat === 'random' ? 'fully-random' : ''
  )
  let restarts = 0
  return {
    ...machine,
    async restartRouter(downMs) {
      ip(site, 'address flush dev wan') // the kernel then forgets what it masqueraded
      await wait(downMs)
      const address = site.address.replace(/\d+$/, `${1 + (Math.ceil(++restarts / 2) % 200)}`)
      ip(site, `address add ${address}/24 dev wan`, 'route replace default dev wan')
    }
  }
}

function attach(router: Namespace, inner: Namespace, prefix: string, flags: string): Namespace {
  ip(
    router,
    `link add lan type veth peer name wan netns ${inner.pid}`,
    `address add ${prefix}.1/24 dev lan`,
    'link set lan up'
  )
  ip(
    inner,
    'link set lo up',
    `address add ${prefix}.2/24 dev wan`,
    'link set wan up',
    `route add default via ${prefix}.1`
  )
  feed(router, 'tee', ['/proc/sys/net/ipv4/ip_forward'], ['1'])
  const closed = (hook: string) =>
    `chain ${hook} { type filter hook ${hook} priority 0; iifname "wan" ct state new drop; }`
  const nat = `chain out { type nat hook postrouting priority 100; oifname "wan" masquerade ${flags}; }`
  feed(router, 'nft', ['-f', '-'], ['table ip home {', nat, closed('input'), closed('forward'), '}'])
  return inner
}
