/** The card of the recovery phrase: lock and unlock, and on the node's machine, show or correct it. */
import { isPersonal } from '@cairn/core'
import { Eye, Lock, Pencil } from 'lucide'
import { Dialog, openDialog } from '../controls/dialog.tsx'
import { type Action, ActionButton } from '../controls/menu.tsx'
import { confirmPhrase, PhraseWords } from '../names/phrase.tsx'
import { adoptPhrase, PhraseField, UNLOCK } from '../names/unlock.tsx'
import { loadExtras } from '../state/load-extras.ts'
import { isLocal, local } from '../state/local.ts'
import { encryptionKey, node } from '../state/state.ts'
import { runTask } from '../state/tasks.ts'
import { lock } from '../state/unlock.ts'

const LOCK: Action = { label: 'Lock', icon: Lock, run: lock }
const SHOW: Action = { label: 'Show the phrase', icon: Eye, run: () => runTask('Showing the phrase', show) }
const CORRECT: Action = { label: 'Enter another phrase', icon: Pencil, run: () => openDialog(<Correction />) }

/** The node gives out a phrase only until it is confirmed. Later, only an unlocked browser can show it. */
async function show(): Promise<undefined> {
  const { phrase: unseen } = await local('phrase', {})
  if (unseen !== undefined) return void (await confirmPhrase())
  const { phraseOf } = await loadExtras()
  if (encryptionKey.value === undefined) throw new Error('this page is locked. Open Cairn again to unlock it')
  void openDialog(
    <Dialog title="Your recovery phrase">
      <p>Anyone who has these words can read your encrypted data.</p>
      <PhraseWords words={phraseOf(encryptionKey.value).split(' ')} />
    </Dialog>
  )
}

function Correction() {
  return (
    <Dialog title={CORRECT.label} action="Use this phrase" submit={(field) => adoptPhrase(field('phrase'))}>
      <p>
        This computer then restores and continues the backups of that phrase. It can change its phrase only
        while it has stored nothing under the present one.
      </p>
      <PhraseField />
    </Dialog>
  )
}

export function KeyCard() {
  return (
    <section class="card" aria-label="Your encryption key">
      <div class="toolbar">
        <h2>Recovery phrase</h2>
        <ActionButton action={encryptionKey.value === undefined ? UNLOCK : LOCK} />
      </div>
      <div class="padded stack">
        <p class="soft">
          Its 24 words open everything that was encrypted with your key, on any machine. If you lose them and
          the machine, nobody can recover that data.
          {!isLocal.value && ' To write them down, open Cairn on the machine that has the key.'}
        </p>
        {isLocal.value && (
          <div class="buttons">
            <ActionButton action={SHOW} />
            {node.value && isPersonal(node.value.network) && <ActionButton action={CORRECT} />}
          </div>
        )}
      </div>
    </section>
  )
}
