/**
 * Discovery of the nodes that serve share links. A node announces its URL by answering an RPC. The asker
 * connects only to the host at which it already sees the peer, so an answer cannot make it probe other hosts.
 */
import { connect } from 'node:net'
import { bool, type LinkServer, optional, type PeerId, reachOf, struct, text } from '@cairn/core'
import type { LinkAnnouncement, NodeLinkServers } from '../api/access.ts'
import { isPublicAddress } from '../channels/public-addresses.ts'
import { peersOf } from '../health/peer-list.ts'
import { NO_CONTENT, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'

type LinkServersDeps = QueryDeps & Parameters<typeof peersOf>[0]

/** Limit on the nodes that are asked. Those with a public address come first. */
const QUERIED_MAX = 64
/** A host name has up to 253 characters. */
const URL_BYTES_MAX = 300
/** Timeout of a TCP handshake, ms. It allows for three lost packets on a full line. */
const CONNECT_MS = 10_000

const LINK_SERVER = {
  subject: 'link-server/1',
  request: NO_CONTENT,
  response: optional(struct({ url: text(URL_BYTES_MAX), isWildcard: bool }))
}

/** @param isSibling whether a node has this node's encryption key */
export function createLinkServers(
  shell: LinkServersDeps,
  isSibling: (id: PeerId) => boolean
): NodeLinkServers {
  let announced: readonly LinkAnnouncement[] = []
  const own = () => announced.find(({ url }) => reachOf(url) !== 'machine') ?? announced[0]
  serveQuery(shell, LINK_SERVER, own)
  return {
    announce(server) {
      announced = [server, ...announced]
      return () => {
        announced = announced.filter((one) => one !== server)
      }
    },
    async find() {
      const online = peersOf(shell).filter(({ state }) => state === 'alive')
      const isPublic = ({ addresses }: (typeof online)[number]) => addresses.some(isPublicAddress)
      const rank = (peer: (typeof online)[number]): number =>
        isSibling(peer.id) ? 0 : isPublic(peer) ? (peer.seat?.isElder ? 1 : 2) : 3
      const ranked = online.toSorted((a, b) => rank(a) - rank(b) || (a.id < b.id ? -1 : 1))
      const others = ranked.flatMap(({ id, self }) => (self ? [] : [id])).slice(0, QUERIED_MAX)
      const url = own()?.url
      const isEnough = url !== undefined && reachOf(url) === 'internet'
      const { answers } = await queryNodes(shell, LINK_SERVER, {}, isEnough ? [] : others)
      const found = await Promise.all(
        [...answers].map(async ([peer, answer]): Promise<LinkServer[]> => {
          const server = answer && (await checkServer(answer, shell.transport.hostOf(peer)))
          const isTrusted = shell.claimer.shared || isSibling(peer)
          return server === undefined ? [] : [{ ...server, name: shell.nameOf(peer), isTrusted }]
        })
      )
      const self =
        url === undefined ? [] : [{ name: shell.nameOf(shell.id), url, isTrusted: true, isBlocked: false }]
      const candidate = ranked.find(isPublic)
      return { servers: [...self, ...found.flat()], candidate: candidate && shell.nameOf(candidate.id) }
    }
  }
}

/**
 * Undefined for a malformed URL.
 * @param observed the peer's host as a multiaddr, if it is connected directly
 */
async function checkServer(
  { url: announced, isWildcard }: LinkAnnouncement,
  observed: string | undefined
): Promise<Pick<LinkServer, 'url' | 'isBlocked'> | undefined> {
  const url = URL.parse(announced)
  if (url === null || !/^https?:$/.test(url.protocol)) return undefined
  const [, family, address] = observed?.split('/') ?? []
  const host = family === 'ip6' ? `[${address}]` : address
  // Behind the NAT of a cloud, a server does not know its own public address.
  const isHidden = isWildcard && reachOf(url.origin) !== 'internet'
  if (isHidden && host !== undefined && reachOf(`http://${host}`) === 'internet') url.hostname = host
  if (reachOf(url.origin) === 'machine') return { url: url.origin, isBlocked: true }
  const port = Number(url.port || (url.protocol === 'https:' ? 443 : 80))
  const isBlocked = address !== undefined && url.hostname === host && !(await accepts(address, port))
  return { url: url.origin, isBlocked }
}

function accepts(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: CONNECT_MS })
    const end = (isOpen: boolean) => (): void => {
      socket.destroy()
      resolve(isOpen)
    }
    socket.once('connect', end(true)).once('timeout', end(false)).once('error', end(false))
  })
}
