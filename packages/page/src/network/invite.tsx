/** Dialog for adding a node: the join command and its QR code. */

import encodeQR from 'qr'
import { useLoaded } from '../controls/action.tsx'
import { Copyable } from '../controls/copyable.tsx'
import { Dialog } from '../controls/dialog.tsx'
import { node } from '../state/state.ts'
import { connected } from '../state/unlock.ts'

/** Quiet zone around the QR code, in modules. Some cameras need it (ISO/IEC 18004, 9.1). */
const QUIET_ZONE = 4

export function Invite() {
  const { value: invite, failure } = useLoaded(() => connected().invite(), [])
  const isLoopbackOnly = node.value?.addresses.every((address) => /^\/(ip4\/127\.|ip6\/::1\/)/.test(address))
  return (
    <Dialog title="Add a node">
      {isLoopbackOnly && (
        <p class="warn">
          Other machines can't reach this node yet: stop it, and start it with{' '}
          <code>cairn start --listen 0.0.0.0:4001</code>
        </p>
      )}
      {failure}
      {invite !== undefined && (
        <>
          <Copyable label="Run this on the new computer" rows={5} text={`cairn join '${invite}'`} />
          <QrCode text={invite} />
          <p class="soft small">
            Keep this invite secret. Anyone who has it can join, read all unencrypted data and invite others.
          </p>
        </>
      )}
    </Dialog>
  )
}

function QrCode({ text }: { text: string }) {
  const rows = encodeQR(text, 'raw', { border: QUIET_ZONE })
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
