/** Hooks for loading data and for running a user's action, with its progress and its error. */
import { useEffect, useState } from 'preact/hooks'

export type Report = (progress: string) => void

export function useAction(onDone?: () => unknown) {
  const [{ progress, error }, setState] = useState({ progress: '', error: '' })
  const run = async (work: (report: Report) => Promise<unknown>): Promise<void> => {
    const report: Report = (text) => setState({ progress: text, error: '' })
    report('Working…')
    const failure = await work(report).then(
      () => '',
      (cause: Error) => cause.message
    )
    await onDone?.()
    setState({ progress: '', error: failure })
  }
  const status = (
    <span role="status" class={error === '' ? 'soft small' : 'bad small'}>
      {progress || error}
    </span>
  )
  return { run, isBusy: progress !== '', status }
}

/** The previous value stays while a new one loads. */
export function useLoaded<T>(load: (signal: AbortSignal) => Promise<T>, inputs: readonly unknown[]) {
  const [{ value, error }, setState] = useState<{ value?: T; error?: string }>({})
  const [round, setRound] = useState(0)
  useEffect(() => {
    const controller = new AbortController()
    load(controller.signal).then(
      (loaded) => controller.signal.aborted || setState({ value: loaded }),
      (cause: Error) => controller.signal.aborted || setState({ error: cause.message })
    )
    return () => controller.abort()
  }, [...inputs, round])
  const failure = error !== undefined && (
    <p class="bad" role="alert">
      {error}
    </p>
  )
  return { value, error, failure, reload: () => setRound((before) => before + 1) }
}

/** Calls `submit` with a form's fields instead of navigating. */
export function onSubmit(submit: (field: (name: string) => string) => unknown) {
  return (event: SubmitEvent): void => {
    event.preventDefault()
    const fields = new FormData(event.currentTarget as HTMLFormElement)
    submit((name) => String(fields.get(name) ?? '').trim())
  }
}
