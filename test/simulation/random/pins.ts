/** Pins in a random run. Each pair of a root and a title is one pin. */
import type { Content } from '../oracle/census.ts'
import type { Entry } from '../oracle/ledger.ts'
import type { Host } from '../scenario/host.ts'
import { editFolder, isSaved, send } from './folders.ts'
import { rowsOf } from './json-rows.ts'
import { isEverybodyOn, type Run } from './run.ts'
import { type Change, type PinWork, UNNAMED } from './steps.ts'
import type { Writer } from './write.ts'

export interface ListedPin {
  readonly root: string
  readonly name?: string | undefined
}

export function playPinWork(writer: Writer, work: PinWork): Promise<void> {
  switch (work.type) {
    case 'pin':
      return pinFolder(writer, work.name)
    case 'pin-untitled':
      return pinWithoutTitle(writer, work.name)
    case 'put-unnamed':
      return putWithoutName(writer, work.change)
    case 'unpin':
      return unpin(writer)
  }
}

const keyOf = ({ root, name }: ListedPin): string => `${root} ${name}`

function recordPin(
  { run, label }: Writer,
  content: Content,
  title: string | undefined,
  isAcknowledged = true
): void {
  const isInDoubt = !isAcknowledged || run.failedUnpins.has(keyOf({ root: content.root!, name: title }))
  const record = { isInDoubt, isRecordReplicated: isEverybodyOn(run) }
  run.oracle.ledger.add({ type: 'pin', label, title, content }, record)
}

/** Pins the state that a name is known to have, under the step's label. */
async function pinFolder(writer: Writer, name: string): Promise<void> {
  const content = writer.run.oracle.histories.get(name)?.current.content
  if (content?.root === undefined) return
  const title = writer.label.replaceAll(' ', '-')
  const { exit } = await writer.host.cairn(`pin add ${content.root} --title ${title}`, { exit: 'any' })
  recordPin(writer, content, title, exit === 0)
}

/** The command may change a pin that the user has made before. Any other pin can end without the user. */
async function pinWithoutTitle(writer: Writer, name: string): Promise<void> {
  const { exit, stdout } = await writer.host.cairn(`pin add ${name} --json`, { exit: 'any' })
  if (exit !== 0) return
  const pin = rowsOf<ListedPin>(stdout)[0]!
  const content = writer.run.oracle.historyOf(name).contentWith(pin.root)
  if (content !== undefined) recordPin(writer, content, isMadeByUser(pin) ? pin.name : undefined)
}

async function putWithoutName(writer: Writer, change: Change): Promise<void> {
  const { run, host, label } = writer
  const content: Content = { files: editFolder(writer, UNNAMED, change), isEncrypted: run.network.encrypts }
  host.writeFiles(`/${UNNAMED}`, content.files)
  run.oracle.beginUpload({ label, content })
  const { exit, rows } = await send(writer, `put /${UNNAMED}`, content)
  const result = rows.find((row) => 'cid' in row)
  if (!isSaved(exit) || result === undefined) return
  const promised = exit === 0 ? run.network.replicas : Math.max(1, result.replicas ?? 0)
  run.oracle.checkUpload(UNNAMED, { label, content }, promised)
  recordPin(writer, content, result.name)
}

async function unpin({ run, host }: Writer): Promise<void> {
  const { ledger } = run.oracle
  const newest = ledger.entries.findLast(({ type }) => type === 'pin')
  if (newest === undefined) return
  const pin = { root: newest.content.root!, name: newest.title }
  const { exit } = await host.cairn(removalOf(pin), { exit: 'any' })
  if (exit === 0) return ledger.release((entry) => isPinOf(entry, pin))
  ledger.doubt((entry) => isPinOf(entry, pin))
  run.failedUnpins.add(keyOf(pin))
}

function removalOf({ root, name }: ListedPin): string {
  return name === undefined ? `pin rm ${root}` : `pin rm ${root} --title ${name}`
}

/** Backup states are among them. */
export async function listPins(host: Host): Promise<ListedPin[]> {
  return rowsOf<ListedPin>((await host.cairn('pin ls --json')).stdout)
}

export function isPinOf({ type, content, title }: Entry, { root, name }: ListedPin): boolean {
  return type !== 'name state' && content.root === root && title === name
}

/** Backup states, and the pins that Cairn makes of forks and replaced states, have an `@` in their titles. */
export function isMadeByUser({ name = '' }: ListedPin): boolean {
  return !name.includes('@')
}

export async function removePin({ oracle }: Run, host: Host, pin: ListedPin): Promise<void> {
  oracle.ledger.release((entry) => isPinOf(entry, pin))
  await host.cairn(removalOf(pin))
}
