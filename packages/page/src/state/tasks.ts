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

/** @param work may reject with an error that has an `offer` */
export async function runTask(title: string, work: (report: Report) => Promise<Result>): Promise<void> {
  const id = nextId++
  const update = (next: Omit<Task, 'id'>): void => {
    tasks.value = tasks.value.map((task) => (task.id === id ? { id, ...next } : task))
  }
  dismissDone()
  tasks.value = [...tasks.value, { id, state: 'running', text: `${title}…` }]
  try {
    const result = await work((text, fraction) => update({ state: 'running', text, fraction }))
    dismiss(id)
    notify(result)
  } catch (error) {
    const { message, offer } = error as Error & Pick<Task, 'offer'>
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
