/**
 * Star network of namespaces around one router, which can drop packets between any two machines or limit a
 * link's bandwidth. The test process has its own link to the router, which faults do not affect. Needs root,
 * iproute2 and nftables.
 */
import { removeStaleSpaces, run } from './netns.ts'

export interface Hub {
  /** The namespace of each machine, for `ip netns exec`, and its address. */
  readonly machines: readonly { name: string; address: string }[]
  /** Replaces the drop rules: the given percentage of packets from `from` to `to` is lost. */
  drop(rules: readonly { from: number; to: number; percent?: number }[]): void
  /** Limits a machine's link to this many kbit/s in each direction. Undefined removes the limit. */
  slow(machine: number, kbit: number | undefined): void
}

/** Queue length of a limited link, in ms. Packets beyond it are dropped. */
const QUEUE_MS = 400
/**
 * Token bucket burst, in ms. The kernel services the link late when the CPUs are busy, and a smaller burst
 * would keep the link below its nominal rate.
 */
const BURST_MS = 10
const BURST_BYTES_MIN = 16 * 1024

let made = 0

/** Each machine and the router use four of the process's 256 addresses. */
const MACHINES_MAX = 63

/** Creates `count` machines for the duration of `use`. */
export async function hub(count: number, use: (hub: Hub) => Promise<void>): Promise<void> {
  if (count > MACHINES_MAX) throw new RangeError(`${count} machines: ${MACHINES_MAX} at most`)
  const tag = `cairn-${process.pid}-h${++made}`
  const router = `${tag}r`
  // 198.18.0.0/15 is reserved for network tests (RFC 2544). Each process uses its own subnet.
  const net = `198.19.${process.pid % 256}`
  const [here, there] = [`${net}.253`, `${net}.254`]
  const machines = Array.from({ length: count }, (_, i) => {
    const [gateway, address] = [`${net}.${4 * i + 1}`, `${net}.${4 * i + 2}`]
    return { name: `${tag}-${i}`, address, gateway, device: `to${i}` }
  })
  const outside = `ch${process.pid}-${made}`
  const inside = (name: string, ...command: string[]): void => run('ip', 'netns', 'exec', name, ...command)
  removeStaleSpaces()
  try {
    run('ip', 'netns', 'add', router)
    inside(router, 'sysctl', '-qw', 'net.ipv4.ip_forward=1')
    run('ip', 'link', 'add', outside, 'type', 'veth', 'peer', 'name', 'out', 'netns', router)
    run('ip', 'addr', 'add', `${here}/30`, 'dev', outside)
    run('ip', 'link', 'set', outside, 'up')
    inside(router, 'ip', 'addr', 'add', `${there}/30`, 'dev', 'out')
    inside(router, 'ip', 'link', 'set', 'out', 'up')
    run('ip', 'route', 'add', `${net}.0/24`, 'via', there)
    for (const { name, address, gateway, device } of machines) {
      run('ip', 'netns', 'add', name)
      run('ip', '-n', router, 'link', 'add', device, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', name)
      run('ip', '-n', router, 'addr', 'add', `${gateway}/30`, 'dev', device)
      run('ip', '-n', router, 'link', 'set', device, 'up')
      run('ip', '-n', name, 'addr', 'add', `${address}/30`, 'dev', 'eth0')
      for (const link of ['lo', 'eth0']) run('ip', '-n', name, 'link', 'set', link, 'up')
      run('ip', '-n', name, 'route', 'add', 'default', 'via', gateway)
    }
    const at = (i: number) => machines[i] as (typeof machines)[0]
    await use({
      machines,
      drop(rules) {
        const lines = rules.map(({ from, to, percent = 100 }) => {
          const by = percent === 100 ? '' : `numgen random mod 100 < ${percent} `
          return `ip saddr ${at(from).address} ip daddr ${at(to).address} ${by}drop`
        })
        const chain = ['chain forward {', 'type filter hook forward priority 0', ...lines, '}']
        inside(
          router,
          'nft',
          ['table ip cut', 'delete table ip cut', 'table ip cut {', ...chain, '}'].join('\n')
        )
      },
      slow(machine, kbit) {
        for (const [name, device] of [
          [at(machine).name, 'eth0'] as const,
          [router, at(machine).device] as const
        ]) {
          const burst = Math.max(BURST_BYTES_MIN, ((kbit ?? 0) / 8) * BURST_MS)
          const shape = [`rate`, `${kbit}kbit`, 'burst', `${burst}`, 'latency', `${QUEUE_MS}ms`]
          if (kbit === undefined) inside(name, 'tc', 'qdisc', 'del', 'dev', device, 'root')
          else inside(name, 'tc', 'qdisc', 'replace', 'dev', device, 'root', 'tbf', ...shape)
        }
      }
    })
  } finally {
    // Namespace deletion is slow, and the next hub needs this route at once, so delete the link first.
    const commands = [['link', 'del', outside]]
    for (const { name } of [...machines, { name: router }]) commands.push(['netns', 'del', name])
    for (const command of commands) {
      try {
        run('ip', ...command)
      } catch {
        // It was never created.
      }
    }
  }
}
