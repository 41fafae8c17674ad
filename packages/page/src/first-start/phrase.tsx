/** The recovery phrase: shown, and then partly typed back from paper. */
import { useState } from 'preact/hooks'
import type { Fields } from '../controls/action.tsx'
import { STARTING, VERBATIM } from './details.tsx'
import { Step } from './step.tsx'

/** The phrase is cut into this many parts, and one word of each is asked for. */
const CHECKED_WORDS = 3

interface PhraseProps {
  phrase: string
  submit(): unknown
  back(): void
}

export function ShowPhrase({ phrase, submit, back }: PhraseProps) {
  return (
    <Step title="Write down your recovery phrase" action="I have written it down" submit={submit} back={back}>
      <p>
        If this computer is lost, <strong>only these 24 words bring your files back.</strong> Nobody can reset
        them. Write them on paper, with their numbers, and keep that away from this computer.
      </p>
      <ol class="words" aria-label="Recovery phrase" translate={false}>
        {phrase.split(' ').map((word, i) => (
          <li key={i}>{word}</li>
        ))}
      </ol>
      <p class="soft">Anyone who has the words can read your backups.</p>
    </Step>
  )
}

export function ConfirmPhrase({ phrase, action, submit, back }: PhraseProps & { action: string }) {
  const words = phrase.split(' ')
  const [numbers] = useState(() =>
    Array.from(
      { length: CHECKED_WORDS },
      (_, part) => 1 + Math.floor(((part + Math.random()) * words.length) / CHECKED_WORDS)
    )
  )
  const confirm = (field: Fields): unknown => {
    const wrong = numbers.find((number) => field(`word${number}`).toLowerCase() !== words[number - 1])
    if (wrong === undefined) return submit()
    throw new Error(`That is not word ${wrong}. Go back, and compare your paper with the phrase.`)
  }
  return (
    <Step title="Check your paper" action={action} progress={STARTING} submit={confirm} back={back}>
      <p class="soft">Type these words of your recovery phrase.</p>
      {numbers.map((number) => (
        <label key={number}>
          Word {number}
          <input name={`word${number}`} required {...VERBATIM} />
        </label>
      ))}
    </Step>
  )
}
