/**
 * Entry of the recovery phrase. The key that is derived from it is never sent or stored, and is dropped on
 * reload or sign-out.
 */
import { secretOf } from '@cairn/client'
import { KeyRound, Lock } from 'lucide'
import type { Fields } from '../controls/action.tsx'
import { Dialog, openDialog } from '../controls/dialog.tsx'
import { Icon } from '../controls/icon.tsx'
import { Empty } from '../controls/layout.tsx'
import { ActionButton } from '../controls/menu.tsx'
import { loadNames } from '../state/names.ts'
import { encryptionKey } from '../state/state.ts'

async function unlock(field: Fields): Promise<void> {
  encryptionKey.value = secretOf(field('phrase'))
  await loadNames()
}

function open(title: string): Promise<void> {
  return openDialog(
    <Dialog title={title} action="Unlock" submit={unlock}>
      <label>
        Recovery phrase
        <input name="phrase" type="password" autocomplete="off" required />
      </label>
      <p class="soft small">The phrase stays in this tab's memory, and is not sent to any node.</p>
      {!isSecureContext && (
        <p class="warn small">This page came over plain HTTP. Use it only on a trusted network.</p>
      )}
    </Dialog>
  )
}

const UNLOCK = { label: 'Unlock', icon: KeyRound, run: () => open('Unlock encrypted files') }

export const unlockToUpload = () => open('Unlock to encrypt your upload')
export const unlockToCreateBucket = () => open('Unlock to encrypt the bucket')

export function UnlockBanner() {
  const isLocked = encryptionKey.value === undefined
  return (
    <div class="banner">
      <Icon of={Lock} />
      <p>{isLocked ? 'Some items are encrypted.' : 'Some items need another recovery phrase.'}</p>
      <ActionButton action={UNLOCK} />
    </div>
  )
}

export function UnlockPage() {
  const isLocked = encryptionKey.value === undefined
  return (
    <div class="card locked">
      <Empty icon={Lock} title={isLocked ? 'This is encrypted' : 'That phrase does not open this'}>
        Enter its recovery phrase to open it in this browser.
      </Empty>
      <ActionButton action={UNLOCK} class="primary" />
    </div>
  )
}
