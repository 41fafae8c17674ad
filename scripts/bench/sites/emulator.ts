/**
 * Link emulator: each site is a network namespace whose only route is a TUN device of `router.ts`. The
 * kernel's own TCP therefore meets the delay, queue and loss, also where the kernel lacks netem. It needs
 * root (that of a user namespace suffices), iproute2, util-linux and Perl.
 */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync } from 'node:fs'
import type { Readable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { run } from '../daemons.ts'
import type { Host } from '../system.ts'

export interface Line {
  upMbit: number
  downMbit: number
  /** The round trip, and the share of lost packets, between two sites with this line. */
  rttMs: number
  loss: number
  /** The queue of each direction, as the time that it takes to drain. */
  queueMs: number
  /** The site's address, if it has a /24 to itself. By default, site k is 10.0.0.k+1. */
  address?: string
}

export interface Namespace extends Pick<Host, 'command'> {
  /** The process that keeps it alive. */
  pid: number
}

export interface Site extends Host, Namespace {
  /** Creates an unconnected namespace that ends with the site. */
  addNamespace(): Promise<Namespace>
  /** Bytes of all IP packets that it has sent. */
  sentBytes(): number
}

const ROUTER = fileURLToPath(new URL('router.ts', import.meta.url))
/** Node has no ioctl. This is TUNSETIFF on standard input, with IFF_TUN and IFF_NO_PI. */
const CREATE_TUN = 'ioctl(STDIN, 0x400454ca, $request = pack("Z16 s x22", shift, 0x1001)) or die "TUN: $!"'
let devices = 0

/** Creates one site for each line, for the duration of `use`. */
export async function withSites<T>(lines: readonly Line[], use: (sites: Site[]) => Promise<T>): Promise<T> {
  const descriptors: number[] = []
  const stops: (() => Promise<unknown>)[] = []
  /** Starts a process that prints once it is ready, and ends with its input. Returns its id. */
  const start = async (program: string, args: string[], inherited: number[] = []): Promise<number> => {
    const env = { ...process.env, UV_THREADPOOL_SIZE: `${lines.length + 1}` } // each device blocks a thread
    const child = spawn(program, args, { env, stdio: ['pipe', 'pipe', 'inherit', ...inherited] })
    const exited = once(child, 'exit').then(() => false)
    if (!(await Promise.race([once(child.stdout as Readable, 'data'), exited])))
      throw new Error(`${program} failed; the link emulator needs root or user namespaces`)
    stops.push(() => {
      child.stdin?.destroy()
      return exited
    })
    return child.pid as number
  }
  const addNamespace = async (): Promise<Namespace> => {
    const pid = await start('unshare', ['--net', 'sh', '-c', 'echo; exec cat'])
    return { pid, command: (program, args) => ['nsenter', [`--net=/proc/${pid}/ns/net`, program, ...args]] }
  }
  const addressed = lines.map((line, k) => ({ address: `10.0.0.${k + 1}`, ...line }))
  try {
    const sites: Site[] = []
    for (const { address } of addressed) {
      const namespace = await addNamespace()
      const tun = openSync('/dev/net/tun', 'r+')
      descriptors.push(tun)
      sites.push({ ...(await connect(namespace, tun, address)), addNamespace })
    }
    await start(process.execPath, [...process.execArgv, ROUTER, JSON.stringify(addressed)], descriptors)
    return await use(sites)
  } finally {
    for (const stop of stops.reverse()) await stop()
    for (const descriptor of descriptors) closeSync(descriptor)
  }
}

/** Gives a namespace its device and address. */
async function connect({ pid, command }: Namespace, tun: number, address: string) {
  const device = `ct${process.pid}-${devices++}`
  execFileSync('perl', ['-e', CREATE_TUN, device], { stdio: [tun, 'ignore', 'inherit'] })
  await run('ip', ['link', 'set', device, 'netns', `${pid}`, 'name', 'wan'])
  const setup = [
    'link set lo up',
    `address add ${address}/24 dev wan`,
    'link set wan txqueuelen 10000 up', // so that only the emulated queue drops packets
    'route add default dev wan',
    `route change local ${address} dev wan table local quickack 1` // see ../network.ts
  ]
  execFileSync(...command('ip', ['-batch', '-']), { input: `${setup.join('\n')}\n` })
  const sentBytes = () =>
    Number(/wan:\s*(?:\d+\s+){8}(\d+)/.exec(readFileSync(`/proc/${pid}/net/dev`, 'utf8'))?.[1])
  return { pid, address, command, sentBytes }
}
