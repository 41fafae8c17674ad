/** Pins in a random run. */
import type { Entry } from '../oracle/ledger.ts'
import type { Host } from '../scenario/host.ts'
import { rowsOf } from './json-rows.ts'
import { isEverybodyOn, type Run } from './run.ts'
import type { Writer } from './write.ts'

export interface ListedPin {
  readonly root: string
  readonly name?: string | undefined
}

/** Pins the state that a name is known to have, under the step's label. */
export async function pinFolder({ run, host, label }: Writer, name: string): Promise<void> {
  const content = run.oracle.histories.get(name)?.current.content
  if (content?.root === undefined) return
  const title = label.replaceAll(' ', '-')
  const { exit } = await host.cairn(`pin add ${content.root} --title ${title}`, { exit: 'any' })
  const record = { isInDoubt: exit !== 0, isRecordReplicated: isEverybodyOn(run) }
  run.oracle.ledger.add({ type: 'pin', label, title, content }, record)
}

/** Backup states are among them. */
export async function listPins(host: Host): Promise<ListedPin[]> {
  return rowsOf<ListedPin>((await host.cairn('pin ls --json')).stdout)
}

export function isPinOf({ content, title }: Entry, { root, name }: ListedPin): boolean {
  return content.root === root && title === name
}

/** Backup states, and the pins that Cairn makes of forks and replaced states, have an `@` in their titles. */
export function isMadeByUser({ name = '' }: ListedPin): boolean {
  return !name.includes('@')
}

export async function removePin({ oracle }: Run, host: Host, pin: ListedPin): Promise<void> {
  oracle.ledger.release((entry) => isPinOf(entry, pin))
  await host.cairn(`pin rm ${pin.root} --title ${pin.name}`)
}
