/**
 * Admission handshake of a private network, `/cairn/hello/3`. A peer is admitted if the ledger lists its id,
 * which Noise has authenticated, or if it proves the current secret or a valid invite. Each side proves every
 * secret that it has, because the other may have missed a rotation. The ledgers are merged before any other
 * protocol runs, so a node that was offline learns of an expulsion from the first member that it meets.
 *
 *     dialler   opening   { role, network, nonce, terms? }
 *     listener  challenge { nonce, proofs }                                  or a refusal
 *     dialler   answer    { proofs, addresses, digest }                      or a refusal
 *     listener  welcome   { replicas, addresses, founding secret, ledger? }  or a refusal
 *     both      ledger    { ledger }, if the welcome had one                 or a refusal
 */
import { randomBytes, timingSafeEqual } from 'node:crypto'
import { CairnError, type PeerId, recordJoin } from '@cairn/core'
import type { Stream } from '@libp2p/interface'
import type { Gatekeeper, NetworkSecret } from '../home/gatekeeper.ts'
import { type InviteTerms, inviteKeyOf } from '../home/invite-key.ts'
import {
  type Admitted,
  advertisedIn,
  type Bound,
  type HelloParameters,
  NONCE_BYTES,
  prove,
  type Role
} from './admission.ts'
import { type Line, lineOf, type Reason, type Refusals } from './private-hello.ts'

export const PRIVATE_HELLO_PROTOCOL = '/cairn/hello/3'

export interface PrivateAdmission {
  gatekeeper: Gatekeeper
  refusals: Refusals
  /** Uses up a single-use invite. False if another node has used it. @throws CairnError without a quorum */
  redeem(invite: string, peer: PeerId): Promise<boolean>
  log(text: string): void
}

type HandshakeParameters = HelloParameters & PrivateAdmission

/** @throws CairnError WRONG_NETWORK, WRONG_SECRET, WRONG_VERSION, BUSY, BAD_MESSAGE, TIMEOUT, UNREACHABLE */
export async function initiatePrivateHandshake(
  stream: Stream,
  role: Role,
  parameters: HandshakeParameters
): Promise<Admitted> {
  const { gatekeeper, self, peer } = parameters
  const { id: network = '', secret: founding, invite } = parameters.credentials
  const line = lineOf(stream, parameters)
  const nonce = randomBytes(NONCE_BYTES)
  await line.send({ type: 'opening', role, network, nonce, terms: invite?.terms })
  const challenge = await line.receive('challenge')
  const bound = { role, network, dialler: self, listener: peer, nonces: [nonce, challenge.nonce] as const }
  const secrets = founding === undefined ? [] : gatekeeper.secrets(founding)
  const invited = invite === undefined ? [] : [invite.key]
  // A member never trusts a listener for knowing an invite: an expelled node can derive the old ones.
  const keys = founding === undefined ? invited : secrets.filter((one) => one.isCurrent).map(secretOf)
  const isProved = keys.some((key) => isAmong(challenge.proofs, key, 'listener', bound))
  if (gatekeeper.admission().expelled.has(peer)) return line.refuse('expelled')
  if (!isListed(parameters) && !isProved) return line.refuse('secret')
  const proofs = [...secrets.map(secretOf), ...invited].map((key) => prove(key, 'dialler', bound))
  const { digest } = gatekeeper.admission()
  line.allowLedgers()
  const sentMs = performance.now()
  await line.send({ type: 'answer', proofs, addresses: advertisedIn(parameters.addresses), digest })
  const { replicas, addresses, ledger, ...welcome } = await line.receive('welcome')
  const rttMs = performance.now() - sentMs
  if (ledger !== undefined) {
    await gatekeeper.merge(ledger) // a dispute may end when the listener has seen this node's ledger
    await sendLedger(line, parameters)
    await receiveLedger(line, parameters)
  }
  const secret = founding ?? Buffer.from(welcome.founding).toString('base64url')
  return { role, network: { id: network, open: false, replicas, secret }, addresses, rttMs }
}

/** `admit` is called before the last message is sent, so that the peer's next stream is not refused. */
export async function acceptPrivateHandshake(
  stream: Stream,
  parameters: HandshakeParameters,
  admit: (admitted: Admitted) => void
): Promise<void> {
  const { gatekeeper, self, peer } = parameters
  const { id, replicas, secret: founding } = parameters.credentials
  const line = lineOf(stream, parameters)
  const { role, network, nonce: theirs, terms } = await line.receive('opening')
  if (id === undefined || replicas === undefined || founding === undefined) return line.refuse('unready')
  if (network !== id) return line.refuse('network', network)
  if (gatekeeper.admission().expelled.has(peer)) return line.refuse('expelled')
  const nonce = randomBytes(NONCE_BYTES)
  const bound = { role, network, dialler: peer, listener: self, nonces: [theirs, nonce] as const }
  const keys = gatekeeper.secrets(founding).flatMap(({ secret }) => {
    return terms === undefined ? [secret] : [secret, inviteKeyOf(secret, terms)]
  })
  const sentMs = performance.now()
  await line.send({ type: 'challenge', nonce, proofs: keys.map((key) => prove(key, 'listener', bound)) })
  const { proofs, addresses, digest } = await line.receive('answer')
  const rttMs = performance.now() - sentMs
  const isProved = (key: string): boolean => isAmong(proofs, key, 'dialler', bound)
  const refusal = isListed(parameters) ? undefined : await examine(parameters, { founding, terms, isProved })
  if (refusal !== undefined) return line.refuse(refusal)
  if (!gatekeeper.admits(peer)) return line.refuse('revoked')
  const admitted = { role, network: { id, open: false, replicas, secret: founding }, addresses, rttMs }
  const own = gatekeeper.admission()
  const ledger = own.digest === digest ? undefined : own.ledger
  const hello = {
    replicas,
    addresses: advertisedIn(parameters.addresses),
    founding: Buffer.from(founding, 'base64url')
  }
  if (ledger === undefined) admit(admitted)
  else line.allowLedgers()
  await line.send({ type: 'welcome', ...hello, ledger })
  if (ledger === undefined) return
  await receiveLedger(line, parameters)
  admit(admitted)
  await sendLedger(line, parameters)
}

interface Evidence {
  founding: string
  terms: InviteTerms | undefined
  isProved(key: string): boolean
}

/** Decides on a peer that the ledger does not list, and records it if it may join. */
async function examine(
  parameters: HandshakeParameters,
  { founding, terms, isProved }: Evidence
): Promise<Reason | undefined> {
  const { gatekeeper, peer } = parameters
  const secrets = gatekeeper.secrets(founding)
  const hasInvite = ({ secret }: NetworkSecret) => terms !== undefined && isProved(inviteKeyOf(secret, terms))
  const known = secrets.find((one) => one.isCurrent && isProved(one.secret))
  const used = known ?? secrets.find((one) => one.isCurrent && hasInvite(one))
  if (used === undefined)
    return secrets.some((one) => isProved(one.secret) || hasInvite(one)) ? 'revoked' : 'secret'
  const refusal = known === undefined && terms !== undefined ? await checkTerms(parameters, terms) : undefined
  const { rotation: under } = used
  if (refusal === undefined && under !== undefined) {
    await gatekeeper.update((own, context) => recordJoin(own, { id: peer, under }, context))
  }
  return refusal
}

async function checkTerms(
  parameters: HandshakeParameters,
  { expiresS, once }: InviteTerms
): Promise<Reason | undefined> {
  if (expiresS !== undefined && Date.now() >= 1_000 * expiresS) return 'expired'
  if (once === undefined) return undefined
  try {
    return (await parameters.redeem(once, parameters.peer)) ? undefined : 'used'
  } catch (error) {
    if (!CairnError.is(error)) throw error
    parameters.log(`could not check the single-use invite of ${parameters.peer}: ${error.message}`)
    return 'undecided'
  }
}

/** The check and the read of the ledger are one step, or a revocation between them would leak its secret. */
function sendLedger(line: Line, { gatekeeper, peer }: HandshakeParameters): Promise<void> {
  if (!gatekeeper.admits(peer)) return line.refuse('revoked')
  return line.send({ type: 'ledger', ledger: gatekeeper.admission().ledger })
}

async function receiveLedger(line: Line, { gatekeeper }: HandshakeParameters): Promise<void> {
  const { ledger } = await line.receive('ledger')
  if (!(await gatekeeper.merge(ledger))) await line.refuse('disputed')
}

const secretOf = ({ secret }: NetworkSecret): string => secret
const isListed = ({ gatekeeper, peer }: HandshakeParameters): boolean =>
  gatekeeper.isRotated() && gatekeeper.admits(peer)

function isAmong(
  proofs: readonly Uint8Array[],
  key: string,
  side: 'dialler' | 'listener',
  bound: Bound
): boolean {
  const expected = prove(key, side, bound)
  return proofs.some((proof) => timingSafeEqual(proof, expected))
}
