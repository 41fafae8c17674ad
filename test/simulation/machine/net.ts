/** `node:net` on simulated sockets: dialling and listening, for IPv4. */
import { EventEmitter } from 'node:events'
import { BlockList, isIP, isIPv4, isIPv6 } from 'node:net'
import { runAs } from './context.ts'
import { errnoError, later, type Process } from './machine.ts'
import {
  areApart,
  isLoopback,
  LOOPBACK,
  latencyMs,
  publicAddressOf,
  publicPortOf,
  routeTo
} from './routes.ts'
import { Socket, type SocketOptions } from './socket.ts'

const ANY = '0.0.0.0'
/** Linux repeats a SYN after 1, 2, 4 … seconds, and gives up after two minutes. */
const SYN_RETRY_MS_MIN = 1_000
const SYN_RETRY_MS_MAX = 64_000

export interface Endpoint {
  host?: string
  port?: number | string
}

export function connect(
  process: Process,
  options: Endpoint & SocketOptions & { localPort?: number }
): Socket {
  const { machine } = process
  const { host = LOOPBACK } = options
  const socket = new Socket(process, options)
  socket.remoteAddress = host
  socket.remotePort = Number(options.port)
  socket.localAddress = isLoopback(host) ? LOOPBACK : machine.address
  socket.localPort = options.localPort ?? ++machine.lastPort
  if (options.localPort !== undefined) {
    machine.punching.add(socket)
    socket.once('close', () => machine.punching.delete(socket))
  }
  const sendSyn = (retryMs: number): void => {
    const other = counterpartOf(socket)
    if (other !== undefined) openSimultaneously(socket, other)
    const to = routeTo(machine, host)?.to
    later(process, to === undefined ? retryMs : latencyMs(machine, to), () => {
      if (socket.readyState !== 'opening') return
      if (to !== undefined && routeTo(machine, host) !== undefined) answerSyn(socket)
      else if (retryMs < SYN_RETRY_MS_MAX) sendSyn(2 * retryMs)
      else socket.destroy(errnoError('ETIMEDOUT', host))
    })
  }
  sendSyn(SYN_RETRY_MS_MIN)
  return socket
}

/** The address and port under which a socket's destination sees it. */
function sourceOf({ process: { machine }, localPort, remoteAddress, remotePort }: Socket): string {
  return `${publicAddressOf(machine)}:${publicPortOf(machine, localPort, `${remoteAddress}:${remotePort}`)}`
}

const isDialling = ({ readyState, process }: Socket) =>
  readyState === 'opening' && !process.isDead && !process.machine.line.isCut

/** The socket that is dialling this one. Its SYN has opened its router. Routers loop no address back. */
function counterpartOf(socket: Socket): Socket | undefined {
  const { machine } = socket.process
  if (!machine.punching.has(socket) || !isDialling(socket)) return undefined
  const dials = (from: Socket, to: Socket) => `${from.remoteAddress}:${from.remotePort}` === sourceOf(to)
  return machine.world.machines
    .filter((one) => publicAddressOf(one) !== publicAddressOf(machine) && !areApart(one, machine))
    .flatMap(({ punching }) => [...punching])
    .find((other) => isDialling(other) && dials(socket, other) && dials(other, socket))
}

function openSimultaneously(a: Socket, b: Socket): void {
  later(a.process, latencyMs(a.process.machine, b.process.machine), () => {
    if (!isDialling(a) || !isDialling(b)) return
    a.attach(b)
    b.attach(a)
    for (const end of [a, b]) later(end.process, 0, () => end.destroyed || end.emit('connect'))
  })
}

function answerSyn(caller: Socket): void {
  const { process, remoteAddress, remotePort } = caller
  const { to } = routeTo(process.machine, remoteAddress)!
  const listener = to.listeners.get(remotePort)
  const dialled = isLoopback(remoteAddress) ? LOOPBACK : remoteAddress
  if (listener?.address === ANY || listener?.address === dialled) listener.accept(caller)
  else caller.destroy(errnoError('ECONNREFUSED', `${remoteAddress}:${remotePort}`))
}

/** Gives an emitter the methods of a `net.Server`. `onAccept` also gets the caller's end. */
export function asServer<T extends EventEmitter>(
  process: Process,
  emitter: T,
  options: SocketOptions & { onAccept?: (socket: Socket, caller: Socket) => void }
) {
  const { machine } = process
  const sockets = new Set<Socket>()
  let bound: { address: string; port: number; family: string } | null = null
  const unbind = (): void => {
    if (bound !== null) machine.listeners.delete(bound.port)
    bound = null
  }
  const closeIfIdle = (): void => {
    if (bound === null && sockets.size === 0) later(process, 0, () => emitter.emit('close'))
  }
  const accept = (caller: Socket): void => {
    const socket = new Socket(process, options)
    socket.remoteAddress = routeTo(caller.process.machine, caller.remoteAddress)!.source
    const isTranslated = socket.remoteAddress === caller.process.machine.router?.address
    socket.remotePort = isTranslated ? Number(sourceOf(caller).split(':')[1]) : caller.localPort
    socket.localAddress = caller.remoteAddress
    socket.localPort = caller.remotePort
    socket.attach(caller)
    caller.attach(socket)
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket) && closeIfIdle())
    // No later than the first segment from this end.
    later(caller.process, 0, () => caller.destroyed || caller.emit('connect'))
    emitter.emit('connection', socket)
    options.onAccept?.(socket, caller)
  }
  const listen = ({ host = ANY, port: wanted }: Endpoint, onListening?: () => void): T => {
    const port = Number(wanted) || ++machine.lastPort
    const isOwn = [ANY, LOOPBACK, machine.address].includes(host)
    if (onListening) emitter.once('listening', onListening)
    if (!isOwn || machine.listeners.has(port)) {
      const error = errnoError(isOwn ? 'EADDRINUSE' : 'EADDRNOTAVAIL', `${host}:${port}`)
      later(process, 0, () => emitter.emit('error', error))
      return emitter
    }
    bound = { address: host, port, family: 'IPv4' }
    machine.listeners.set(port, { address: host, accept: (caller) => runAs(process, () => accept(caller)) })
    process.cleanups.add(unbind)
    later(process, 0, () => emitter.emit('listening'))
    return emitter
  }
  const close = (onClose?: () => void): T => {
    if (onClose) emitter.once('close', onClose)
    unbind()
    closeIfIdle()
    return emitter
  }
  Object.defineProperty(emitter, 'listening', { get: () => bound !== null })
  return Object.assign(emitter, { listen, close, address: () => bound, unref: () => emitter })
}

export function netOf(process: Process) {
  type OnConnection = (socket: Socket) => void
  return {
    BlockList,
    isIP,
    isIPv4,
    isIPv6,
    connect: (options: Endpoint & SocketOptions) => connect(process, options),
    createServer(options: SocketOptions = {}, onConnection?: OnConnection) {
      const server = asServer(process, new EventEmitter(), options)
      return onConnection ? server.on('connection', onConnection) : server
    }
  }
}
