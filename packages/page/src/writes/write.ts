/** A write: one change that the user has asked for, with its questions, its result and its undo. */
import { CairnError, counted, toRefName } from '@cairn/core'
import { loadNames } from '../state/names.ts'
import { isOwner, rights } from '../state/state.ts'
import { type Confirm, type Prompt, type Report, type Result, runRepeatable } from '../state/tasks.ts'
import { sentence } from '../text/verdict.ts'

export interface User {
  report: Report
  confirm: Confirm
}

export interface Outcome {
  text: string
  undo?: Write | undefined
}

/** It reads the latest state each time it runs, so it can be repeated after any failure. */
export type Write = (user: User) => Promise<Outcome | undefined>

/** Attempts at one write while others change its target. */
export const ATTEMPTS_MAX = 5

class DeclinedError extends Error {
  override readonly name = 'DeclinedError'
}

export const mayWrite = (name: string): boolean =>
  isOwner.value || rights.value.may.includes(`name:${toRefName(name)}`)

export const described = (items: readonly { name: string }[]): string =>
  items.length === 1 ? `"${items[0]?.name}"` : counted(items.length, 'item')

/** Whether a commit was refused because its target is no longer what the write has read. */
export const isConflict = (error: unknown): boolean =>
  ['PRECONDITION_FAILED', 'REF_STALE'].includes((error as { code?: string }).code ?? '')

export const goneError = (name: string): Error =>
  new Error(`"${name}" no longer exists. It was moved or deleted: look under Deleted items.`)

export const takenError = (name: string): Error => new Error(`"${name}" exists already. Choose another name.`)

/** Ends the write quietly unless the user agrees. */
export async function ask({ confirm }: User, prompt: Prompt): Promise<void> {
  if (!(await confirm(prompt))) throw new DeclinedError()
}

/** @param action a verb, such as `Delete` */
export function askIfChanged(user: User, name: string, action: string): Promise<void> {
  const text = 'It was changed in another window or by another program, after this page had shown it.'
  return ask(user, { title: `"${name}" has changed`, text, action: `${action} anyway` })
}

/** Runs `withTrash`. If the trash cannot take the data, the user decides whether `withoutTrash` runs. */
export function preferTrash<T>(
  user: User,
  action: 'Delete' | 'Overwrite',
  withTrash: Promise<T>,
  withoutTrash: () => Promise<T> | T
): Promise<T> {
  return withTrash.catch(async (error: unknown) => {
    if (!CairnError.is(error, 'FULL') && !CairnError.is(error, 'NO_PROVIDER')) throw error
    const text = `${sentence(error.message)} What is not in the trash cannot be restored afterwards.`
    await ask(user, { title: `${action} without the trash?`, text, action: `${action} for good` })
    return await withoutTrash()
  })
}

/** Runs a write, and reloads the list of names whatever its outcome. */
export async function perform(write: Write, user: User): Promise<Exclude<Result, string>> {
  try {
    const outcome = await write(user)
    if (outcome === undefined) return undefined
    const { text, undo } = outcome
    return { text, offer: undo && { label: 'Undo', run: () => performAsTask('Undoing', undo, user.confirm) } }
  } catch (error) {
    if (error instanceof DeclinedError) return undefined
    if (!isConflict(error)) throw error
    const reason = CairnError.is(error, 'REF_STALE')
      ? 'It was changed at the same moment'
      : (error as Error).message
    throw new Error(`${sentence(reason)} Check what is there now, and try again.`, { cause: error })
  } finally {
    await loadNames()
  }
}

export function performAsTask(title: string, write: Write, confirm: Confirm): Promise<void> {
  return runRepeatable(title, (report) => perform(write, { report, confirm }))
}

/** Runs `size` jobs at a time. After a failure it starts no more, but waits for those that have begun. */
export async function inGroups<T>(
  all: readonly T[],
  size: number,
  job: (one: T) => Promise<void>
): Promise<void> {
  for (let at = 0; at < all.length; at += size) {
    const results = await Promise.allSettled(all.slice(at, at + size).map(job))
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }
}
