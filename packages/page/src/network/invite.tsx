/** Dialog with a new invite: a message for a friend, or else the join command and its QR code. */

import { networkKind } from '@cairn/core'
import { Plus, UserPlus } from 'lucide'
import { useAction, useLoaded } from '../controls/action.tsx'
import { Copyable } from '../controls/copyable.tsx'
import { Dialog, openDialog } from '../controls/dialog.tsx'
import type { Action } from '../controls/menu.tsx'
import { api } from '../state/api.ts'
import { loadExtras } from '../state/load-extras.ts'
import { isLocal } from '../state/local.ts'
import { node } from '../state/state.ts'
import { connected } from '../state/unlock.ts'
import { inviteMessage, isLocalInvite, joinCommand } from '../text/invite.ts'
import { moment } from '../text/times.ts'
import { configure } from './computer.tsx'

/** Quiet zone around the QR code, in modules. Some cameras need it (ISO/IEC 18004, 9.1). */
const QUIET_ZONE = 4

const isAmongFriends = (): boolean =>
  node.value !== undefined && networkKind(node.value.network) === 'friends'

export function inviteAction(): Action {
  const [label, icon] = isAmongFriends() ? ['Invite a friend', UserPlus] : ['Add a node', Plus]
  return { label, icon, run: () => openDialog(<Invite title={label} />) }
}

/** The invite of a network that anyone may join is only its address, and has no limits. */
async function createInvite(): Promise<{ invite: string; untilMs?: number }> {
  const client = connected()
  if ((await client.node()).network.open) return { invite: await client.invite() }
  const { invite, expiresMs } = await api<{ invite: string; expiresMs: number }>('POST', 'invites', {
    once: true
  })
  return { invite, untilMs: expiresMs }
}

function Invite({ title }: { title: string }) {
  const { value: { invite, untilMs } = {}, failure, reload } = useLoaded(createInvite, [])
  const isLoopbackOnly = invite?.split(',').every((address) => /^\/(ip4\/127\.|ip6\/::1\/)/.test(address))
  return (
    <Dialog title={title}>
      {isLoopbackOnly && <Unreachable onChange={reload} />}
      {!isLoopbackOnly && isAmongFriends() && invite !== undefined && isLocalInvite(invite) && (
        <p class="warn">
          This invite works only in your local network. For a friend elsewhere, a machine with a public
          address must be online. This one gets its address under Nodes, in its settings.
        </p>
      )}
      {failure}
      {invite !== undefined && (
        <>
          {untilMs !== undefined && isAmongFriends() ? (
            <Copyable label="Send this message" rows={12} text={inviteMessage(invite, untilMs)} />
          ) : (
            <>
              <Copyable label="Run this on the new computer" rows={5} text={joinCommand(invite)} />
              <QrCode text={invite} />
            </>
          )}
          <p class="soft small">
            {untilMs !== undefined && `This invite admits one computer, until ${moment(untilMs)}. `}
            Send it privately. Whoever uses it can read all unencrypted data, and invite others.
          </p>
        </>
      )}
    </Dialog>
  )
}

function Unreachable({ onChange }: { onChange(): void }) {
  const { run, isBusy, status } = useAction(onChange)
  return (
    <>
      <p class="warn">
        Other machines can't reach this node yet.
        {!isLocal.value && ' To change that, open Cairn on its own machine.'}
      </p>
      {isLocal.value && (
        <button type="button" disabled={isBusy} onClick={() => run(() => configure({ address: '' }))}>
          Restart, and let other machines connect
        </button>
      )}
      {status}
    </>
  )
}

function QrCode({ text }: { text: string }) {
  const { value: extras, failure } = useLoaded(loadExtras, [])
  if (extras === undefined) return failure || null
  const rows = extras.encodeQR(text, 'raw', { border: QUIET_ZONE })
  const path = rows
    .flatMap((row, y) => row.flatMap((dark, x) => (dark ? [`M${x} ${y}h1v1h-1z`] : [])))
    .join('')
  return (
    <svg
      class="qr"
      viewBox={`0 0 ${rows.length} ${rows.length}`}
      role="img"
      aria-label="The invite as a QR code"
    >
      <path d={path} />
    </svg>
  )
}
