/** Entry of the recovery phrase. It is never stored, and goes only to this computer's node, on request. */
import { hideName } from '@cairn/blocks'
import { counted, sized } from '@cairn/core'
import { KeyRound, Lock } from 'lucide'
import { type Fields, useAction } from '../controls/action.tsx'
import { confirmed, Dialog, openDialog, useClose } from '../controls/dialog.tsx'
import { Icon } from '../controls/icon.tsx'
import { Empty } from '../controls/layout.tsx'
import { ActionButton } from '../controls/menu.tsx'
import { loadExtras } from '../state/load-extras.ts'
import { isLocal, local } from '../state/local.ts'
import { loadNames, lockedByWriter, type NameEntry } from '../state/names.ts'
import { encryptionKey, peers, token } from '../state/state.ts'
import { notify } from '../state/tasks.ts'
import { unlock } from '../state/unlock.ts'
import { printable } from '../text/printable.ts'
import { confirmPhrase } from './phrase.tsx'

/** Any name would do. The node compares its ciphertext with that under its own key. */
const SAMPLE = 'sample'

async function submit(field: Fields): Promise<void> {
  const secret = (await loadExtras()).secretOf(field('phrase'))
  await unlock(secret, { isRemembered: field('remember') !== '' })
  await loadNames()
  if (!isLocal.value) return
  const sample = { plain: SAMPLE, hidden: `${await hideName(secret, SAMPLE)}` }
  const offer = {
    title: 'Use this phrase on this computer?',
    text: 'This computer does not have that key, so it cannot restore its backups or continue them.',
    action: 'Use this phrase'
  }
  if ((await local('may-use-phrase', { sample })).mayUse && (await confirmed(offer)))
    await adoptPhrase(field('phrase'))
}

/** Makes a phrase that of this computer, and unlocks with it. */
export async function adoptPhrase(phrase: string): Promise<void> {
  const secret = (await loadExtras()).secretOf(phrase)
  const { isComplete } = await local('use-phrase', { phrase })
  await unlock(secret, { isRemembered: true })
  await loadNames()
  const later = isComplete ? '' : ' Some backups may appear only when more computers are online.'
  notify(`This computer now uses that phrase.${later}`)
}

export function PhraseField() {
  return (
    <label>
      Recovery phrase
      <input name="phrase" type="password" autocomplete="off" required />
    </label>
  )
}

/** A node that was started in a terminal has no phrase until somebody asks for one. */
function NewPhrase() {
  const { run, isBusy, status } = useAction()
  const close = useClose()
  const create = async (): Promise<void> => {
    if (!(await confirmPhrase())) return
    if (encryptionKey.value !== undefined) return close()
    throw new Error('this computer has a phrase already. Open Cairn again to unlock without it')
  }
  return (
    <>
      <button type="button" disabled={isBusy} onClick={() => run(create)}>
        I have no phrase yet
      </button>
      {status}
    </>
  )
}

function open(title: string): Promise<void> {
  return openDialog(
    <Dialog title={title} action="Unlock" submit={submit}>
      <PhraseField />
      {token.value !== undefined && (
        <label class="choice">
          <input name="remember" type="checkbox" />
          Stay unlocked until I sign out
        </label>
      )}
      <p class="soft small">
        The phrase is not sent to any node. On a machine that has the key, opening Cairn unlocks without it.
        {!isLocal.value && ' If you have no phrase yet, create one there, under Access.'}
      </p>
      {isLocal.value && encryptionKey.value === undefined && <NewPhrase />}
      {!isSecureContext && (
        <p class="warn small">This page came over plain HTTP. Use it only on a trusted network.</p>
      )}
    </Dialog>
  )
}

export const UNLOCK = { label: 'Unlock', icon: KeyRound, run: () => open('Unlock encrypted files') }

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

export function UnlockPage() {
  const isLocked = encryptionKey.value === undefined
  return (
    <div class="card locked">
      <Empty icon={Lock} title={isLocked ? 'This is encrypted' : 'That phrase does not open this'}>
        Enter its recovery phrase, or open Cairn on a machine that has the key.
      </Empty>
      <ActionButton action={UNLOCK} class="primary" />
    </div>
  )
}
