/** The choice of the node that a share link names, and the advice when none is reachable. */
import { REACHES, reachOf } from './reach.ts'

/** Undefined if anyone can open the link. */
export function reachText(url: string): string | undefined {
  const where = {
    internet: undefined,
    lan: "in the node's local network",
    machine: "on the node's own machine"
  }
  const limit = where[reachOf(url)]
  return limit && `The link opens only ${limit}.`
}

export interface LinkServer {
  name: string
  /** The origin of its links. */
  url: string
  /** Whether the user can trust the page that it serves: it is theirs, or in their private network. */
  isTrusted: boolean
  /** The asking node could not connect to it, or it listens only on another machine's loopback. */
  isBlocked: boolean
}

export interface LinkServers {
  /** Among equals, the first is chosen. */
  servers: LinkServer[]
  /** The name of an online node with a public address, which could serve links. */
  candidate?: string | undefined
}

export interface LinkServerChoice {
  url: string
  /** What the maker of the link must know. */
  warning: string | undefined
}

/**
 * Prefers the widest reach, then a trusted node, then TLS.
 * @param fallback the URL of the HTTP API that the maker uses, which serves links too
 * @param hasKey whether the link carries a key, which the script of its page could read
 */
export function chooseLinkServer(
  found: LinkServers,
  { fallback, hasKey }: { fallback: string | undefined; hasKey: boolean }
): LinkServerChoice | undefined {
  const own = fallback === undefined ? [] : [{ name: '', url: fallback, isTrusted: true, isBlocked: false }]
  const reach = ({ url }: LinkServer): number => REACHES.indexOf(reachOf(url))
  const isFallback = (server: LinkServer): number => Number(server === own[0])
  const [best] = [...found.servers.filter(({ isBlocked }) => !isBlocked), ...own].sort(
    (a, b) =>
      reach(a) - reach(b) ||
      isFallback(a) - isFallback(b) ||
      Number(b.isTrusted) - Number(a.isTrusted) ||
      Number(b.url.startsWith('https:')) - Number(a.url.startsWith('https:'))
  )
  if (best === undefined) return undefined
  const warnings = [
    reachOf(best.url) === 'internet' ? [] : linkServerAdvice(found),
    hasKey && !best.isTrusted
      ? `The link's page comes from ${best.name}, whose operator could change it to read what you share.`
      : []
  ].flat()
  return { url: best.url, warning: warnings.join(' ') || undefined }
}

/** What to do when no node serves links to the internet. */
export function linkServerAdvice({ servers, candidate }: LinkServers): string {
  const isLoopback = ({ url }: LinkServer): boolean => reachOf(url) === 'machine'
  const blocked = servers.find((server) => server.isBlocked && !isLoopback(server))
  if (blocked !== undefined)
    return `${blocked.name} serves links at ${blocked.url}, but cannot be reached. Check its firewall.`
  const machine = candidate ?? 'a node that the internet can reach, such as a rented server'
  const remedy = `On ${machine}, stop the node and start it again there with: cairn start -d --links`
  const local = servers.find((server) => server.name === candidate && isLoopback(server))
  return local === undefined
    ? `No online node serves links to the internet. ${remedy}`
    : `${local.name} serves links only to its own machine, at ${local.url}. ${remedy}`
}
