/** Wiring of a private network's admission ledger to the handshake and the core. */
import { openGatekeeper } from './home/gatekeeper.ts'
import { redeemInvite } from './names/invites.ts'
import type { Credentials } from './net/admission.ts'
import type { PrivateAdmission } from './net/private-handshake.ts'
import type { Shell } from './shell/shell.ts'

/** Undefined unless the credentials are those of a private network. */
export async function openPrivateAdmission(
  { id, secret, invite }: Credentials,
  { home, log, there }: Pick<Shell, 'home' | 'log'> & { there(): Shell }
): Promise<PrivateAdmission | undefined> {
  if (id === undefined || (secret === undefined && invite === undefined)) return undefined
  return {
    gatekeeper: await openGatekeeper(home, id),
    expulsion: {},
    redeem: async (once, peer) => await redeemInvite(there(), once, peer),
    log: (text) => log('warn', text)
  }
}

/** Tells the core who the members are, now and after each change. */
export function followLedger(shell: Pick<Shell, 'privateNetwork' | 'dispatch' | 'log' | 'nameOf'>): void {
  const gatekeeper = shell.privateNetwork?.gatekeeper
  if (gatekeeper === undefined) return
  let before = gatekeeper.admission()
  const apply = (): void => {
    const { members, expelled, current } = gatekeeper.admission()
    for (const id of expelled)
      if (!before.expelled.has(id)) shell.log('info', `${shell.nameOf(id)} was expelled`)
    if (current[0]?.id !== before.current[0]?.id) shell.log('info', 'the network secret was replaced')
    before = gatekeeper.admission()
    if (members !== undefined) shell.dispatch({ type: 'admit-only', members, expelled })
  }
  apply()
  gatekeeper.onChange(apply)
}
