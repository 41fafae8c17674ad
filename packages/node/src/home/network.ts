/**
 * Network identity and invites. A network has a 16-byte id and a replication factor. One by invite adds a
 * 32-byte secret that admits nodes; a permissionless one adds a genesis with its rules. An invite is one
 * string: node addresses, then the id and either the secret or a key derived from it (`invite-key.ts`).
 */
import { createHash, randomBytes } from 'node:crypto'
import { CairnError, decode, encode, NETWORK_ID_BYTES, type SeatRules } from '@cairn/core'
import { CODE_P2P, CODE_TCP, multiaddr } from '@multiformats/multiaddr'
import { encodeGenesis, type Genesis, genesisId, newGenesis } from './genesis.ts'
import { isPeerId } from './identity.ts'
import { type InviteKey, termsCodec } from './invite-key.ts'

const SECRET_BYTES = 32
/** Three copies survive two losses inside one repair window. */
const REPLICAS_DEFAULT = 3
/** Limit on addresses per invite. More could not be tried in reasonable time. */
const INVITE_ADDRESSES_MAX = 8
const INVITE_VERSION = 1
/** Invite version for permissionless networks, so that a node without support for them rejects it clearly. */
const PUBLIC_INVITE_VERSION = 2
/** Invite version with a key and its terms in place of the secret. */
const KEY_INVITE_VERSION = 3
/** The same for a network of friends, which must not be taken for one that shares its names. */
const FRIENDS_INVITE_VERSION = 4
/** Enough to tell a mistyped invite (1 of 2^32 slips through) from a wrong secret. */
const CHECK_BYTES = 4
const INVITE_SEPARATOR = '/cairn/'

export interface Network {
  /** 32 hexadecimal digits. */
  id: string
  open: boolean
  /** Each person owns their data. */
  personal?: true
  replicas: number
  /**
   * The founding secret, base64url of 32 bytes. Absent in an open network. `gatekeeper.ts` has later ones.
   */
  secret?: string
  /** Present only in a permissionless network, which is also `open` and `personal`. */
  genesis?: Genesis
}

/** A node's knowledge of its network: nothing, the content of an invite, or everything. */
export type Credentials = Partial<Network> & {
  /** The network is public; a peer that claims another kind is rejected. */
  isPublic?: true
  /** The key of an invite that does not contain the secret. */
  invite?: InviteKey
}

export const isPublic = (own: Credentials): boolean => own.genesis !== undefined || own.isPublic === true
export const isByInvite = (own: Credentials): boolean => own.secret !== undefined || own.invite !== undefined

/** Undefined until the node has joined. */
export function completeNetwork({ isPublic: _, invite: __, ...known }: Credentials): Network | undefined {
  const { id, open, replicas } = known
  if (id === undefined || open === undefined || replicas === undefined) return undefined
  return { ...known, id, open, replicas }
}

export interface Invite {
  /** Multiaddrs, each with `/p2p/PEER`. */
  addresses: string[]
  network?: string
  secret?: string
  /** Present instead of the secret if the invite is limited, or the founding secret has been replaced. */
  key?: InviteKey
  isPublic?: true
  /** With `key`: each person owns their data. */
  personal?: true
}

/** @throws CairnError BAD_CONFIG for invalid rules */
export function newNetwork(options: {
  open: boolean
  personal?: boolean | undefined
  replicas?: number | undefined
  /** Makes the network permissionless. */
  rules?: SeatRules | undefined
}): Network {
  const id = randomBytes(NETWORK_ID_BYTES).toString('hex')
  const replicas = options.replicas ?? REPLICAS_DEFAULT
  if (options.rules !== undefined) return networkOf(newGenesis(replicas, options.rules))
  if (options.open && options.personal) {
    throw new CairnError('BAD_CONFIG', 'a network that anyone may join needs rules to protect its persons', {
      hint: 'create a public network, or leave out `open`'
    })
  }
  if (options.open) return { id, open: true, replicas }
  const secret = randomBytes(SECRET_BYTES).toString('base64url')
  return { id, open: false, ...(options.personal && { personal: true }), replicas, secret }
}

export function isAmongFriends({ personal, open }: Pick<Network, 'personal' | 'open'>): boolean {
  return personal === true && !open
}

export function networkOf(genesis: Genesis): Network {
  const id = genesisId(encodeGenesis(genesis))
  return { id, open: true, personal: true, replicas: genesis.replicas, genesis }
}

/** The string that lets another machine join. @param addresses with `/p2p/PEER`, the best first */
export function formatInvite(
  addresses: readonly string[],
  { id, secret, personal, genesis }: Network,
  key?: InviteKey
): string {
  return inviteText({
    addresses: addresses.slice(0, INVITE_ADDRESSES_MAX),
    network: id,
    ...(key === undefined && secret !== undefined ? { secret } : {}),
    ...(key === undefined ? {} : { key }),
    ...(secret !== undefined && personal && { personal }),
    ...(genesis === undefined ? {} : { isPublic: true })
  })
}

function versionOf({ isPublic, personal, key }: Invite): number {
  if (isPublic) return PUBLIC_INVITE_VERSION
  if (personal) return FRIENDS_INVITE_VERSION
  return key ? KEY_INVITE_VERSION : INVITE_VERSION
}

/** The inverse of `parseInvite`. */
export function inviteText(invite: Invite & Required<Pick<Invite, 'network'>>): string {
  const { addresses, network, secret, key } = invite
  const version = versionOf(invite)
  const proof = [
    Buffer.from(key?.key ?? secret ?? '', 'base64url'),
    ...(key ? [encode(termsCodec, key.terms)] : [])
  ]
  const body = Buffer.concat([Buffer.of(version), Buffer.from(network, 'hex'), ...proof])
  const token = Buffer.concat([body, checkOf(body)]).toString('base64url')
  return `${addresses.join(',')}${INVITE_SEPARATOR}${token}`
}

const checkOf = (body: Uint8Array) => createHash('sha256').update(body).digest().subarray(0, CHECK_BYTES)

/** Parses an invite, or the plain address of a node of an open network. @throws CairnError BAD_INVITE */
export function parseInvite(text: string): Invite {
  const trimmed = text.trim()
  const separatorAt = trimmed.lastIndexOf(INVITE_SEPARATOR)
  const addresses = (separatorAt < 0 ? trimmed : trimmed.slice(0, separatorAt))
    .split(',')
    .map((one) => one.trim())
  if (addresses.length > INVITE_ADDRESSES_MAX) throw bad(`it has ${addresses.length} addresses`)
  for (const address of addresses) checkAddress(address)
  return separatorAt < 0
    ? { addresses }
    : { addresses, ...parseToken(trimmed.slice(separatorAt + INVITE_SEPARATOR.length)) }
}

/** Like `parseInvite`, but also accepts a host and port without a node id: whichever node answers there. */
export function parseContact(text: string): Invite {
  const address = text.trim()
  const isHostAndPort = /^\/(?:ip[46]|dns[46]?)\/[^/]+\/tcp\/[1-9]\d*$/.test(address)
  return isHostAndPort && componentsOf(address) !== undefined ? { addresses: [address] } : parseInvite(text)
}

function parseToken(token: string): Omit<Invite, 'addresses'> {
  const bytes = Buffer.from(token, 'base64url')
  if (bytes.toString('base64url') !== token || bytes.length <= CHECK_BYTES) throw bad('its end is cut off')
  const body = bytes.subarray(0, -CHECK_BYTES)
  if (!checkOf(body).equals(bytes.subarray(-CHECK_BYTES)))
    throw bad('its checksum does not match; a character is wrong or missing')
  const version = body[0] as number
  if (version < INVITE_VERSION || version > FRIENDS_INVITE_VERSION) {
    const known = `${INVITE_VERSION} to ${FRIENDS_INVITE_VERSION}`
    throw new CairnError('WRONG_VERSION', `the invite has version ${version}; this node supports ${known}`, {
      hint: 'update cairn on this machine'
    })
  }
  const network = body.subarray(1, 1 + NETWORK_ID_BYTES).toString('hex')
  if (version === PUBLIC_INVITE_VERSION) {
    if (body.length !== 1 + NETWORK_ID_BYTES) throw bad('its end has the wrong length')
    return { network, isPublic: true }
  }
  const secret = body.subarray(1 + NETWORK_ID_BYTES)
  if (version === KEY_INVITE_VERSION) return { network, key: parseKey(secret) }
  if (version === FRIENDS_INVITE_VERSION) return { network, key: parseKey(secret), personal: true }
  if (body.length === 1 + NETWORK_ID_BYTES) return { network }
  if (secret.length !== SECRET_BYTES) throw bad('its end has the wrong length')
  return { network, secret: secret.toString('base64url') }
}

function parseKey(bytes: Buffer): InviteKey {
  try {
    const terms = decode(termsCodec, bytes.subarray(SECRET_BYTES))
    return { terms, key: bytes.subarray(0, SECRET_BYTES).toString('base64url') }
  } catch {
    throw bad('its end has the wrong length')
  }
}

function checkAddress(address: string): void {
  const parts = componentsOf(address)
  if (parts === undefined)
    throw bad(`"${address.slice(0, 80)}" is not an address such as /ip4/192.0.2.1/tcp/4400/p2p/12D3…`)
  const peer = parts.findLast((part) => part.code === CODE_P2P)?.value
  if (peer === undefined || !isPeerId(peer))
    throw bad(`"${address.slice(0, 80)}" has no node id: /p2p/12D3… is missing`)
  if (!parts.some((part) => part.code === CODE_TCP)) throw bad(`"${address.slice(0, 80)}" has no TCP port`)
}

function componentsOf(address: string) {
  try {
    return multiaddr(address).getComponents()
  } catch {
    return undefined // not a multiaddr; the caller reports it
  }
}

function bad(why: string): CairnError {
  return new CairnError('BAD_INVITE', `not an invite: ${why}`, {
    hint: 'copy the whole line that `cairn invite` prints on a node of the network, in quotes'
  })
}

/** When an invite expires, ms since 1970. Undefined if it never does. @throws as `parseInvite` */
export function inviteExpiryMs(invite: string): number | undefined {
  const expiresS = parseInvite(invite).key?.terms.expiresS
  return expiresS === undefined ? undefined : 1_000 * expiresS
}
