/** Entry of the recovery phrase. It is never sent or stored. */
import { secretOf } from '@cairn/client'
import { counted, sized } from '@cairn/core'
import { KeyRound, Lock } from 'lucide'
import type { Fields } from '../controls/action.tsx'
import { Dialog, openDialog } from '../controls/dialog.tsx'
import { Icon } from '../controls/icon.tsx'
import { Empty } from '../controls/layout.tsx'
import { ActionButton } from '../controls/menu.tsx'
import { loadNames, lockedByWriter, type NameEntry } from '../state/names.ts'
import { encryptionKey, peers, token } from '../state/state.ts'
import { lock, unlock } from '../state/unlock.ts'
import { printable } from '../text/printable.ts'

async function submit(field: Fields): Promise<void> {
  await unlock(secretOf(field('phrase')), { isRemembered: field('remember') !== '' })
  await loadNames()
}

function open(title: string): Promise<void> {
  return openDialog(
    <Dialog title={title} action="Unlock" submit={submit}>
      <label>
        Recovery phrase
        <input name="phrase" type="password" autocomplete="off" required />
      </label>
      {token.value !== undefined && (
        <label class="choice">
          <input name="remember" type="checkbox" />
          Stay unlocked until I sign out
        </label>
      )}
      <p class="soft small">
        The phrase is not sent to any node. On a machine that has the key, <code>cairn open</code> unlocks
        without it. If you have no phrase yet, <code>cairn key phrase</code> creates one.
      </p>
      {!isSecureContext && (
        <p class="warn small">This page came over plain HTTP. Use it only on a trusted network.</p>
      )}
    </Dialog>
  )
}

const UNLOCK = { label: 'Unlock', icon: KeyRound, run: () => open('Unlock encrypted files') }

export const unlockToUpload = () => open('Unlock to encrypt your upload')
export const unlockToCreateBucket = () => open('Unlock to encrypt the bucket')

function lockedLine(writer: string | undefined, entries: readonly NameEntry[]): string {
  const who = peers.value.find(({ id }) => id === writer)?.name ?? writer ?? 'an unknown node'
  const bytes = entries.reduce((sum, entry) => sum + (entry.bytes ?? 0), 0)
  return `From ${printable(who)}: ${counted(entries.length, 'item')}, ${sized(bytes)}`
}

export function UnlockBanner() {
  const isLocked = encryptionKey.value === undefined
  return (
    <div class="banner">
      <Icon of={Lock} />
      <div>
        <p>{isLocked ? 'Some items are encrypted.' : 'Some items need another recovery phrase.'}</p>
        {[...lockedByWriter.value].map(([writer, entries]) => (
          <p key={writer} class="soft small">
            {lockedLine(writer, entries)}
          </p>
        ))}
      </div>
      <ActionButton action={UNLOCK} />
    </div>
  )
}

export function RecoveryPhrase() {
  const relock = (): Promise<void> => {
    lock()
    return loadNames()
  }
  return (
    <section class="card" aria-label="Your encryption key">
      <div class="toolbar">
        <h2>Recovery phrase</h2>
        <ActionButton
          action={encryptionKey.value === undefined ? UNLOCK : { label: 'Lock', icon: Lock, run: relock }}
        />
      </div>
      <div class="padded">
        <p class="soft">
          Its 24 words open everything that was encrypted with your key, on any machine. If you lose them and
          the machine, nobody can recover that data. To write them down, run <code>cairn key phrase</code>.
        </p>
      </div>
    </section>
  )
}

export function UnlockPage() {
  const isLocked = encryptionKey.value === undefined
  return (
    <div class="card locked">
      <Empty icon={Lock} title={isLocked ? 'This is encrypted' : 'That phrase does not open this'}>
        Enter its recovery phrase, or run <code>cairn open</code> on a machine that has the key.
      </Empty>
      <ActionButton action={UNLOCK} class="primary" />
    </div>
  )
}
