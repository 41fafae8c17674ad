/** Root view of the first-start page: the order of its steps. Nothing is stored before the last one. */
import type { FirstStartChoice, FirstStartState, FirstStartWarning } from '@cairn/blocks'
import { render } from 'preact'
import { useState } from 'preact/hooks'
import { useLoaded } from './controls/action.tsx'
import { ACTIONS, Details, type Path, Welcome } from './first-start/details.tsx'
import { ConfirmPhrase, ShowPhrase } from './first-start/phrase.tsx'
import { check, finish, loadState, type Refusal, start } from './first-start/requests.ts'
import { Explained, Step } from './first-start/step.tsx'
import { explainRefusal, explainWarning, isInviteRefused } from './text/first-start.ts'

type Position =
  | { type: 'welcome' }
  | { type: 'details'; path: Path; earlier?: FirstStartChoice; refusal?: Refusal }
  | { type: 'phrase' | 'confirm'; choice: FirstStartChoice }
  | { type: 'started'; warnings: FirstStartWarning[] }

function Steps({ state }: { state: FirstStartState }) {
  const { phrase, warnings } = state
  const [at, go] = useState<Position>(warnings ? { type: 'started', warnings } : { type: 'welcome' })
  // After a failed start, a person who corrects the invite is not asked for the words again.
  const [isConfirmed, setConfirmed] = useState(false)
  const startNode = async (choice: FirstStartChoice): Promise<void> => {
    const warnings = await start(choice)
    if (warnings.length === 0) await finish()
    else go({ type: 'started', warnings })
  }
  if (at.type === 'welcome') return <Welcome choose={(path) => go({ type: 'details', path })} />
  if (at.type === 'started') return <Started warnings={at.warnings} />
  if (at.type === 'details') {
    const isLast = at.path === 'replace' || isConfirmed
    const next = (choice: FirstStartChoice) => check(choice).then(() => go({ type: 'phrase', choice }))
    return (
      <Details
        path={at.path}
        defaults={state}
        earlier={at.earlier}
        refusal={at.refusal}
        isLast={isLast}
        submit={isLast ? startNode : next}
        back={() => go({ type: 'welcome' })}
      />
    )
  }
  const { choice } = at
  const toDetails = () => go({ type: 'details', path: choice.type, earlier: choice })
  if (at.type === 'phrase')
    return <ShowPhrase phrase={phrase} submit={() => go({ type: 'confirm', choice })} back={toDetails} />
  return (
    <ConfirmPhrase
      phrase={phrase}
      action={ACTIONS[choice.type]}
      submit={() => {
        setConfirmed(true)
        // Only joining shows that an invite was used, because that is what uses it.
        return startNode(choice).catch((refusal: Refusal) => {
          if (!isInviteRefused(refusal)) throw refusal
          go({ type: 'details', path: choice.type, earlier: choice, refusal })
        })
      }}
      back={isConfirmed ? toDetails : () => go({ type: 'phrase', choice })}
    />
  )
}

function Started({ warnings }: { warnings: readonly FirstStartWarning[] }) {
  return (
    <Step title="Cairn is running" action="Go to my backups" submit={finish}>
      {warnings.map((warning) => (
        <div key={warning.step}>
          <Explained {...explainWarning(warning)} />
        </div>
      ))}
    </Step>
  )
}

function Page() {
  const { value: state, error } = useLoaded(loadState, [])
  return (
    <main class="first-start">
      <p class="brand">
        <img src="/page/icon.svg" width={26} height={26} alt="" />
        Cairn
      </p>
      {state && <Steps state={state} />}
      {error && (
        <Step title="Cairn cannot be set up here">
          <Explained {...explainRefusal(error)} />
        </Step>
      )}
      {!state && !error && <p class="soft late">Waiting for Cairn…</p>}
    </main>
  )
}

const container = document.getElementById('page') as HTMLElement
container.replaceChildren() // removes the note for old browsers
render(<Page />, container)
