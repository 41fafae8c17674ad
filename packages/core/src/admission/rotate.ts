/** The changes that a node makes to its own admission ledger: revocations, new secrets and joins. */
import type { PeerId } from '../base/block.ts'
import { encode } from '../base/codec.ts'
import { CairnError } from '../base/errors.ts'
import { MEMBER_LIMITS } from '../base/limits.ts'
import {
  type Admission,
  admissionOf,
  isAdmitted,
  isBanned,
  type Join,
  LEDGER_LIMITS,
  type Ledger,
  type LedgerContext,
  ledgerCodec,
  type RotationBody,
  rotationIdOf,
  witnessStatement
} from './ledger.ts'

/** The share of the ledger that revocations may fill. The rest is for concurrent ones, and for joins. */
const REVOCATION_SHARE = 0.75

/**
 * Replaces the secret, so that only `members` remain, and expels `target` if there is one.
 * @throws CairnError TOO_LARGE
 */
export function revoke(
  own: Admission,
  {
    target,
    name,
    members
  }: { target: PeerId | undefined; name?: string | undefined; members: readonly PeerId[] },
  context: LedgerContext
): Admission {
  const remaining = [...new Set([context.self, ...members])].filter(
    (id) => id !== target && isAdmitted(own, id)
  )
  const next = rotate(own, { target, name, members: remaining }, context)
  checkSize(next.ledger, REVOCATION_SHARE)
  return next
}

/**
 * Each of two concurrent revocations may have given its secret to the other's target, so a third is needed.
 */
export function withCurrentSecret(own: Admission, context: LedgerContext): Admission {
  if (own.heads.length === 0 || own.current.length > 0) return own
  return rotate(own, { target: undefined, name: undefined, members: undefined }, context)
}

/**
 * Records a node that has proved a secret. It stays out if a revocation has replaced that secret meanwhile.
 */
export function recordJoin(own: Admission, join: Join, { crypto }: LedgerContext): Admission {
  if (isAdmitted(own, join.id) || isBanned(own, join.id)) return own
  const next = admissionOf({ ...own.ledger, joins: [...own.ledger.joins, join] }, crypto.sha256, own)
  checkSize(next.ledger, 1)
  return next
}

function rotate(
  own: Admission,
  change: Pick<RotationBody, 'target' | 'name' | 'members'>,
  context: LedgerContext
): Admission {
  const { ledger, heads } = own
  const { self: issuer, nowMs: atMs, crypto } = context
  const body = { issuer, atMs, after: heads.map(({ id }) => id), secret: context.newSecret(), ...change }
  const id = rotationIdOf(body, context)
  const added = { id, body, signature: crypto.sign(witnessStatement(id, atMs)), witnesses: [] }
  return admissionOf({ ...ledger, rotations: [...ledger.rotations, added] }, crypto.sha256, own)
}

/** @throws CairnError TOO_LARGE if the ledger takes more than this share of its limits */
export function checkSize(ledger: Ledger, share: number): void {
  const fits =
    ledger.rotations.length <= share * LEDGER_LIMITS.rotations &&
    ledger.joins.length <= MEMBER_LIMITS.members &&
    encode(ledgerCodec, ledger).length <= share * LEDGER_LIMITS.bytes
  if (fits) return
  throw new CairnError('TOO_LARGE', 'this network cannot record more changes of its secret and its nodes', {
    hint: 'create a new network, and copy the data there'
  })
}
