/**
 * `node:tls` for the bulk port, whose ends share a key. The handshake compares the two keys, and nothing is
 * encrypted, because OpenSSL's randomness cannot be seeded. Certificates are not simulated.
 */
import { EventEmitter } from 'node:events'
import type { Process } from './machine.ts'
import { asServer, connect, type Endpoint } from './net.ts'
import type { Socket, SocketOptions } from './socket.ts'

interface Offer {
  identity: string
  psk: Uint8Array
}

const offers = new WeakMap<Socket, Offer>()

export function tlsOf(process: Process) {
  return {
    connect(options: Endpoint & SocketOptions & { pskCallback(): Offer }) {
      const socket = connect(process, options)
      offers.set(socket, options.pskCallback())
      socket.once('connect', () => offers.has(socket) && socket.emit('secureConnect'))
      return Object.assign(socket, {
        isSessionReused: () => true,
        getEphemeralKeyInfo: () => ({ name: 'X25519' })
      })
    },
    createServer({ pskCallback }: { pskCallback(socket: Socket, identity: string): Uint8Array | null }) {
      const server = new EventEmitter()
      const onAccept = (socket: Socket, caller: Socket): void => {
        socket.on('error', () => {}) // as a TLS socket does
        const offer = offers.get(caller)
        const key = offer && !socket.destroyed && pskCallback(socket, offer.identity)
        if (key && Buffer.compare(key, offer.psk) === 0) return void server.emit('secureConnection', socket)
        offers.delete(caller)
        socket.destroy()
      }
      return asServer(process, server, { onAccept })
    }
  }
}
