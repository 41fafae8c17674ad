/**
 * The `require` of a simulated process. A module is pure, and then Node's own, or it is simulated. Calling
 * anything else fails the run, so that no real clock, file or socket is used unnoticed.
 */
import { EventEmitter } from 'node:events'
import { childProcessOf, type StartCommand } from './child-process.ts'
import { fsOf } from './fs.ts'
import { httpOf } from './http.ts'
import { levelOf } from './level.ts'
import { errnoError, type Process } from './machine.ts'
import { netOf } from './net.ts'
import { LOOPBACK } from './routes.ts'
import { workerThreadsOf, zlibOf } from './threads.ts'
import { timerPromisesOf, timersOf } from './timers.ts'
import { tlsOf } from './tls.ts'

export const PURE_MODULES =
  `assert buffer events path querystring readline readline/promises stream stream/consumers
  stream/promises string_decoder url util`.split(/\s+/)

export const USER_DIRECTORY = '/user'

/** Packages that the bundle leaves to the simulation. */
export const SIMULATED_PACKAGES = ['classic-level', 'multicast-dns', 'supports-color']

const nothing = (): void => {}

function osOf({ machine }: Process) {
  const interfaceOf = (address: string, netmask: string, bits: number) => [
    { address, netmask, family: 'IPv4', internal: address === LOOPBACK, cidr: `${address}/${bits}` }
  ]
  return {
    availableParallelism: () => 2,
    totalmem: () => 2 ** 33,
    getPriority: () => 0,
    setPriority: nothing,
    hostname: () => machine.name,
    homedir: () => USER_DIRECTORY,
    userInfo: () => ({ username: 'user', uid: 0, gid: 0, homedir: USER_DIRECTORY }),
    tmpdir: () => '/tmp',
    networkInterfaces: () => ({
      lo: interfaceOf(LOOPBACK, '255.0.0.0', 8),
      eth0: interfaceOf(machine.address, '255.255.255.0', 24)
    })
  }
}

const builtInExports = new Map<string, [key: string, value: unknown][]>()

/** Without those behind getters, some of which warn. */
function exportsOf(name: string): [key: string, value: unknown][] {
  const real = globalThis.process.getBuiltinModule(`node:${name}`)
  if (real === undefined) throw errnoError('MODULE_NOT_FOUND', name)
  return Object.entries(Object.getOwnPropertyDescriptors(real)).map(([key, { value }]) => [key, value])
}

/** Replaces each function of a built-in module that is not simulated by one that fails the run. */
function guarded({ machine }: Process, name: string, simulated: object = {}): object {
  const module: Record<string, unknown> = Object.create(null)
  for (const [key, value] of builtInExports.getOrInsertComputed(name, exportsOf)) {
    function refuse(): never {
      const error = new Error(`${key} of node:${name} is not simulated: add it to test/simulation/machine`)
      machine.world.scheduler.fail(error)
      throw error
    }
    module[key] = typeof value === 'function' ? refuse : value
  }
  return Object.assign(module, simulated)
}

/** @param shared the modules that are also globals */
export function requireOf(
  process: Process,
  shared: Record<'process' | 'crypto' | 'performance', object>,
  startCommand: StartCommand
): (id: string) => unknown {
  const { fs, promises } = fsOf(process)
  const builtIn: Record<string, () => object> = {
    child_process: () => childProcessOf(process, startCommand),
    cluster: () => ({ isPrimary: true, on: nothing }),
    crypto: () => shared.crypto,
    dgram: () => ({
      createSocket() {
        throw errnoError('ENODEV', 'multicast') // so there is no port mapping
      }
    }),
    'dns/promises': () => ({ lookup: (name: string) => Promise.reject(errnoError('ENOTFOUND', name)) }),
    fs: () => ({ ...fs, promises: require('node:fs/promises') }),
    'fs/promises': () => promises,
    http: () => httpOf(process),
    module: () => ({ createRequire: () => require }),
    net: () => netOf(process),
    os: () => osOf(process),
    perf_hooks: () => ({
      performance: shared.performance,
      // Computation takes no virtual time.
      monitorEventLoopDelay: () => ({
        enable: nothing,
        disable: nothing,
        reset: nothing,
        percentile: () => 0
      })
    }),
    sea: () => ({ isSea: () => false }),
    timers: () => timersOf(process),
    'timers/promises': () => timerPromisesOf(process),
    tls: () => tlsOf(process),
    tty: () => ({ isatty: () => false }),
    worker_threads: () => workerThreadsOf(process, require),
    zlib: () => zlibOf(process)
  }
  const loaded = new Map<string, unknown>([
    ['process', shared.process],
    ['classic-level', levelOf(process)],
    ['supports-color', {}],
    // Nothing answers mDNS.
    [
      'multicast-dns',
      () => Object.assign(new EventEmitter(), { query: nothing, respond: nothing, destroy: nothing })
    ]
  ])
  function require(id: string): unknown {
    const name = id.replace(/^node:/, '')
    if (PURE_MODULES.includes(name)) return globalThis.process.getBuiltinModule(name)
    if (!loaded.has(name)) loaded.set(name, guarded(process, name, builtIn[name]?.()))
    return loaded.get(name)
  }
  return require
}
