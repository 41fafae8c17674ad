/**
 * Handshake of private networks, `/cairn/hello/4`. A peer is admitted if the ledger lists its id, which Noise
 * has authenticated, or if it proves the current secret or a valid invite. Each side proves every secret that
 * it has, because the other may have missed a rotation. The ledgers are merged before any other protocol
 * runs, so a node that was offline learns of an expulsion from the first member that it meets.
 *
 *     dialler   opening   { role, network, nonce, terms? }
 *     listener  challenge { nonce, proofs }                                  or a refusal
 *     dialler   answer    { proofs, addresses, digest }                      or a refusal
 *     listener  welcome   { replicas, addresses, founding secret, ledger? }  or a refusal
 *     both      ledger    { ledger }, if the welcome had one                 or a refusal
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import {
  CairnError,
  type Decoded,
  type Exclusion,
  encode,
  evictOldest,
  fixed,
  hex,
  isBanned,
  LEDGER_LIMITS,
  ledgerCodec,
  list,
  NETWORK_SECRET_BYTES,
  oneOf,
  optional,
  type PeerId,
  PROTOCOL_VERSION,
  recordJoin,
  SHA256_BYTES,
  struct,
  text,
  toUtf8,
  u8,
  union
} from '@cairn/core'
import type { Gatekeeper, NetworkSecret } from '../home/gatekeeper.ts'
import { type InviteTerms, inviteKeyOf, termsCodec } from '../home/invite-key.ts'
import {
  addressesCodec,
  defineHandshake,
  type Exchange,
  type Handshake,
  type HandshakeSteps,
  NONCE_BYTES,
  networkCodec,
  PROOF_BYTES,
  ROLES,
  refusalCodec
} from './handshake.ts'
import { REASONS, type Reason } from './handshake-errors.ts'

/** A proof of each secret, and of the invite under each. */
const PROOFS_MAX = 2 * (LEDGER_LIMITS.rotations + 1)
/** Size limits of a message before and after the peer is trusted, bytes. */
const UNTRUSTED_BYTES_MAX = PROOFS_MAX * PROOF_BYTES + 4_096
const TRUSTED_BYTES_MAX = UNTRUSTED_BYTES_MAX + LEDGER_LIMITS.bytes
/** Refusals that a node remembers. One is enough for its messages. */
const REFUSALS_MAX = 64

const nonce = fixed(NONCE_BYTES)
const proofs = list(fixed(PROOF_BYTES), PROOFS_MAX)
const founding = fixed(NETWORK_SECRET_BYTES)

export const privateMessages = union(
  {
    opening: struct({ role: oneOf(ROLES), network: networkCodec, nonce, terms: optional(termsCodec) }),
    challenge: struct({ nonce, proofs }),
    answer: struct({ proofs, addresses: addressesCodec, digest: hex(SHA256_BYTES) }),
    welcome: struct({ replicas: u8, addresses: addressesCodec, founding, ledger: optional(ledgerCodec) }),
    refusal: refusalCodec(REASONS),
    ledger: struct({ ledger: ledgerCodec })
  },
  { opening: 1, challenge: 2, answer: 3, welcome: 4, refusal: 5, ledger: 6 }
)
type Message = Decoded<typeof privateMessages>
type Steps = HandshakeSteps<Message>

export interface PrivateAdmission {
  gatekeeper: Gatekeeper
  /** The peers that have refused this node as a former member, until they admit it again. */
  refusals: Map<PeerId, Exclusion>
  /** Uses up a single-use invite. False if another node has used it. @throws CairnError without a quorum */
  redeem(invite: string, peer: PeerId): Promise<boolean>
  /** @throws CairnError while this node's clock is implausible */
  checkClock(action: string): Promise<void>
  log(text: string): void
}

type Session = Exchange<Message> & PrivateAdmission

/** A protocol of its own keeps out every node that would take the network for one with shared names. */
export function friendsHandshake(admission: PrivateAdmission): Handshake {
  return { ...privateHandshake(admission), protocol: '/cairn/hello/friends/4' }
}

export function privateHandshake(admission: PrivateAdmission): Handshake {
  return defineHandshake({
    protocol: '/cairn/hello/4',
    version: PROTOCOL_VERSION,
    bytesMax: UNTRUSTED_BYTES_MAX,
    messages: privateMessages,
    dial: (exchange, role) => dial({ ...exchange, ...admission }, role),
    listen: (exchange, opening, own) => listen({ ...exchange, ...admission }, opening, own),
    onRefusal(peer, reason) {
      if (reason !== 'expelled' && reason !== 'revoked') return
      admission.refusals.set(peer, reason)
      evictOldest(admission.refusals, REFUSALS_MAX)
    }
  })
}

async function dial(session: Session, role: Transcript['role']): ReturnType<Steps['dial']> {
  const { gatekeeper, self, peer } = session
  const { id: network = '', secret: founding, invite, personal } = session.credentials
  const nonce = randomBytes(NONCE_BYTES)
  await session.send({ type: 'opening', role, network, nonce, terms: invite?.terms })
  const challenge = await session.receive('challenge')
  const transcript = { role, network, dialler: self, listener: peer, first: nonce, second: challenge.nonce }
  const secrets = founding === undefined ? [] : gatekeeper.secrets(founding)
  const invited = invite === undefined ? [] : [invite.key]
  // A member never trusts a listener for knowing an invite: an expelled node can derive the old ones.
  const keys = founding === undefined ? invited : secrets.filter((one) => one.isCurrent).map(secretOf)
  const isProved = keys.some((key) => includes(challenge.proofs, prove(key, 'listener', transcript)))
  if (gatekeeper.admission().expelled.has(peer)) return session.refuse('expelled')
  if (!isListed(session) && !isProved) return session.refuse('secret')
  const proofs = [...secrets.map(secretOf), ...invited].map((key) => prove(key, 'dialler', transcript))
  const { digest } = gatekeeper.admission()
  session.limitTo(TRUSTED_BYTES_MAX)
  await session.send({ type: 'answer', proofs, addresses: session.addresses, digest })
  const { replicas, addresses, ledger, ...welcome } = await session.receive('welcome')
  if (ledger !== undefined) {
    await gatekeeper.merge(ledger) // a dispute may end when the listener has seen this node's ledger
    await sendLedger(session)
    await receiveLedger(session)
  }
  const secret = founding ?? Buffer.from(welcome.founding).toString('base64url')
  return { network: { id: network, open: false, ...(personal && { personal }), replicas, secret }, addresses }
}

async function listen(
  session: Session,
  { role, network, nonce: theirs, terms }: Extract<Message, { type: 'opening' }>,
  { network: { replicas, secret: founding }, admit }: Parameters<Steps['listen']>[2]
): Promise<void> {
  const { gatekeeper, self, peer } = session
  if (founding === undefined) return session.refuse('unready')
  if (isBanned(gatekeeper.admission(), peer)) return session.refuse('expelled')
  const nonce = randomBytes(NONCE_BYTES)
  const transcript = { role, network, dialler: peer, listener: self, first: theirs, second: nonce }
  const keys = gatekeeper.secrets(founding).flatMap(({ secret }) => {
    return terms === undefined ? [secret] : [secret, inviteKeyOf(secret, terms)]
  })
  const ownProofs = keys.map((key) => prove(key, 'listener', transcript))
  await session.send({ type: 'challenge', nonce, proofs: ownProofs })
  const { proofs, addresses, digest } = await session.receive('answer')
  const isProved = (key: string): boolean => includes(proofs, prove(key, 'dialler', transcript))
  const refusal = isListed(session) ? undefined : await checkUnlisted(session, { founding, terms, isProved })
  if (refusal !== undefined) return session.refuse(refusal)
  if (!gatekeeper.admits(peer)) return session.refuse('revoked')
  const own = gatekeeper.admission()
  const ledger = own.digest === digest ? undefined : own.ledger
  if (ledger === undefined) admit(addresses)
  else session.limitTo(TRUSTED_BYTES_MAX)
  const secret = Buffer.from(founding, 'base64url')
  await session.send({ type: 'welcome', replicas, addresses: session.addresses, founding: secret, ledger })
  if (ledger === undefined) return
  await receiveLedger(session)
  admit(addresses)
  await sendLedger(session)
}

interface Evidence {
  founding: string
  terms: InviteTerms | undefined
  isProved(key: string): boolean
}

/** Returns the reason to refuse a peer that the ledger does not list, or records its join. */
async function checkUnlisted(
  session: Session,
  { founding, terms, isProved }: Evidence
): Promise<Reason | undefined> {
  const { gatekeeper, peer } = session
  const secrets = gatekeeper.secrets(founding)
  const hasInvite = ({ secret }: NetworkSecret) => terms !== undefined && isProved(inviteKeyOf(secret, terms))
  const known = secrets.find((one) => one.isCurrent && isProved(one.secret))
  const used = known ?? secrets.find((one) => one.isCurrent && hasInvite(one))
  if (used === undefined) {
    if (gatekeeper.admission().expelled.has(peer)) return 'expelled'
    return secrets.some((one) => isProved(one.secret) || hasInvite(one)) ? 'revoked' : 'secret'
  }
  const refusal = known === undefined && terms !== undefined ? await checkTerms(session, terms) : undefined
  const { rotation: under } = used
  if (refusal === undefined && under !== undefined) {
    await gatekeeper.update((own, context) => recordJoin(own, { id: peer, under }, context))
  }
  return refusal
}

async function checkTerms(session: Session, { expiresS, once }: InviteTerms): Promise<Reason | undefined> {
  if (expiresS !== undefined && Date.now() >= 1_000 * expiresS) return 'expired'
  try {
    if (expiresS !== undefined) await session.checkClock('tell whether it has expired')
    return once === undefined || (await session.redeem(once, session.peer)) ? undefined : 'used'
  } catch (error) {
    if (!CairnError.is(error)) throw error
    session.log(`could not check the invite of ${session.peer}: ${error.message}`)
    return 'undecided'
  }
}

/** The check and the read of the ledger are one step, or a revocation between them would leak its secret. */
function sendLedger({ gatekeeper, peer, send, refuse }: Session): Promise<void> {
  if (!gatekeeper.admits(peer)) return refuse('revoked')
  return send({ type: 'ledger', ledger: gatekeeper.admission().ledger })
}

async function receiveLedger({ gatekeeper, receive, refuse }: Session): Promise<void> {
  const { ledger } = await receive('ledger')
  if (!(await gatekeeper.merge(ledger))) await refuse('disputed')
}

const secretOf = ({ secret }: NetworkSecret): string => secret
const isListed = ({ gatekeeper, peer }: Session): boolean => gatekeeper.isRotated() && gatekeeper.admits(peer)

const DOMAIN = toUtf8('cairn-hello/1\0')
const statementCodec = struct({
  domain: fixed(DOMAIN.length),
  side: oneOf(['dialler', 'listener']),
  role: oneOf(ROLES),
  network: networkCodec,
  dialler: text(64),
  listener: text(64),
  first: nonce,
  second: nonce
})
type Transcript = Omit<Decoded<typeof statementCodec>, 'domain' | 'side'>

/** An HMAC (RFC 2104) over both ids, both nonces and the side, so it cannot be replayed or reflected. */
function prove(key: string, side: 'dialler' | 'listener', transcript: Transcript): Uint8Array {
  const statement = encode(statementCodec, { domain: DOMAIN, side, ...transcript })
  return createHmac('sha256', Buffer.from(key, 'base64url')).update(statement).digest()
}

function includes(proofs: readonly Uint8Array[], expected: Uint8Array): boolean {
  return proofs.some((proof) => timingSafeEqual(proof, expected))
}
