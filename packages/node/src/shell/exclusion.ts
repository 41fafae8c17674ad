/**
 * Explanations for both sides of an expulsion or a lockout. To each side the other looks offline, but neither
 * waiting nor `cairn recover` is the remedy.
 */
import { CairnError, credibleRefusal, isLockedOut, isPeerOnline, type PeerId } from '@cairn/core'
import { exclusionError } from '../net/handshake-errors.ts'
import type { NodeRefs } from './names.ts'
import type { RefName } from './reads.ts'
import type { Shell } from './shell.ts'

export type ExclusionDeps = Pick<Shell, 'privateNetwork' | 'core' | 'nameOf'>

/** Why the other nodes refuse this one, if they do. */
export function ownExclusion({ privateNetwork, core, nameOf }: ExclusionDeps): CairnError | undefined {
  const { roster } = core
  if (privateNetwork === undefined || roster === undefined) return undefined
  const admission = privateNetwork.gatekeeper.admission()
  const refusal = credibleRefusal(privateNetwork.refusals, {
    admission,
    roster,
    isOnline: (id) => isPeerOnline(core.holders, id)
  })
  return refusal && exclusionError(nameOf(refusal.by), refusal.reason, admission.readmits)
}

/** Names the exclusion as the cause of a missing quorum. The code stays, for callers that fall back on it. */
export function withExclusion<T>(shell: ExclusionDeps, error: T): T | CairnError {
  const exclusion = CairnError.is(error, 'TOO_FEW_REPLICAS') ? ownExclusion(shell) : undefined
  if (exclusion === undefined) return error
  const hint = exclusion.shellHint as string
  return new CairnError('TOO_FEW_REPLICAS', `no quorum: ${exclusion.message}`, { hint, cause: error })
}

/** The same refs, whose errors name an exclusion of this node, or a lockout of the ref's voters. */
export function explainingExclusion(
  refs: NodeRefs,
  shell: ExclusionDeps & Pick<Shell, 'id' | 'home'>
): NodeRefs {
  const explain = (error: unknown, ref?: RefName): never => {
    if (!CairnError.is(error, 'TOO_FEW_REPLICAS')) throw error
    const voters = (ref && refs.local(ref))?.electorate.map(({ peer }) => peer)
    const lockout = lockoutText(shell, voters)
    const hint = `some nodes are ${lockout}`
    throw withExclusion(
      shell,
      lockout === undefined ? error : new CairnError(error.code, error.message, { hint })
    )
  }
  return {
    ...refs,
    get: (ref, options) => refs.get(ref, options).catch((error) => explain(error, ref)),
    set: (name, update, by, options) =>
      refs.set(name, update, by, options).catch((error) => explain(error, { owner: (by ?? shell).id, name })),
    list: (owner, options) => refs.list(owner, options).catch(explain),
    page: (owners, selection, options) => refs.page(owners, selection, options).catch(explain)
  }
}

/**
 * What happened to those of `nodes` that a revocation locked out, and the remedy. Undefined for none.
 * @param nodes default: those that were on this node's roster at the time
 */
export function lockoutText(
  { privateNetwork, home }: Pick<Shell, 'privateNetwork' | 'home'>,
  nodes?: readonly PeerId[]
): string | undefined {
  if (privateNetwork === undefined) return undefined
  const { gatekeeper, formerNames } = privateNetwork
  const forgotten = new Set(home.forgotten.ids())
  const names = (nodes ?? [...formerNames.keys()])
    .filter((id) => isLockedOut(gatekeeper.admission(), id) && !forgotten.has(id))
    .map((id) => formerNames.get(id) ?? id)
  if (names.length === 0) return undefined
  return (
    'locked out, because the network secret was replaced on a node that did not know them: ' +
    `${names.sort().join(', ')}. Restart each with cairn join INVITE, using a new invite`
  )
}
