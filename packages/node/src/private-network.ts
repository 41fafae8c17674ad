/** Wiring of a private network's admission ledger to the handshake and the core. */
import { CairnError } from '@cairn/core'
import { withinLimit } from './base/shutdown.ts'
import type { Startup } from './base/startup.ts'
import { openGatekeeper } from './home/gatekeeper.ts'
import { type Credentials, isByInvite } from './home/network.ts'
import { redeemInvite } from './names/invites.ts'
import type { PrivateAdmission } from './net/private-handshake.ts'
import { type ExclusionDeps, ownExclusion } from './shell/exclusion.ts'
import type { Shell } from './shell/shell.ts'

type PrivateNetworkDeps = Pick<Shell, 'network' | 'refs'>

/** The wait for an answer from the nodes that a restarted node was told to join, ms. */
const ANSWER_MS = 1_000

/** Undefined unless the credentials are those of a private network. */
export async function openPrivateAdmission(
  credentials: Credentials,
  {
    home,
    log,
    wallClock,
    running
  }: Pick<Shell, 'home' | 'log' | 'wallClock'> & { running: Startup<PrivateNetworkDeps> }
): Promise<PrivateAdmission | undefined> {
  const { id } = credentials
  if (id === undefined || !isByInvite(credentials)) return undefined
  return {
    gatekeeper: await openGatekeeper(home, id, { readmits: credentials.personal === true }),
    refusals: new Map(),
    redeem: async (once, peer) => await redeemInvite(running.get(), once, peer),
    checkClock: wallClock.check,
    log: (text) => log('warn', text)
  }
}

/** Tells the core who the members are, now and after each change. */
export function followLedger(
  shell: Pick<Shell, 'privateNetwork' | 'core' | 'dispatch' | 'log' | 'nameOf'>
): void {
  if (shell.privateNetwork === undefined) return
  const { gatekeeper, formerNames } = shell.privateNetwork
  let before = gatekeeper.admission()
  const apply = (): void => {
    const { members, expelled, current } = gatekeeper.admission()
    for (const id of expelled)
      if (!before.expelled.has(id)) shell.log('info', `${shell.nameOf(id)} was expelled`)
    if (current[0]?.id !== before.current[0]?.id) shell.log('info', 'the network secret was replaced')
    before = gatekeeper.admission()
    for (const id of shell.core.roster?.nodes.keys() ?? [])
      if (!gatekeeper.admits(id)) formerNames.set(id, shell.nameOf(id))
    if (members !== undefined) shell.dispatch({ type: 'admit-only', members, expelled })
  }
  apply()
  gatekeeper.onChange(apply)
}

/**
 * A warning if a node at these addresses refuses this one. The refusal is unproven, and may come from a
 * stolen node, so it never stops the start.
 */
export async function refusalAt(
  addresses: readonly string[],
  shell: ExclusionDeps & Pick<Shell, 'transport'>
): Promise<string | undefined> {
  const { transport, privateNetwork } = shell
  if (privateNetwork === undefined || addresses.length === 0) return undefined
  let refusal: CairnError | undefined
  const dial = transport.dial(addresses).catch((error: unknown) => {
    // After any other failure the core dials again, and logs the result.
    if (CairnError.is(error, 'WRONG_SECRET') || CairnError.is(error, 'WRONG_VERSION')) refusal = error
  })
  await withinLimit(dial, ANSWER_MS)
  refusal ??= ownExclusion(shell) // the nodes of an invite are dialled one by one
  return refusal && `NOT joined: ${refusal.message}; ${refusal.shellHint}`
}
