/** The kinds of connection to a peer, from the best: direct, punched and relayed. */
import type { Connection } from '@libp2p/interface'
import { relayIn } from './address.ts'

const punched = new WeakSet<Connection>()

export function flagPunched(connection: Connection): Connection {
  punched.add(connection)
  return connection
}

export const isPunched = (connection: Connection) => punched.has(connection)

export const isRelayed = ({ remoteAddr }: Connection) => relayIn(remoteAddr) !== undefined

/** Whether nobody has accepted the connection on a port, so that no second one can be dialled beside it. */
export const isIndirect = (connection: Connection) => isRelayed(connection) || isPunched(connection)

/** Higher is better. A direct connection beats a punched one, because blocks then get TLS channels. */
export function rankOf(connection: Connection | undefined): number {
  if (connection === undefined) return 0
  if (isRelayed(connection)) return 1
  return isPunched(connection) ? 2 : 3
}
