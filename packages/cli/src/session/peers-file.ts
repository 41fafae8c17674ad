/**
 * Peers file: a hand-editable TOML list of a network's nodes. `cairn network peers` writes it, and anyone who
 * has it can join with `cairn join FILE`.
 */
import { CairnError, NETWORK_ID_BYTES } from '@cairn/core'
import { parse, TomlError } from 'smol-toml'

export interface KnownPeers {
  /** The id of the network, 32 hexadecimal digits. */
  network?: string
  isPublic?: true
  /** Multiaddrs with `/p2p/PEER`. */
  members: string[]
  /** A DNS name whose TXT records at `_dnsaddr.NAME` list more nodes. */
  dns?: string
}

/** The most nodes in one file. */
export const MEMBERS_MAX = 64
export const ID = new RegExp(`^[0-9a-f]{${2 * NETWORK_ID_BYTES}}$`)
const KEYS = ['network', 'public', 'members', 'dns']

export function formatPeers({ network, isPublic, members, dns }: KnownPeers): string {
  return [
    '# Nodes of a Cairn network. Anyone with this file can join: cairn join FILE',
    ...(network === undefined ? [] : [`network = "${network}"`]),
    ...(isPublic === true ? ['public = true'] : []),
    'members = [',
    ...members.map((member) => `  ${JSON.stringify(member)},`),
    ']',
    ...(dns === undefined ? [] : [`dns = ${JSON.stringify(dns)}`])
  ].join('\n')
}

/** @throws CairnError BAD_CONFIG with the file name and the problem */
export function parsePeers(toml: string, file: string): KnownPeers {
  const { network, public: isPublic, members = [], dns, ...others } = read(toml, file)
  const [unknown] = Object.keys(others)
  if (unknown !== undefined) throw wrong(file, `unknown key "${unknown}"; known: ${KEYS.join(', ')}`)
  if (network !== undefined && !(typeof network === 'string' && ID.test(network)))
    throw wrong(file, `network must be ${2 * NETWORK_ID_BYTES} hexadecimal digits`)
  if (isPublic !== undefined && typeof isPublic !== 'boolean')
    throw wrong(file, 'public must be true or false')
  if (isPublic === true && network === undefined)
    throw wrong(file, 'a public network needs its id: network = "…"')
  if (dns !== undefined && typeof dns !== 'string') throw wrong(file, 'dns must be a name, as "example.org"')
  if (!Array.isArray(members) || !members.every((member) => typeof member === 'string'))
    throw wrong(file, 'members must be a list of addresses')
  if (members.length === 0 && dns === undefined) throw wrong(file, 'it names no members')
  if (members.length > MEMBERS_MAX)
    throw wrong(file, `it lists ${members.length} members; the limit is ${MEMBERS_MAX}`)
  return {
    members: members.map((member: string) => member.trim()),
    ...(network === undefined ? {} : { network }),
    ...(isPublic === true ? { isPublic } : {}),
    ...(dns === undefined ? {} : { dns })
  }
}

function read(toml: string, file: string): Record<string, unknown> {
  try {
    return parse(toml)
  } catch (cause) {
    const where = cause instanceof TomlError ? ` at line ${cause.line}, column ${cause.column}` : ''
    throw wrong(file, `not valid TOML${where}`, cause)
  }
}

function wrong(file: string, why: string, cause?: unknown): CairnError {
  return new CairnError('BAD_CONFIG', `${file} is not a valid peers file: ${why}`, {
    cause,
    hint: 'create one on a node of the network: cairn network peers > FILE'
  })
}
