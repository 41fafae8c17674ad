/**
 * Dials from a chosen local port, as hole punching needs. In a simultaneous open both ends dial, so one of
 * them must play the listener in the handshakes that follow.
 */
import { type Connection, setMaxListeners, type Upgrader } from '@libp2p/interface'
import { type TCPComponents, tcp } from '@libp2p/tcp'
import type { Multiaddr } from '@multiformats/multiaddr'

export interface PortDial {
  localPort: number
  /** It destroys the socket even after the dial, so it must not abort once that has succeeded. */
  signal: AbortSignal
  playsListener?: boolean
  /** TCP has connected, and the encryption begins. */
  onConnected?(): void
}

export type PortDialler = (address: Multiaddr, options: PortDial) => Promise<Connection>

export function createPortDialler(components: TCPComponents & { upgrader: Upgrader }): PortDialler {
  return (address, { localPort, signal, playsListener = false, onConnected }) => {
    const upgradeOutbound: Upgrader['upgradeOutbound'] = (socket) => {
      onConnected?.()
      // Yamux chooses its stream ids by the direction of the socket.
      if (playsListener) socket.direction = 'inbound'
      return components.upgrader.upgradeOutbound(socket, { signal, initiator: !playsListener })
    }
    const options = { localPort, signal, upgrader: { upgradeOutbound } as Upgrader }
    setMaxListeners(Number.POSITIVE_INFINITY, signal)
    return tcp()(components).dial(address, options)
  }
}
