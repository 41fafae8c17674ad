/**
 * Hands a secret link to the user's browser on Linux, where every user can read a process's arguments. The
 * browser gets a loopback URL without a secret, which redirects once, and only a connection of the same user.
 * A file with the link would not do: the browsers of Snap and Flatpak cannot read the data directory.
 */
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { endianness } from 'node:os'

const LOOPBACK = '127.0.0.1'
/** That address, and the state of an open connection, as `/proc/net/tcp` writes them. */
const LOOPBACK_HEX = endianness() === 'LE' ? '0100007F' : '7F000001'
const ESTABLISHED = '01'
/** Root can read the link anyway, and owns the connections that WSL relays from Windows. */
const ROOT = 0
const REFUSAL = 'This address is only for the user who ran cairn open. Use the link that it has printed.\n'

export interface PrivateRedirect {
  url: string
  /** Resolves once the user's browser has the link. Rejects if the kernel's connections cannot be read. */
  followed: Promise<void>
  close(): void
}

export async function servePrivateRedirect(link: string): Promise<PrivateRedirect> {
  const { promise: followed, resolve, reject } = Promise.withResolvers<void>()
  const respond = async ({ socket }: IncomingMessage, res: ServerResponse): Promise<void> => {
    const user = await userOf(socket)
    if (user !== ROOT && user !== process.getuid?.()) return void res.writeHead(403).end(REFUSAL)
    res.writeHead(302, { location: link, 'cache-control': 'no-store' }).end(resolve)
  }
  const server = createServer((req, res) => void respond(req, res).catch(reject))
  await once(server.listen(0, LOOPBACK), 'listening')
  return {
    url: `http://${LOOPBACK}:${(server.address() as AddressInfo).port}/`,
    followed,
    close: () => server.close().closeAllConnections()
  }
}

/** The id of the user who owns the other end of a loopback connection. */
async function userOf({ remoteAddress, remotePort = 0, localPort = 0 }: Socket): Promise<number | undefined> {
  if (remoteAddress !== LOOPBACK) return undefined
  const endpoint = (port: number) => `${LOOPBACK_HEX}:${port.toString(16).toUpperCase().padStart(4, '0')}`
  for (const line of (await readFile('/proc/net/tcp', 'utf8')).split('\n')) {
    const [, from, to, state, , , , user] = line.trim().split(/\s+/)
    if (from === endpoint(remotePort) && to === endpoint(localPort) && state === ESTABLISHED)
      return Number(user)
  }
  return undefined
}
