/**
 * Merging of two admission ledgers. Rotations are replayed in the order in which members first saw them, and
 * one whose issuer had been removed by then is void. Only the statements of nodes that this node counts as
 * members decide the order, so an expelled node cannot backdate a rotation of its own.
 */
import type { PeerId } from '../base/block.ts'
import { CairnError } from '../base/errors.ts'
import {
  type Admission,
  admissionOf,
  ancestorsOf,
  byId,
  isAdmitted,
  isRevocation,
  joinKey,
  LEDGER_LIMITS,
  type Ledger,
  type LedgerContext,
  type Rotation,
  rotationIdOf,
  type Witness,
  witnessStatement
} from './ledger.ts'
import { checkSize, withCurrentSecret } from './rotate.ts'

export interface Merged {
  admission: Admission
  /** Whether the other node upholds a revocation that is void here. The two must then not stay connected. */
  isDisputed: boolean
}

/** @throws CairnError BAD_MESSAGE for a wrong signature, TOO_LARGE */
export function mergeLedger(own: Admission, theirs: Ledger, context: LedgerContext): Merged {
  const union = new Map(own.ledger.rotations.map((one) => [one.id, one]))
  for (const one of theirs.rotations) {
    checkSignatures(one, context)
    const known = union.get(one.id) ?? witnessed(one, context)
    union.set(one.id, { ...known, witnesses: [...known.witnesses, ...one.witnesses] })
  }
  const rotations = replay([...union.values()], own)
  const isVoid = ({ id }: Rotation): boolean => !rotations.some((one) => one.id === id)
  // The secret of a rotation that is void on arrival is not kept: it could reach a node that it excludes.
  const voided = own.ledger.rotations.filter(isVoid).map(({ body }) => body.secret)
  const retired = [...new Set([...own.ledger.retired, ...voided, ...theirs.retired])]
  const joins = new Map([...own.ledger.joins, ...theirs.joins].map((join) => [joinKey(join), join]))
  const merged = admissionOf(
    { rotations, joins: [...joins.values()], retired: retired.slice(0, LEDGER_LIMITS.rotations) },
    context.crypto.sha256,
    own
  )
  if (!isAdmitted(merged, context.self)) return { admission: own, isDisputed: true }
  const trimmed = rotations.map((one) => ({
    ...one,
    witnesses: retainedWitnesses(one, merged, context.self)
  }))
  const admission = withCurrentSecret(
    admissionOf({ ...merged.ledger, rotations: trimmed }, context.crypto.sha256, own),
    context
  )
  checkSize(admission.ledger, 1)
  return { admission, isDisputed: theirs.rotations.some((one) => isRevocation(one) && isVoid(one)) }
}

/** The rotations that hold, each after those that it names. */
function replay(all: readonly Rotation[], own: Admission): Rotation[] {
  const seenMs = (one: Rotation): number => {
    const statements = [{ by: one.body.issuer, atMs: one.body.atMs }, ...one.witnesses]
    const trusted = statements.filter(({ by }) => isAdmitted(own, by))
    return Math.min(Number.MAX_SAFE_INTEGER, ...trusted.map(({ atMs }) => atMs))
  }
  const pending = [...all].sort((a, b) => seenMs(a) - seenMs(b) || byId(a, b))
  const valid: Rotation[] = []
  const ancestorsById = new Map<string, Set<string>>()
  for (;;) {
    const at = pending.findIndex(({ body }) => body.after.every((id) => ancestorsById.has(id)))
    if (at < 0) return valid // the rest follow a void rotation
    const next = pending.splice(at, 1)[0] as Rotation
    const ancestors = ancestorsOf(next, ancestorsById)
    const { issuer } = next.body
    const removesIssuer = ({ id, body: { target, members } }: Rotation): boolean =>
      (target === issuer && !own.readmits) || (!ancestors.has(id) && members?.includes(issuer) === false)
    if (valid.some(removesIssuer) || !(isRevocation(next) || ancestors.size > 0)) continue
    valid.push(next)
    ancestorsById.set(next.id, ancestors)
  }
}

/** Adds this node's statement. It is never earlier than the issuer's, in case this node's clock is unset. */
function witnessed(one: Rotation, { self, crypto, nowMs }: LedgerContext): Rotation {
  const atMs = Math.max(nowMs, one.body.atMs)
  return { ...one, witnesses: [{ by: self, atMs, signature: crypto.sign(witnessStatement(one.id, atMs)) }] }
}

/** This node's statement, and the earliest of other members. */
function retainedWitnesses({ witnesses }: Rotation, admission: Admission, self: PeerId): Witness[] {
  const sorted = witnesses
    .filter(({ by }) => isAdmitted(admission, by))
    .sort((a, b) => Number(b.by === self) - Number(a.by === self) || a.atMs - b.atMs)
  const firsts = sorted.filter((one) => sorted.find(({ by }) => by === one.by) === one)
  return firsts.slice(0, LEDGER_LIMITS.witnesses)
}

function checkSignatures({ id, body, signature, witnesses }: Rotation, context: LedgerContext): void {
  const isSigned = (one: Witness): boolean =>
    context.crypto.verify(one.by, witnessStatement(id, one.atMs), one.signature)
  const statements = [{ by: body.issuer, atMs: body.atMs, signature }, ...witnesses]
  if (id === rotationIdOf(body, context) && statements.every(isSigned)) return
  throw new CairnError(
    'BAD_MESSAGE',
    'malformed message: a change of the network secret has a wrong signature'
  )
}
