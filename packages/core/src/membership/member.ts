/**
 * Member records: a node's metadata (`MemberMetadata`), incarnation and state. `supersedes` orders two
 * reports about a member identically on every node (SWIM: Das, Gupta, Motivala 2002, §4.2).
 */

import type { PeerId } from '../base/block.ts'
import { fromHex, toHex, toUtf8 } from '../base/bytes.ts'
import {
  bool,
  bytes,
  type Codec,
  decode,
  encode,
  list,
  oneOf,
  optional,
  struct,
  text,
  varint
} from '../base/codec.ts'
import { CairnError } from '../base/errors.ts'
import { MEMBER_LIMITS as LIMITS } from '../base/limits.ts'

/** A member's self-reported metadata. It changes only together with the incarnation. */
export interface MemberMetadata {
  /** Multiaddrs under which it can be dialled. */
  addresses: string[]
  /** Offered storage capacity, bytes. With 0 it stores no blocks, and also reports itself as full. */
  capacity: number
  /** Its failure domain, such as a rack. A member without one is a zone of its own. */
  zone: string | undefined
  /** A display name, not necessarily unique. */
  name: string | undefined
  /** Whether it is full: it keeps its blocks but accepts no new ones. */
  full: boolean
  /** URL of its HTTP API. */
  http: string | undefined
  version: string
}

export type MemberState = 'alive' | 'suspect' | 'dead' | 'leaving' | 'left'

export interface Member extends MemberMetadata {
  id: PeerId
  /** The member raises it whenever its metadata changes or it is suspected. */
  incarnation: number
  state: MemberState
  /** Its signature over the metadata (`signed-metadata.ts`). Absent once it has left. */
  signature?: Uint8Array
}

/** The fields that order two reports about a member. */
export type Standing = Pick<Member, 'incarnation' | 'state'>

/** `leaving` outranks `suspect` because it is self-reported. A suspicion of it is tracked separately. */
const RANK = { alive: 0, suspect: 1, leaving: 2, dead: 3, left: 4 } as const

/** A newer incarnation wins; within one incarnation, the higher-ranked state wins (SWIM §4.2). */
export function supersedes(next: Standing, known: Standing | undefined): boolean {
  if (known === undefined) return true
  if (next.incarnation !== known.incarnation) return next.incarnation > known.incarnation
  return RANK[next.state] > RANK[known.state]
}

/** Whether a member is a storing node. Any other only relays, votes and serves clients. */
export function offersSpace({ capacity }: Pick<MemberMetadata, 'capacity'>): boolean {
  return capacity > 0
}

/** Whether a member in this state takes part: it is probed, counted and sent gossip. */
export function isOnline(state: MemberState): boolean {
  return state !== 'dead' && state !== 'left'
}

/** Whether a string has more than `chars` code points. One outside the BMP takes two code units. */
function exceedsChars(text: string, chars: number): boolean {
  return text.length > chars && [...text].length > chars
}

/** Text of at most `chars` characters and no control characters: it ends up in terminals and logs. */
function plain(chars: number): Codec<string> {
  const raw = text(4 * chars)
  return {
    write: raw.write,
    read(from) {
      const value = raw.read(from)
      // biome-ignore lint/suspicious/noControlCharactersInRegex: these are what is refused
      if (/[\u0000-\u001f\u007f-\u009f]/.test(value) || exceedsChars(value, chars)) {
        throw new CairnError('BAD_MESSAGE', 'malformed message: text too long or with control characters')
      }
      return value
    }
  }
}

export const nodeNameCodec = plain(LIMITS.nameChars)
export const peerIdCodec = plain(LIMITS.peerIdChars) as Codec<PeerId>

export const incarnationCodec: Codec<number> = {
  write: varint.write,
  read(from) {
    const value = varint.read(from)
    if (value > LIMITS.incarnation) throw new CairnError('BAD_MESSAGE', 'malformed message: incarnation')
    return value
  }
}

const METADATA = {
  addresses: list(plain(LIMITS.addressChars), LIMITS.addresses),
  capacity: varint,
  zone: optional(plain(LIMITS.zoneChars)),
  name: optional(nodeNameCodec),
  full: bool,
  http: optional(plain(LIMITS.httpChars)),
  version: plain(LIMITS.versionChars)
}
const metadataCodec: Codec<MemberMetadata> = struct(METADATA)

/** On the wire, the signature is an extra last address of 128 hexadecimal digits. */
function withSignature<M extends MemberMetadata & { signature?: Uint8Array }>(plain: Codec<M>): Codec<M> {
  return {
    write(out, member) {
      const { signature, addresses } = member
      if (signature === undefined) plain.write(out, member)
      else plain.write(out, { ...member, addresses: [...addresses, toHex(signature)] })
    },
    read(from) {
      const member = plain.read(from)
      const last = member.addresses.at(-1) ?? ''
      if (!SIGNATURE.test(last)) return member
      return { ...member, addresses: member.addresses.slice(0, -1), signature: fromHex(last) }
    }
  }
}
const SIGNATURE = /^[0-9a-f]{128}$/

const HEAD = { id: peerIdCodec, incarnation: incarnationCodec }

export type OnlineMember = Member & { state: 'alive' | 'leaving' }
/** The signed part of a member record. */
export const unsignedCodec: Codec<OnlineMember> = struct({
  ...HEAD,
  state: oneOf(['alive', 'leaving']),
  ...METADATA
})
export const signedMemberCodec = withSignature(unsignedCodec)

export type SettledMember = Member & { state: Exclude<MemberState, 'suspect'> }
/** A member record for table sync. Suspicions are too short-lived to be included. */
export const settledCodec: Codec<SettledMember> = withSignature(
  struct({ ...HEAD, state: oneOf(['alive', 'leaving', 'dead', 'left']), ...METADATA })
)

export const signatureCodec = bytes(LIMITS.signatureBytes)

/**
 * Validates metadata as a peer would, and strips other fields. One address position is reserved for the
 * signature. @throws CairnError BAD_CONFIG
 */
export function checkMetadata(metadata: MemberMetadata): MemberMetadata {
  try {
    const checked = decode(metadataCodec, encode(metadataCodec, metadata))
    return { ...checked, addresses: checked.addresses.slice(0, LIMITS.addresses - 1) }
  } catch (cause) {
    throw new CairnError('BAD_CONFIG', `invalid node metadata: ${(cause as Error).message}`, {
      cause,
      hint:
        `At most ${LIMITS.addresses} addresses of ${LIMITS.addressChars} characters, a zone of ` +
        `${LIMITS.zoneChars}, a name of ${LIMITS.nameChars}, without control characters.`
    })
  }
}

export function sameMetadata(a: MemberMetadata, b: MemberMetadata): boolean {
  const x = encode(metadataCodec, a)
  const y = encode(metadataCodec, b)
  return x.length === y.length && x.every((byte, i) => byte === y[i])
}

/** The record of a departed member. Its metadata signature no longer matches, so it is removed. */
export function departed({ signature: _, ...metadata }: Member, incarnation: number): Member {
  return { ...metadata, incarnation, state: 'left' }
}

/** The statement that a member signs to leave permanently. It is valid for this incarnation only. */
export function leftStatement(id: PeerId, incarnation: number): Uint8Array {
  return toUtf8(`cairn/left/1\n${id}\n${incarnation}`)
}
