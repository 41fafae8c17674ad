/**
 * Resolves the argument of `cairn join` to invites: an invite or a file with one, an address, a peers file,
 * a DNS name or the testnet on this machine. All sources are used, and they must agree on the network.
 */
import systemDns from 'node:dns'
import { Resolver } from 'node:dns/promises'
import { stat } from 'node:fs/promises'
import { isIP } from 'node:net'
import { join } from 'node:path'
import { ifExists, readText } from '@cairn/blocks/node'
import { CairnError } from '@cairn/core'
import type { NodeOptions } from '@cairn/node/api'
import { multiaddrOf, parseJoin } from '../session/parse.ts'
import { ID, type KnownPeers, MEMBERS_MAX, parsePeers } from '../session/peers-file.ts'
import { findTestnet, testnetName } from './testnet-beacon.ts'

/** Stands for the network of `cairn testnet`, unless there is a peers file of that name. */
const TESTNET = 'testnet'

/** DNS timeout, ms. */
const DNS_MS = 3_000
/** The most addresses in one invite. */
const ADDRESSES_MAX = 8
/** The marker before an invite's last component, and that component's maximum length (private networks). */
const INVITE_SEPARATOR = '/cairn/'
const END_CHARS_MAX = 94
/** A part of every invite and multiaddr. */
const MULTIADDR = /\/(p2p|ip4|ip6|dns[46]?)\//
/** A line of a peers file, which has multiaddrs too. */
const TOML_KEY = /^\s*\w+\s*=/m
const ADDRESS = 'dnsaddr='
const NETWORK = 'cairn='

/** The TXT records that publish a network, in the format that `askDns` reads. */
export function dnsRecords({ network, isPublic, members }: KnownPeers): string[] {
  const named = network !== undefined && isPublic === true ? [`${NETWORK}${network}`] : []
  return [...named, ...members.map((member) => `${ADDRESS}${member}`)]
}

export interface Named {
  /** The source, for messages. */
  by: string
  peers: KnownPeers
}

type Txt = Pick<Resolver, 'resolveTxt'>

export interface SearchLocations {
  /** Folders searched for a file NAME with an invite, and for NAME.toml. */
  folders: readonly string[]
  dns?: Txt
}

/** Files are searched in the current directory and the data directory. */
export const searchLocationsOf = ({ home }: { home: string }): SearchLocations => ({ folders: ['.', home] })

export interface Joining {
  join: string | string[]
  /** The network is on loopback addresses. */
  local?: true
}

/** Like `findNetwork`, but also finds the testnet on this machine. */
export async function findJoining(input: string, locations: SearchLocations): Promise<Joining> {
  const isTestnet = input.trim() === TESTNET && (await fileOf(TESTNET, locations.folders)) === undefined
  const invite = isTestnet ? await findTestnet(testnetName()) : undefined
  return invite === undefined ? { join: await findNetwork(input, locations) } : { join: invite, local: true }
}

/**
 * For `start --join`, which services repeat at every start. A node that has joined before knows its peers, so
 * a DNS outage or a stopped testnet must not keep it from starting.
 */
export async function findRejoining(
  input: string,
  { home }: { home: string },
  warn: (text: string) => void
): Promise<Partial<Joining>> {
  try {
    return await findJoining(input, searchLocationsOf({ home }))
  } catch (error) {
    const name = input.trim()
    const isLookup =
      CairnError.is(error, 'BAD_INVITE') && (name === TESTNET || (isDomain(name) && !isPath(name)))
    if (!isLookup || (await ifExists(readText(join(home, 'network.json')))) === undefined) throw error
    warn(`${error.message}; starting with the nodes that this one remembers`)
    return {}
  }
}

/** Resolves the `join` of an embedded node. Malformed options are left to the node, which reports them. */
export async function withNetworkFound(
  options: NodeOptions,
  warn: (text: string) => void
): Promise<NodeOptions> {
  const inputs = [options?.join ?? []].flat()
  const isText = (value: unknown) => typeof value === 'string' && value !== ''
  if (inputs.length === 0 || ![options.home, ...inputs].every(isText) || options.create) return options
  const found = await Promise.all(inputs.map((input) => findRejoining(input, options, warn)))
  const invites = found.flatMap((one) => one.join ?? [])
  const local = options.local ?? found.find((one) => one.local)?.local
  return { ...options, join: invites.length > 0 ? invites : undefined, local }
}

/** @throws CairnError BAD_INVITE if nothing matches, WRONG_NETWORK if sources disagree, BAD_CONFIG */
export async function findNetwork(input: string, locations: SearchLocations): Promise<string | string[]> {
  if (MULTIADDR.test(input)) return inviteIn(input)
  const name = input.trim()
  const contact =
    (await savedInvite(name, locations.folders)) ?? (isPath(name) ? undefined : multiaddrOf(name))
  if (contact !== undefined) return contact
  const { inviteText } = await import('@cairn/node')
  const sources = await sourcesOf(name, locations)
  const named = sources.filter(({ peers }) => peers.network !== undefined)
  const [first] = named
  const other = named.find(({ peers }) => peers.network !== first?.peers.network)
  if (first !== undefined && other !== undefined) {
    const each = [first, other].map(({ by, peers }) => `${by} names ${peers.network}`)
    throw new CairnError('WRONG_NETWORK', `these are different networks: ${each.join(', ')}`, {
      hint: "ask the network's operator which one is right, and join by invite"
    })
  }
  const members = [...new Set(sources.flatMap(({ peers }) => peers.members))].slice(0, MEMBERS_MAX)
  const { network, isPublic } = first?.peers ?? {}
  if (network === undefined) return members
  return chunks(members, ADDRESSES_MAX).map((addresses) =>
    inviteText({ addresses, network, ...(isPublic === true ? { isPublic } : {}) })
  )
}

/** Extracts the invite from pasted text, which may include the next line that `cairn invite` printed. */
export async function inviteIn(text: string): Promise<string> {
  const joined = parseJoin(text)
  const end = joined.indexOf(INVITE_SEPARATOR) + INVITE_SEPARATOR.length
  if (end < INVITE_SEPARATOR.length) return joined
  const { parseInvite } = await import('@cairn/node')
  for (let length = Math.min(joined.length, end + END_CHARS_MAX); length > end; length--) {
    try {
      parseInvite(joined.slice(0, length))
      return joined.slice(0, length)
    } catch {
      // Try a shorter one: the checksum identifies the end.
    }
  }
  return joined
}

/** The invite in the file of that name. Undefined if there is no such file, or if it is a peers file. */
async function savedInvite(name: string, folders: readonly string[]): Promise<string | undefined> {
  for (const path of /[\\/]/.test(name) ? [name] : folders.map((folder) => join(folder, name))) {
    // The name may be anything that was typed, so any failure means that it is no file.
    const entry = await stat(path).catch(() => undefined)
    if (entry?.isFile() !== true) continue
    const text = await readText(path)
    if (TOML_KEY.test(text)) return undefined
    if (MULTIADDR.test(text)) return inviteIn(text)
    if (isPath(name) && !name.endsWith('.toml')) {
      throw new CairnError('BAD_INVITE', `${path} contains no invite`, {
        hint: 'create one on a node of the network: cairn invite > invite.txt'
      })
    }
  }
  return undefined
}

async function sourcesOf(name: string, { folders, dns = resolver() }: SearchLocations): Promise<Named[]> {
  const file = await fileOf(name, folders)
  const domain = file === undefined ? (isDomain(name) ? name : undefined) : file.peers.dns
  if (file === undefined && domain === undefined) throw noNetworkAt(name)
  if (domain === undefined) return [file as Named]
  try {
    const records = await askDns(domain, dns)
    return file === undefined ? [records] : [file, records]
  } catch (error) {
    if (file === undefined || file.peers.members.length === 0) throw error
    return [file] // one source suffices
  }
}

async function fileOf(name: string, folders: readonly string[]): Promise<Named | undefined> {
  const paths = isPath(name) ? [name] : folders.map((folder) => join(folder, `${name}.toml`))
  for (const path of paths) {
    const text = await ifExists(readText(path))
    if (text !== undefined) return { by: path, peers: parsePeers(text, path) }
  }
  if (isPath(name))
    throw new CairnError('BAD_INVITE', `there is no file ${name}`, { hint: 'cairn join --help' })
  return undefined
}

const isPath = (name: string): boolean => /[\\/]|\.(?:toml|txt)$/i.test(name)

const isDomain = (name: string): boolean =>
  /^(?=.{1,253}$)([a-z0-9-]{1,63}\.)+[a-z][a-z0-9-]{0,62}\.?$/i.test(name)

/** It asks the servers that an embedding program has chosen with `dns.setServers`. */
function resolver(): Txt {
  const own = new Resolver({ timeout: DNS_MS, tries: 1 })
  const servers = systemDns.getServers()
  if (`${servers}` !== `${own.getServers()}`) own.setServers(servers)
  return own
}

/**
 * Reads the TXT records at `_dnsaddr.NAME`: `dnsaddr=/ip4/…/p2p/…` per node, and `cairn=ID` for a public
 * network.
 */
async function askDns(name: string, dns: Txt): Promise<Named> {
  const by = `DNS at _dnsaddr.${name}`
  const records = await dns.resolveTxt(`_dnsaddr.${name}`).catch((cause: NodeJS.ErrnoException) => {
    throw new CairnError('BAD_INVITE', `${by} has no network records: ${cause.code ?? cause.message}`, {
      cause,
      hint: `check the name, or use an invite; for one node, add its port: cairn join ${name}:4001`
    })
  })
  const texts = records.map((parts) => parts.join('').trim())
  const after = (prefix: string) =>
    texts.flatMap((text) => (text.startsWith(prefix) ? [text.slice(prefix.length)] : []))
  const members = after(ADDRESS).slice(0, MEMBERS_MAX)
  const networks = new Set(after(NETWORK).filter((id) => ID.test(id)))
  if (members.length === 0) throw new CairnError('BAD_INVITE', `${by} lists no nodes`)
  if (networks.size > 1) throw new CairnError('WRONG_NETWORK', `${by} names ${networks.size} networks`)
  const [network] = networks
  return { by, peers: { members, ...(network === undefined ? {} : { network, isPublic: true }) } }
}

function noNetworkAt(name: string): CairnError {
  if (name === TESTNET) {
    return new CairnError('BAD_INVITE', 'no testnet is running on this machine', {
      hint: [
        'start one in another terminal (Linux), and join again: cairn testnet 10',
        'or ask the operator of one for its DNS name, peers file or invite: cairn join net.example.org',
        'or found one that others can join: cairn start --public --testnet'
      ].join('\n')
    })
  }
  if (isIP(name) !== 0) {
    const address = isIP(name) === 6 ? `'[${name}]:4001'` : `${name}:4001`
    return new CairnError('BAD_INVITE', `the address ${name} has no port`, {
      hint: `add the port on which that node listens: cairn join ${address}`
    })
  }
  return new CairnError('BAD_INVITE', `unknown network "${name}"`, {
    hint: "give an invite or a file with one, a node's HOST:PORT, a peers file or a DNS name"
  })
}

function chunks<T>(all: readonly T[], size: number): T[][] {
  return Array.from({ length: Math.ceil(all.length / size) }, (_, i) => all.slice(i * size, (i + 1) * size))
}
