/**
 * What `cairn join` is given, as invites: an invite or an address, a file of known members, the name of a
 * network that ships with Cairn, or a name in DNS. All that is found is tried, and it must be of one network.
 */
import { Resolver } from 'node:dns/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { parseJoin } from '../session/parse.ts'
import { ID, type KnownPeers, MEMBERS_MAX, parsePeers } from '../session/peers-file.ts'
import { ifThere, readText } from '../session/text-file.ts'

/** Files of known members that ship with Cairn, by the name of their network. None lasts yet. */
const SHIPPED: Readonly<Record<string, string>> = {}

/** How long the name server may take, ms. */
const DNS_MS = 3_000
/** How many addresses an invite holds. */
const ADDRESSES_MAX = 8
/** What stands before the end of an invite, and how long that is at most: of a private network. */
const END_MARK = '/cairn/'
const END_CHARS_MAX = 71
const ADDRESS = 'dnsaddr='
const NETWORK = 'cairn='

/** TXT records that tell of a network in DNS, as `askDns` reads them. */
export function dnsRecords({ network, isPublic, members }: KnownPeers): string[] {
  const named = network !== undefined && isPublic === true ? [`${NETWORK}${network}`] : []
  return [...named, ...members.map((member) => `${ADDRESS}${member}`)]
}

export interface Named {
  /** What named the network, for people. */
  by: string
  peers: KnownPeers
}

type Txt = Pick<Resolver, 'resolveTxt'>

export interface Places {
  /** Folders in which NAME.toml is looked for. */
  folders: readonly string[]
  dns?: Txt
}

/** Files of networks are found by name here, and in the home. */
export const placesOf = ({ home }: { home: string }): Places => ({ folders: ['.', home] })

/**
 * @throws CairnError BAD_INVITE for what names nothing, WRONG_NETWORK when it names two networks, BAD_CONFIG
 */
export async function findNetwork(given: string, places: Places): Promise<string | string[]> {
  if (/\/(p2p|ip4|ip6|dns[46]?)\//.test(given)) return inviteIn(given)
  const { inviteText } = await import('@cairn/node')
  const sources = await sourcesOf(given.trim(), places)
  const named = sources.filter(({ peers }) => peers.network !== undefined)
  const [first] = named
  const other = named.find(({ peers }) => peers.network !== first?.peers.network)
  if (first !== undefined && other !== undefined) {
    const each = [first, other].map(({ by, peers }) => `${by} names ${peers.network}`)
    throw new CairnError('WRONG_NETWORK', `these are different networks: ${each.join(', ')}`, {
      hint: 'ask whoever runs it which one is meant, and join by an invite'
    })
  }
  const members = [...new Set(sources.flatMap(({ peers }) => peers.members))].slice(0, MEMBERS_MAX)
  const { network, isPublic } = first?.peers ?? {}
  if (network === undefined) return members
  return chunks(members, ADDRESSES_MAX).map((addresses) =>
    inviteText({ addresses, network, ...(isPublic === true ? { isPublic } : {}) })
  )
}

/** The invite in what was copied. The line after it may have come along, which `cairn invite` prints, too. */
export async function inviteIn(text: string): Promise<string> {
  const joined = parseJoin(text)
  const end = joined.indexOf(END_MARK) + END_MARK.length
  if (end < END_MARK.length) return joined
  const { parseInvite } = await import('@cairn/node')
  for (let length = Math.min(joined.length, end + END_CHARS_MAX); length > end; length--) {
    try {
      parseInvite(joined.slice(0, length))
      return joined.slice(0, length)
    } catch {
      // its checksum tells where it ends
    }
  }
  return joined
}

async function sourcesOf(name: string, { folders, dns = resolver() }: Places): Promise<Named[]> {
  const file = await fileOf(name, folders)
  const domain = file === undefined ? (isDomain(name) ? name : undefined) : file.peers.dns
  if (file === undefined && domain === undefined) throw nowhere(name)
  if (domain === undefined) return [file as Named]
  try {
    const told = await askDns(domain, dns)
    return file === undefined ? [told] : [file, told]
  } catch (error) {
    if (file === undefined || file.peers.members.length === 0) throw error
    return [file] // one source suffices
  }
}

async function fileOf(name: string, folders: readonly string[]): Promise<Named | undefined> {
  const isPath = /[\\/]|\.toml$/.test(name)
  const paths = isPath ? [name] : folders.map((folder) => join(folder, `${name}.toml`))
  for (const path of paths) {
    const text = await ifThere(readText(path))
    if (text !== undefined) return { by: path, peers: parsePeers(text, path) }
  }
  if (isPath) throw new CairnError('BAD_INVITE', `there is no file ${name}`, { hint: 'cairn join --help' })
  const shipped = Object.hasOwn(SHIPPED, name) ? SHIPPED[name] : undefined
  return shipped === undefined
    ? undefined
    : { by: `the ${name} of this version`, peers: parsePeers(shipped, name) }
}

const isDomain = (name: string): boolean =>
  /^(?=.{1,253}$)([a-z0-9-]{1,63}\.)+[a-z][a-z0-9-]{0,62}\.?$/i.test(name)

const resolver = (): Txt => new Resolver({ timeout: DNS_MS, tries: 1 })

/**
 * TXT records at `_dnsaddr.NAME`: `dnsaddr=/ip4/…/p2p/…` for each member, and `cairn=ID` for a public
 * network.
 */
async function askDns(name: string, dns: Txt): Promise<Named> {
  const by = `DNS at _dnsaddr.${name}`
  const records = await dns.resolveTxt(`_dnsaddr.${name}`).catch((cause: NodeJS.ErrnoException) => {
    throw new CairnError('BAD_INVITE', `${by} tells of no network: ${cause.code ?? cause.message}`, {
      cause,
      hint: 'check the name; an invite or a file of members does, too'
    })
  })
  const texts = records.map((parts) => parts.join('').trim())
  const after = (mark: string) =>
    texts.flatMap((text) => (text.startsWith(mark) ? [text.slice(mark.length)] : []))
  const members = after(ADDRESS).slice(0, MEMBERS_MAX)
  const networks = new Set(after(NETWORK).filter((id) => ID.test(id)))
  if (members.length === 0) throw new CairnError('BAD_INVITE', `${by} names no members of a network`)
  if (networks.size > 1) throw new CairnError('WRONG_NETWORK', `${by} names ${networks.size} networks`)
  const [network] = networks
  return { by, peers: { members, ...(network === undefined ? {} : { network, isPublic: true }) } }
}

function nowhere(name: string): CairnError {
  if (name === 'testnet') {
    return new CairnError(
      'BAD_INVITE',
      'there is no lasting public testnet yet, so none ships with this version',
      {
        hint: 'found one: cairn start --public --testnet · or join one by its file, by DNS, or an invite'
      }
    )
  }
  return new CairnError('BAD_INVITE', `no network is known as "${name}"`, {
    hint: `an invite, the address of a member, a file of members (${name}.toml), or a name in DNS`
  })
}

function chunks<T>(all: readonly T[], most: number): T[][] {
  return Array.from({ length: Math.ceil(all.length / most) }, (_, i) => all.slice(i * most, (i + 1) * most))
}
