/**
 * The genesis record of a permissionless network: replication factor and admission rules. The network id is
 * its hash, so nobody can be made to join under other rules.
 */
import { createHash, randomBytes } from 'node:crypto'
import {
  CairnError,
  type Codec,
  checkSeatRules,
  decode,
  encode,
  fixed,
  list,
  NETWORK_ID_BYTES,
  type SeatRules,
  struct,
  text,
  u8,
  varint
} from '@cairn/core'

const SALT_BYTES = 16
/** The most rules, and the most bytes in the name of one. Above what there are. */
const RULES_MAX = 32
const RULE_NAME_BYTES_MAX = 32
/** The most bytes of a genesis, enough for the most rules. */
export const GENESIS_BYTES_MAX = 2_048
const DOMAIN = 'cairn-genesis/1\0'

export interface Genesis {
  /** Copies of every block. */
  replicas: number
  rules: SeatRules
  /** When the network was founded, ms since 1970. */
  madeMs: number
  /** A random text, so that no two networks are one, base64url. */
  salt: string
}

interface Written {
  replicas: number
  madeMs: number
  salt: Uint8Array
  /** Sorted by name. */
  rules: { name: string; value: number }[]
}

const codec: Codec<Written> = struct({
  replicas: u8,
  madeMs: varint,
  salt: fixed(SALT_BYTES),
  rules: list(struct({ name: text(RULE_NAME_BYTES_MAX), value: varint }), RULES_MAX)
})

/** @throws CairnError BAD_CONFIG for rules that no network can have */
export function newGenesis(replicas: number, rules: SeatRules, nowMs = Date.now()): Genesis {
  const salt = randomBytes(SALT_BYTES).toString('base64url')
  return { replicas, rules: checkSeatRules(rules), madeMs: nowMs, salt }
}

/** The same bytes for the same genesis, on every machine. */
export function encodeGenesis({ replicas, rules, madeMs, salt }: Genesis): Uint8Array {
  const sorted = Object.entries(rules)
    .map(([name, value]) => ({ name, value }))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
  return encode(codec, { replicas, madeMs, salt: Buffer.from(salt, 'base64url'), rules: sorted })
}

/** The id of the network that began with these bytes: 32 hexadecimal digits. */
export function genesisId(bytes: Uint8Array): string {
  const hash = createHash('sha256').update(DOMAIN).update(bytes).digest()
  return hash.subarray(0, NETWORK_ID_BYTES).toString('hex')
}

/**
 * Reads what a member told of network `id`.
 * @throws CairnError WRONG_NETWORK when it is not that network's; WRONG_VERSION for rules that this version
 *   does not know, because a member that does not follow them all would harm the others
 */
export function decodeGenesis(bytes: Uint8Array, id: string): Genesis {
  if (genesisId(bytes) !== id) {
    throw new CairnError('WRONG_NETWORK', `a node sent rules that do not match network ${id}`, {
      hint: 'join through another node'
    })
  }
  const { salt, rules, ...rest } = decode(codec, bytes)
  const record = Object.fromEntries(rules.map(({ name, value }) => [name, value])) as unknown as SeatRules
  return { ...rest, rules: knownRules(record), salt: Buffer.from(salt).toString('base64url') }
}

function knownRules(told: SeatRules): SeatRules {
  try {
    const known = checkSeatRules(told)
    const added = Object.keys(told).find((name) => !Object.hasOwn(known, name))
    if (added === undefined) return known
    throw new RangeError(`"${added}" is new`)
  } catch (cause) {
    throw new CairnError('WRONG_VERSION', 'that network has rules that this version of Cairn does not know', {
      cause,
      hint: 'update cairn on this machine'
    })
  }
}
