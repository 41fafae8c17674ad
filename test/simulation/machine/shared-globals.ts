/** The globals of the shared modules. Each call goes to the globals of the process that is running. */
import { runningProcess } from './context.ts'
import { cryptoOf } from './crypto.ts'
import { type Process, wallClockMs } from './machine.ts'
import { PURE_MODULES } from './modules.ts'
import { abortSignalWith, dateWith } from './timers.ts'

type Functions = Record<string, unknown>

/** The functions that are forwarded, besides those of Node's modules. */
const FORWARDED = 'clearImmediate clearInterval clearTimeout fetch setImmediate setInterval setTimeout'.split(
  ' '
)

/** A weak reference that is never cleared, because garbage collection is not deterministic. */
export class StrongRef<T> {
  readonly deref: () => T

  constructor(target: T) {
    this.deref = () => target
  }
}

const NOISE_UNDERFLOW = new RangeError('Could not decode int16BE')

/** Noise throws and catches this error after every packet. Its stack trace would cost 2 % of a run. */
const RangeErrorOfLibraries = new Proxy(RangeError, {
  apply: (real, _this, [message]) => (message === NOISE_UNDERFLOW.message ? NOISE_UNDERFLOW : real(message))
})

function forwarding(names: readonly string[], targetOf: (process: Process) => unknown): Functions {
  const forward =
    (name: string) =>
    (...args: unknown[]) => {
      const target = targetOf(runningProcess()) as Functions
      return Reflect.apply(target[name] as () => unknown, target, args)
    }
  return Object.fromEntries(names.map((name) => [name, forward(name)]))
}

/** `globalThis`, with these globals in the place of Node's. */
export function withGlobalThis(globals: Record<string | symbol, unknown>): Record<string, unknown> {
  globals.globalThis = globals.global = new Proxy(globals, {
    get: (own, key) => (key in own ? own[key] : Reflect.get(globalThis, key))
  })
  return globals
}

export function sharedGlobals(): Record<string, unknown> {
  const crypto = cryptoOf({
    bytes: (length) => runningProcess().random.bytes(length),
    below: (limit) => runningProcess().random.below(limit)
  })
  const { version, versions, nextTick } = globalThis.process
  const process = { version, versions, nextTick, env: {}, platform: 'linux', stderr: { fd: 2 } }
  const require = (id: string): unknown => {
    const name = id.replace(/^node:/, '')
    if (name === 'process') return process
    const real = globalThis.process.getBuiltinModule(name) as Functions | undefined
    if (PURE_MODULES.includes(name)) return real
    const moduleOf = ({ globals }: Process) => (globals.require as typeof require)(id)
    return { ...forwarding(Object.keys(real ?? {}), moduleOf), ...(name === 'crypto' && crypto) }
  }
  return withGlobalThis({
    ...forwarding(FORWARDED, ({ globals }) => globals),
    AbortSignal: abortSignalWith(forwarding(['any', 'timeout'], ({ globals }) => globals.AbortSignal)),
    console: forwarding(Object.keys(console), ({ globals }) => globals.console),
    crypto: crypto.webcrypto,
    Date: dateWith(() => wallClockMs(runningProcess().machine)),
    performance: forwarding(['now'], ({ globals }) => globals.performance),
    process,
    RangeError: RangeErrorOfLibraries,
    require,
    simulatedRandom: () => runningProcess().random.fraction(),
    WeakRef: StrongRef
  })
}
