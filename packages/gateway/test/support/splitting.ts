/**
 * The node's servers behind a TCP proxy that splits requests and responses at seeded positions. On loopback a
 * small message would arrive in one piece. Handlers also start late, as they do after a quorum read, so that
 * pieces arrive before, while and after they begin to read. `CAIRN_SEEDS=17-17` plays another seed.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import type { IncomingMessage, Server } from 'node:http'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { Writable } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import * as gateway from '../../src/index.ts'
import { type Draw, seededDraw, splitAtRandom } from './pieces.ts'

const SEED = Number.parseInt(process.env.CAIRN_SEEDS ?? '1', 10)
const LOOPBACK = '127.0.0.1'
const REQUEST_START = 'http.server.request.start'
/** Turns of the event loop before a piece, so that the receiver has read the previous one. */
const PAUSE_TURNS_MAX = 3
/** Turns for which a handler waits for the end of its request. The last is enough for any small body. */
const HANDLER_TURNS = [0, 3, 50]
/** Turns for the last responses of a server that has closed. */
const CLOSE_TURNS_MAX = 200
/** A read of this size is a part of a large transfer, which the kernel splits anyway. */
const BULK_BYTES = 64 * 1024

export const serveNode: typeof gateway.serveNode = async (...args) =>
  withSplitting(await gateway.serveNode(...args))
export const serveS3: typeof gateway.serveS3 = async (...args) =>
  withSplitting(await gateway.serveS3(...args))
export const serveFiles: typeof gateway.serveFiles = async (...args) =>
  withSplitting(await gateway.serveFiles(...args))

/** Replaces the server's `url` by that of a proxy. Its `localUrl` stays direct. */
export async function withSplitting<T extends gateway.Listening>(serving: T, seed = SEED): Promise<T> {
  const url = new URL(serving.url)
  if (url.hostname !== LOOPBACK) return serving // such a test is about addresses
  const port = Number(url.port)
  const seeds = seededDraw(seed)
  const newDraw = (): Draw => seededDraw(seeds(2 ** 31))
  const sockets = new Set<Socket>()
  const options = { allowHalfOpen: true, noDelay: true }
  const proxy = createServer(options, (client) => {
    const server = connect({ ...options, host: LOOPBACK, port })
    for (const socket of [client, server]) sockets.add(socket.once('close', () => sockets.delete(socket)))
    forward(client, server, newDraw())
    const responses = forward(server, client, newDraw())
    client.on('error', () => server.destroy())
    server.on('error', () => responses.end()) // the client still gets what the server sent before
  })
  await once(proxy.listen(0, LOOPBACK), 'listening')
  url.port = `${(proxy.address() as AddressInfo).port}`
  const stopDelaying = delayRequests(port, newDraw())
  const close = async (): Promise<void> => {
    proxy.close()
    await serving.close()
    stopDelaying()
    for (let turns = 0; turns < CLOSE_TURNS_MAX && sockets.size > 0; turns++) await nextTurn()
    for (const socket of sockets) socket.destroy()
  }
  return { ...serving, url: url.origin, close }
}

function forward(from: Socket, to: Socket, below: Draw): Writable {
  const splitter = new Writable({
    async write(bytes: Buffer, _, done) {
      for (const piece of bytes.length < BULK_BYTES ? splitAtRandom(bytes, below) : [bytes]) {
        for (let turns = 1 + below(PAUSE_TURNS_MAX); turns > 0; turns--) await nextTurn()
        if (to.writable) await new Promise((resolve) => to.write(piece, resolve))
      }
      done()
    },
    final: (done) => void to.end(() => done())
  })
  return from.pipe(splitter)
}

/** Delays the `request` events of the server on this port. Returns the function that stops looking for it. */
function delayRequests(port: number, below: Draw): () => void {
  let isFound = false
  const onStart = (message: unknown): void => {
    const { server, socket } = message as { server: Server; socket: Socket }
    if (isFound || socket.localPort !== port) return
    isFound = true
    const emit = server.emit.bind(server) as (event: string, ...args: unknown[]) => boolean
    const emitLater = async (req: IncomingMessage, res: unknown): Promise<void> => {
      const turnsMax = HANDLER_TURNS[below(HANDLER_TURNS.length)] as number
      for (let turns = 0; turns < turnsMax && !req.complete; turns++) await nextTurn()
      if (!req.destroyed) emit('request', req, res)
    }
    server.emit = (event: string, ...args: unknown[]) => {
      if (event !== 'request') return emit(event, ...args)
      void emitLater(args[0] as IncomingMessage, args[1])
      return true
    }
  }
  subscribe(REQUEST_START, onStart)
  return () => void unsubscribe(REQUEST_START, onStart)
}
