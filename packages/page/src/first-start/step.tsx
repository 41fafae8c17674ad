/** The frame of one step: its heading, its fields, a failure and the buttons. */
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { type Fields, onSubmit } from '../controls/action.tsx'
import { type Explanation, explainRefusal } from '../text/first-start.ts'
import { printable } from '../text/printable.ts'
import type { Refusal } from './requests.ts'

interface StepProps {
  title: string
  children?: ComponentChildren
  /** The label of the button that submits. */
  action?: string
  /** A failure is shown, and the step stays. */
  submit?(field: Fields): unknown
  /** Shown while `submit` runs. */
  progress?: string | undefined
  back?: (() => void) | undefined
  /** The failure of a later step, which has led back to this one. */
  refusal?: Refusal | undefined
}

export function Step({ title, children, action, submit, progress, back, refusal }: StepProps) {
  const heading = useRef<HTMLHeadingElement>(null)
  const [{ isBusy, failure }, setState] = useState<{ isBusy?: boolean; failure?: Refusal | undefined }>({
    failure: refusal
  })
  // A screen reader announces the step, and Tab leads to its first field.
  useLayoutEffect(() => heading.current?.focus(), [])
  const send = onSubmit(async (field) => {
    if (isBusy) return
    setState({ isBusy: true })
    try {
      await submit?.(field)
      setState({})
    } catch (error) {
      setState({ failure: error as Refusal })
    }
  })
  return (
    <form class="card stack" onSubmit={send}>
      <h1 ref={heading} tabIndex={-1}>
        {title}
      </h1>
      {children}
      <p role="status" class="soft">
        {isBusy ? progress : null}
      </p>
      {failure && (
        <div class="trouble" role="alert">
          <Explained {...explainRefusal(failure)} />
        </div>
      )}
      {action !== undefined && (
        <div class="buttons">
          {back && (
            <button type="button" onClick={back} disabled={isBusy}>
              Back
            </button>
          )}
          {/* a disabled button would lose the focus */}
          <button type="submit" class="primary" aria-disabled={isBusy}>
            {action}
          </button>
        </div>
      )}
    </form>
  )
}

export function Explained({ text, details }: Explanation) {
  return (
    <>
      <p>{printable(text)}</p>
      {details !== undefined && (
        <details class="small">
          <summary>Details</summary>
          {printable(details)}
        </details>
      )}
    </>
  )
}
