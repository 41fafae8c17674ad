/**
 * A second machine for tests: a network namespace behind a veth pair whose traffic can be blocked. Needs
 * root, iproute2 and nftables.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import type { Node, World } from './nodes.ts'

export interface Space {
  /** The namespace, for `ip netns exec`. */
  name: string
  /** The addresses outside and inside the namespace. */
  outer: string
  inner: string
  /** The interface in the namespace. */
  device: string
  /** The other end of its link. */
  outerDevice: string
}

/** The directory in which `ip netns` keeps named namespaces. */
const NAMED = '/run/netns'

export function run(program: string, ...args: string[]): void {
  execFileSync(program, args, { stdio: ['ignore', 'ignore', 'pipe'] })
}

/** The reason why namespaces are unavailable, or undefined if they are available. */
export const WHY_NO_SPACES: string | undefined = whyNot()

function whyNot(): string | undefined {
  if (process.platform !== 'linux') return 'network namespaces need Linux'
  if (process.getuid?.() !== 0) return 'network namespaces need root'
  for (const [program, flag] of [['ip', '-V'] as const, ['nft', '--version'] as const]) {
    try {
      run(program, flag)
    } catch {
      return `${program} is not installed`
    }
  }
  const name = nameOf(0)
  try {
    run('ip', 'netns', 'add', name)
    run('ip', 'netns', 'del', name)
    return undefined
  } catch (error) {
    return `no network namespace can be made here: ${(error as Error).message.split('\n').at(-1)}`
  }
}

function nameOf(k: number): string {
  return `cairn-${process.pid}-${k}`
}

/** Deletes namespaces left by killed tests, and with them their links and routes. */
export function removeStaleSpaces(): void {
  for (const name of existsSync(NAMED) ? readdirSync(NAMED) : []) {
    const [, pid] = /^cairn-(\d+)-/.exec(name) ?? []
    if (pid === undefined || existsSync(`/proc/${pid}`)) continue
    try {
      run('ip', 'netns', 'del', name)
    } catch {
      // Another test deleted it first.
    }
  }
}

let made = 0

/** Creates a namespace for the duration of `use`. */
export async function spaces(use: (space: Space) => Promise<void>): Promise<void> {
  const k = ++made
  const name = nameOf(k)
  // 198.18.0.0/15 is reserved for network tests (RFC 2544), so it conflicts with no real network.
  const prefix = `198.18.${process.pid % 256}`
  const space = {
    name,
    outer: `${prefix}.${4 * k + 1}`,
    inner: `${prefix}.${4 * k + 2}`,
    device: 'eth0',
    outerDevice: `cv${process.pid}-${k}`
  }
  removeStaleSpaces()
  try {
    run('ip', 'netns', 'add', name)
    run('ip', 'link', 'add', space.outerDevice, 'type', 'veth', 'peer', 'name', space.device, 'netns', name)
    run('ip', 'addr', 'add', `${space.outer}/30`, 'dev', space.outerDevice)
    run('ip', 'link', 'set', space.outerDevice, 'up')
    inside(space, 'ip', 'addr', 'add', `${space.inner}/30`, 'dev', space.device)
    inside(space, 'ip', 'link', 'set', space.device, 'up')
    inside(space, 'ip', 'link', 'set', 'lo', 'up')
    await use(space)
  } finally {
    run('ip', 'netns', 'del', name) // also deletes the veth pair
  }
}

export function inside(space: Space, ...command: string[]): void {
  run('ip', 'netns', 'exec', space.name, ...command)
}

/** Limits both directions. The burst of two packets makes even a small message arrive in several reads. */
export function limitRate(space: Space, rate: string): void {
  const filter = ['root', 'tbf', 'rate', rate, 'burst', '3kb', 'latency', '200ms']
  run('tc', 'qdisc', 'add', 'dev', space.outerDevice, ...filter)
  inside(space, 'tc', 'qdisc', 'add', 'dev', space.device, ...filter)
}

/** Drops incoming packets, or both directions, while sockets stay open. Returns a function that undoes it. */
export function cutOff(space: Space, way: 'in' | 'both'): () => void {
  const rule = (hook: string, match: string): string[] => [
    `chain ${hook} {`,
    `type filter hook ${hook} priority 0`,
    `meta ${match} "${space.device}" drop`,
    '}'
  ]
  const rules = [...rule('input', 'iifname'), ...(way === 'both' ? rule('output', 'oifname') : [])]
  inside(space, 'nft', ['table inet cut {', ...rules, '}'].join('\n'))
  return () => inside(space, 'nft', 'delete', 'table', 'inet', 'cut')
}

/** Starts a node in the namespace that is reachable from outside. */
export function joined(world: World, space: Space, invite: string, name = 'far'): Promise<Node> {
  return world.start(name, { join: invite, netns: space.name, flags: ['--listen', `${space.inner}:0`] })
}
