/** An encrypted backup is worthless without its recovery phrase, so the first one has it written down. */
import { useState } from 'preact/hooks'
import type { Fields } from '../controls/action.tsx'
import { Dialog, openDialog } from '../controls/dialog.tsx'
import { loadExtras } from '../state/load-extras.ts'
import { local } from '../state/local.ts'
import { loadNames } from '../state/names.ts'
import { unlock } from '../state/unlock.ts'

export function PhraseWords({ words }: { words: readonly string[] }) {
  return (
    <ol class="phrase-words">
      {words.map((one, i) => (
        <li key={i}>{one}</li>
      ))}
    </ol>
  )
}

function PhraseDialog({ words, onConfirmed }: { words: readonly string[]; onConfirmed(): void }) {
  const [isShown, setShown] = useState(true)
  const submit = async (field: Fields) => {
    setShown(!isShown)
    if (isShown) return 'stay'
    if (field('first').toLowerCase() !== words[0] || field('last').toLowerCase() !== words.at(-1))
      throw new Error('those are not the words. Compare your paper with the phrase')
    const { secretOf } = await loadExtras()
    await local('confirm-phrase', {})
    await unlock(secretOf(words.join(' ')), { isRemembered: true })
    await loadNames()
    return onConfirmed()
  }
  const word = (name: string, label: string) => (
    <label key={name}>
      {label}
      <input name={name} required autocomplete="off" autocapitalize="none" spellcheck={false} />
    </label>
  )
  return (
    <Dialog
      title="Your recovery phrase"
      action={isShown ? 'I have written it down' : 'Confirm'}
      submit={submit}
    >
      {isShown ? (
        <>
          <p>
            Write these words down in order, on paper. If this machine is lost, nobody can restore your
            backups without them.
          </p>
          <PhraseWords words={words} />
        </>
      ) : (
        <>
          <p>Type two words from your paper.</p>
          {word('first', 'First word')}
          {word('last', 'Last word')}
        </>
      )}
    </Dialog>
  )
}

/** Resolves with false if the user has declined. */
export async function confirmPhrase(): Promise<boolean> {
  const { phrase } = await local('phrase', {})
  let isConfirmed = phrase === undefined
  const onConfirmed = (): void => {
    isConfirmed = true
  }
  if (phrase !== undefined)
    await openDialog(<PhraseDialog words={phrase.split(' ')} onConfirmed={onConfirmed} />)
  return isConfirmed
}
