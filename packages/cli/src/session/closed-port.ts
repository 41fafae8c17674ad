/** A probe that proves that no server listens at an address. */
import { connect } from 'node:net'

/** Above the two seconds that Windows can take to refuse a connection, ms. */
const CONNECT_MS = 5_000

/** True only if the connection is refused. The system accepts one even for a busy or paused server. */
export function isPortClosed(url: string): Promise<boolean> {
  const { hostname, port, protocol } = new URL(url)
  const host = hostname.replace(/^\[|\]$/g, '')
  const socket = connect({ host, port: Number(port || (protocol === 'https:' ? 443 : 80)) })
  return new Promise<boolean>((resolve) => {
    socket.setTimeout(CONNECT_MS, () => resolve(false))
    socket.once('connect', () => resolve(false))
    socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'ECONNREFUSED'))
  }).finally(() => socket.destroy())
}
