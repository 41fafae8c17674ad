/** Dialog for adding a node: the join command and its QR code. */

import { useRef, useState } from 'preact/hooks'
import encodeQR from 'qr'
import { client, isOwner, node } from '../state/state.ts'
import { selectAll } from './links.tsx'

/** Quiet zone around the QR code, in modules. Some cameras need it (ISO/IEC 18004, 9.1). */
const QUIET_ZONE = 4

export function Invite() {
  const dialog = useRef<HTMLDialogElement>(null)
  const [invite, setInvite] = useState<string>()
  const [error, setError] = useState('')
  if (!isOwner.value) return null
  const open = async (): Promise<void> => {
    dialog.current?.showModal()
    try {
      setInvite(await client.value?.invite())
    } catch (cause) {
      setError((cause as Error).message)
    }
  }
  const isLoopbackOnly =
    node.value?.addresses.every((address) => /^\/(ip4\/127\.|ip6\/::1\/)/.test(address)) === true
  return (
    <>
      <button type="button" class="quiet" onClick={open}>
        Add a node
      </button>
      <dialog ref={dialog} aria-labelledby="invite" onClose={() => setInvite(undefined)}>
        <h2 id="invite">Add a node</h2>
        {isLoopbackOnly && (
          <p class="warn">
            Other machines can't reach this node yet: stop it, and start it with{' '}
            <code>
              cairn start <span class="word">--listen</span> 0.0.0.0:4001
            </code>
          </p>
        )}
        {error !== '' && (
          <p class="bad" role="alert">
            {error}
          </p>
        )}
        {invite !== undefined && (
          <>
            <p>Run this on the new computer:</p>
            <textarea readOnly rows={6} onFocus={selectAll} aria-label="Command">
              {`cairn join '${invite}'`}
            </textarea>
            <QrCode text={invite} />
            <p class="soft small">
              Keep this invite secret. Anyone who has it can join, read all unencrypted data and invite
              others.
            </p>
          </>
        )}
        <button type="button" onClick={() => dialog.current?.close()}>
          Done
        </button>
      </dialog>
    </>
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
