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
/** Limits on the number of rules and the length of a rule's name, with headroom. */
const RULES_MAX = 32
const RULE_NAME_BYTES_MAX = 32
/** Size limit of an encoded genesis, enough for `RULES_MAX` rules. */
export const GENESIS_BYTES_MAX = 2_048
const DOMAIN = 'cairn-genesis/1\0'

export interface Genesis {
  replicas: number
  rules: SeatRules
  /** When the network was founded, ms since 1970. */
  madeMs: number
  /** Random base64url text that makes the network id unique. */
  salt: string
}

interface EncodedGenesis {
  replicas: number
  madeMs: number
  salt: Uint8Array
  /** Sorted by name. */
  rules: { name: string; value: number }[]
}

const codec: Codec<EncodedGenesis> = struct({
  replicas: u8,
  madeMs: varint,
  salt: fixed(SALT_BYTES),
  rules: list(struct({ name: text(RULE_NAME_BYTES_MAX), value: varint }), RULES_MAX)
})

/** @throws CairnError BAD_CONFIG for invalid rules */
export function newGenesis(replicas: number, rules: SeatRules, nowMs = Date.now()): Genesis {
  const salt = randomBytes(SALT_BYTES).toString('base64url')
  return { replicas, rules: checkSeatRules(rules), madeMs: nowMs, salt }
}

/** Canonical encoding: the same genesis gives the same bytes on every machine. */
export function encodeGenesis({ replicas, rules, madeMs, salt }: Genesis): Uint8Array {
  const sorted = Object.entries(rules)
    .map(([name, value]) => ({ name, value }))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
  return encode(codec, { replicas, madeMs, salt: Buffer.from(salt, 'base64url'), rules: sorted })
}

/** The network id of an encoded genesis: 32 hexadecimal digits. */
export function genesisId(bytes: Uint8Array): string {
  const hash = createHash('sha256').update(DOMAIN).update(bytes).digest()
  return hash.subarray(0, NETWORK_ID_BYTES).toString('hex')
}

/**
 * Decodes a genesis received for network `id`.
 * @throws CairnError WRONG_NETWORK if its hash differs; WRONG_VERSION for unknown rules, because a node that
 * does not enforce every rule would harm the others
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

function knownRules(rules: SeatRules): SeatRules {
  try {
    const known = checkSeatRules(rules)
    const added = Object.keys(rules).find((name) => !Object.hasOwn(known, name))
    if (added === undefined) return known
    throw new RangeError(`"${added}" is new`)
  } catch (cause) {
    throw new CairnError('WRONG_VERSION', 'that network has rules that this version of Cairn does not know', {
      cause,
      hint: 'update cairn on this machine'
    })
  }
}
