/** Hooks for loading data, for running a user's action with its progress and error, and for shortcuts. */
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { connectionError } from '../state/state.ts'
import { type Report, whileOpen } from '../state/tasks.ts'
import { printable } from '../text/printable.ts'
import { sentence } from '../text/verdict.ts'

/** A result that is a string is shown. */
export function useAction(onDone?: () => unknown) {
  const [{ state, text }, setState] = useState({ state: 'done', text: '' })
  const run = async (work: (report: Report) => Promise<unknown>): Promise<void> => {
    const report: Report = (progress) => setState({ state: 'running', text: progress })
    report('Working…')
    const outcome = await whileOpen(() => work(report)).then(
      (result) => ({ state: 'done', text: typeof result === 'string' ? result : '' }),
      (cause: Error) => ({ state: 'failed', text: sentence(cause.message) })
    )
    await onDone?.()
    setState(outcome)
  }
  const status = (
    <p role="status" class={state === 'failed' ? 'bad' : 'soft'}>
      {text === '' ? null : printable(text)}
    </p>
  )
  return { run, isBusy: state === 'running', status }
}

/** The previous value stays while a new one loads. */
export function useLoaded<T>(load: (signal: AbortSignal) => Promise<T>, inputs: readonly unknown[]) {
  const [{ value, error }, setState] = useState<{ value?: T; error?: Error }>({})
  const [round, setRound] = useState(0)
  useEffect(() => {
    const controller = new AbortController()
    load(controller.signal).then(
      (loaded) => controller.signal.aborted || setState({ value: loaded }),
      (cause: Error) => controller.signal.aborted || setState({ error: cause })
    )
    return () => controller.abort()
  }, [...inputs, round])
  // The page reports a node that does not answer at all. Once it is back, a failed load is repeated.
  const isConnected = connectionError.value === undefined
  useEffect(() => {
    if (isConnected && error !== undefined) setRound((before) => before + 1)
  }, [isConnected])
  const failure = error !== undefined && isConnected && (
    <p class="trouble" role="alert">
      {printable(sentence(error.message))}
    </p>
  )
  return { value, error, failure, reload: () => setRound((before) => before + 1) }
}

export function useObjectUrl(blob: Blob | undefined): string | undefined {
  const url = useMemo(() => blob && URL.createObjectURL(blob), [blob])
  useEffect(() => () => void (url && URL.revokeObjectURL(url)), [url])
  return url
}

/** Whether the element with the returned ref is on the screen, or about to be scrolled into it. */
export function useNearScreen<T extends Element>(isWatched = true) {
  const element = useRef<T>(null)
  const [isNear, setNear] = useState(false)
  useEffect(() => {
    const onChange: IntersectionObserverCallback = (changes) =>
      setNear(changes.at(-1)?.isIntersecting === true)
    const observer = new IntersectionObserver(onChange, { rootMargin: '200px' })
    if (isWatched && element.current) observer.observe(element.current)
    return () => observer.disconnect()
  }, [isWatched])
  return [element, isNear] as const
}

/** Shortcuts of the page. They do not apply in text fields, dialogs and menus. */
export function useKeys(commandOf: (event: KeyboardEvent) => (() => unknown) | false | undefined): void {
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      // A dialog loses the focus when its focused button is disabled or removed.
      const isTaken =
        document.querySelector('dialog[open]') ??
        (event.target as Element).closest('input:not([type=checkbox]), [popover]')
      const command = !isTaken && !event.altKey && commandOf(event)
      if (!command) return
      event.preventDefault()
      command()
    }
    addEventListener('keydown', onKey)
    return () => removeEventListener('keydown', onKey)
  })
}

/** The trimmed value of a form's field. */
export type Fields = (name: string) => string

/** Calls `submit` with a form's fields instead of navigating. */
export function onSubmit(submit: (field: Fields) => unknown) {
  return (event: SubmitEvent): void => {
    event.preventDefault()
    const fields = new FormData(event.currentTarget as HTMLFormElement)
    submit((name) => String(fields.get(name) ?? '').trim())
  }
}
