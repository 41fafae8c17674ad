/** Work that the user has started, shown as notifications: its progress, then its result or its error. */
import { signal } from '@preact/signals'
import { sentence } from '../text/verdict.ts'

export interface Task {
  id: number
  state: 'running' | 'done' | 'failed'
  text: string
  /** From 0 to 1, if it is known. */
  fraction?: number | undefined
  /** A next step, such as Undo. */
  offer?: { label: string; run(): void } | undefined
}

export type Report = (text: string, fraction?: number) => void
/** Undefined if there is nothing to report, as when the user has cancelled. */
export type Result = string | Pick<Task, 'text' | 'offer'> | undefined

export interface Prompt {
  title: string
  text: string
  /** The label of the button that agrees. */
  action: string
}

/** Resolves with the user's decision. */
export type Confirm = (prompt: Prompt) => Promise<boolean>

type Work = (report: Report) => Promise<Result>

/** How long a success without a next step is shown, ms. */
const DONE_MS = 8_000

export const tasks = signal<readonly Task[]>([])

let nextId = 0

export function dismiss(id: number): void {
  tasks.value = tasks.value.filter((task) => task.id !== id)
}

/** Errors stay until they are dismissed. */
export function dismissDone(): void {
  tasks.value = tasks.value.filter(({ state }) => state !== 'done')
}

/** After a lock, no notification may name a file. The user still learns that something has failed. */
export function concealFinished(): void {
  const failed = tasks.value.find(({ state }) => state === 'failed')
  tasks.value = tasks.value.filter(({ state }) => state === 'running')
  if (failed !== undefined)
    tasks.value = [...tasks.value, { id: failed.id, state: 'failed', text: 'An earlier action has failed.' }]
}

/** This page does the work, so the browser asks before it is closed or reloaded. */
export async function whileOpen<T>(work: () => Promise<T>): Promise<T> {
  const ask = (event: Event): void => event.preventDefault()
  addEventListener('beforeunload', ask)
  try {
    return await work()
  } finally {
    removeEventListener('beforeunload', ask)
  }
}

/** A task that is safe to repeat, which its failure offers. */
export function runRepeatable(title: string, work: Work): Promise<void> {
  const offer = { label: 'Try again', run: () => runRepeatable(title, work) }
  return runTask(title, work, offer)
}

/**
 * @param work may reject with an error that has an `offer`
 * @param retry offered after any other failure, which it then replaces
 */
export async function runTask(title: string, work: Work, retry?: Task['offer']): Promise<void> {
  const id = nextId++
  const update = (next: Omit<Task, 'id'>): void => {
    tasks.value = tasks.value.map((task) => (task.id === id ? { id, ...next } : task))
  }
  dismissDone()
  tasks.value = [...tasks.value, { id, state: 'running', text: `${title}…` }]
  try {
    const result = await whileOpen(() =>
      work((text, fraction) => update({ state: 'running', text, fraction }))
    )
    dismiss(id)
    notify(result)
  } catch (error) {
    const run = (): void => {
      dismiss(id)
      retry?.run()
    }
    const { message, offer = retry && { ...retry, run } } = error as Error & Pick<Task, 'offer'>
    update({ state: 'failed', text: `${title} failed. ${sentence(message)}`, offer })
  }
}

export function notify(result: Result): void {
  if (result === undefined) return
  const task: Task = {
    id: nextId++,
    state: 'done',
    ...(typeof result === 'string' ? { text: result } : result)
  }
  dismissDone()
  tasks.value = [...tasks.value, task]
  if (task.offer === undefined) setTimeout(() => dismiss(task.id), DONE_MS)
}
