/** The pins that retain the losing side of a fork (`refs/rules/fork-retention.ts` in the core). */
import {
  acceptanceFields,
  CairnError,
  claimsAnew,
  counted,
  encodeFields,
  type ForkState,
  fieldKey,
  forkPinTerms,
  forkStatesToRetain,
  fromRefName,
  internalRefKind,
  knownEntry,
  type RefRecord,
  recordType,
  resolvesOtherForks
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import { pinOf } from '../claims/pin-record.ts'
import { type LossScanDeps, withLossScan } from './loss-scan.ts'
import { change, createPinsState, type PinUpdatesDeps } from './pin-updates.ts'
import { newPin } from './pins.ts'
import { ask, type RefsState } from './ref-state.ts'

export type ForkPinDeps = PinUpdatesDeps & LossScanDeps

/**
 * Age up to which a pin is left as it is, ms. Pinning walks the whole tree, during which the writers of a
 * busy name overtake the update. Its next attempt must be quick.
 */
const REUSED_MS = 3_600_000

/**
 * Pins what a proposal gives up of a forked name.
 * @throws CairnError if that fails. The proposal must then not be made.
 */
export async function retainForks(state: RefsState, next: RefRecord): Promise<void> {
  const { shell } = state
  let entry = knownEntry(shell.core.refs, next.id)
  const best = entry?.best?.record
  if (best === undefined || internalRefKind(next.name) !== undefined || recordType(best) === 'pin') return
  const localForks = () => entry?.forks.map(({ record }) => record) ?? []
  if (resolvesOtherForks(best, next, localForks())) {
    entry = (await ask<'ref-read-finished'>(state, { type: 'ref-read', id: next.id, latest: true })).entry
    if (resolvesOtherForks(entry.best?.record ?? best, next, localForks())) throw unknownFork(next)
  }
  const forks = localForks()
  if (forks.length === 0) return
  try {
    for (const one of forkStatesToRetain({ best, forks }, next)) await pinDiscardedFork(shell, one)
  } catch (cause) {
    if (!CairnError.is(cause)) throw cause
    const outcome = `${fromRefName(next.name)} was not changed, because the other side of its fork`
    throw new CairnError(cause.code, `${outcome} cannot be retained: ${cause.message}`, {
      hint: cause.shellHint ?? 'start all nodes, and repeat the command',
      cause
    })
  }
}

function unknownFork({ name }: RefRecord): CairnError {
  const key = fieldKey('resolvedForks')
  const message = `${fromRefName(name)} was not changed: its metadata ${key} lists an unknown fork`
  return new CairnError('BAD_REQUEST', message, { hint: 'read the name again, and list only its own forks' })
}

/**
 * Pins a state from the losing side of a fork for a limited time, so that the user can still restore it. The
 * pin covers the blocks that still exist.
 * @throws CairnError UNREACHABLE if an offline node may have more of them
 */
export function pinDiscardedFork(shell: ForkPinDeps, forked: ForkState): Promise<void> {
  const root = CID.decode(forked.root)
  const terms = forkPinTerms(forked)
  return withLossScan(shell, {}, async (scan) => {
    await change(createPinsState(shell), { root, name: terms.name }, async (now) => {
      const known = now && pinOf(now)
      // The user may have made the pin permanent.
      if (known && (known.lifetimeMs === 0 || Math.abs(Date.now() - known.createdMs) < REUSED_MS))
        return known
      await scan.add([root])
      if (scan.count() > 0) shell.log('warn', `${terms.name} has lost ${counted(scan.count(), 'block')}`)
      if (scan.isLost(root)) return undefined
      const pin = {
        ...(await newPin(shell, root, { isLost: scan.isLost })),
        ...terms,
        replicas: forked.replicas
      }
      // The acceptance lets the pin claim an incomplete tree. The loss is older than the pin, so it is no
      // alarm.
      const damage = scan.count() === 0 ? {} : encodeFields(acceptanceFields(scan.lost()))
      return { pin, digests: undefined, claims: { ...claimsAnew(now), ...damage } }
    })
  })
}
