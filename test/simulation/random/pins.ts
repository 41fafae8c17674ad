/** Pins and share links in a random run. Each pair of a root and a title is one pin. */
import type { Content } from '../oracle/census.ts'
import type { Entry, Retained } from '../oracle/ledger.ts'
import type { Files, Host } from '../scenario/host.ts'
import { DAY } from '../scenario/simulate.ts'
import { tryCommand } from './commands.ts'
import { editFolder, isSaved, send } from './folders.ts'
import { rowsOf } from './json-rows.ts'
import { isEverybodyOn, type Run } from './run.ts'
import { LIFETIME_DAYS, type PinWork, UNNAMED } from './steps.ts'
import { updateFolder } from './update-folder.ts'
import { type Writer, wordOf } from './write.ts'

export interface ListedPin {
  readonly root: string
  readonly name?: string | undefined
}

/** A link outlasts one holiday of a node. */
const LINK_DAYS = 20

export async function playPinWork(writer: Writer, work: PinWork): Promise<void> {
  switch (work.type) {
    case 'pin':
      return await pinFolder(writer, work.name)
    case 'pin-expiring':
      return await pinFolder(writer, work.name, LIFETIME_DAYS)
    case 'share':
      return await share(writer, work.name)
    case 'pin-untitled':
      return await pinWithoutTitle(writer, work.name)
    case 'put-unnamed':
      return void (await putWithoutName(writer, editFolder(writer, UNNAMED, work.change)))
    case 'unpin':
      return await unpin(writer)
  }
}

const keyOf = ({ root, name }: ListedPin): string => `${root} ${name}`

export function recordPin(
  { run, label }: Writer,
  pin: Pick<Retained, 'content' | 'title' | 'source' | 'expiresMs'>,
  isAcknowledged = true
): Entry {
  const isInDoubt =
    !isAcknowledged || run.failedUnpins.has(keyOf({ root: pin.content.root!, name: pin.title }))
  const record = { isInDoubt, isRecordReplicated: isEverybodyOn(run) }
  return run.oracle.ledger.add({ type: 'pin', label, ...pin }, record)
}

/** Pins the state that a name is known to have, under the step's label. */
async function pinFolder(writer: Writer, name: string, lifetimeDays?: number): Promise<void> {
  const { oracle } = writer.run
  const content = oracle.histories.get(name)?.current.content
  if (content?.root === undefined) return
  const title = wordOf(writer)
  const expiresMs = lifetimeDays && oracle.endOfLifetime(lifetimeDays * DAY)
  const lifetime = lifetimeDays === undefined ? '' : ` --lifetime ${lifetimeDays}d`
  const { exit } = await tryCommand(writer.host, `pin add ${content.root} --title ${title}${lifetime}`)
  recordPin(writer, { content, title, expiresMs }, exit === 0)
}

/** A link is a pin of a root of its own, above the shared folder. */
async function share({ run, host, label }: Writer, name: string): Promise<void> {
  const { oracle } = run
  const shared = oracle.histories.get(name)?.current.content
  if (shared?.root === undefined) return
  const expiresMs = oracle.endOfLifetime(LINK_DAYS * DAY)
  const { exit, stdout } = await tryCommand(host, `share ${shared.root} --expires ${LINK_DAYS}d --json`)
  if (exit !== 0) return
  const { link: source, cid: root, name: title } = JSON.parse(stdout)
  oracle.track(label, root)
  const link = {
    type: 'link',
    label,
    title,
    source,
    content: { files: shared.files, root },
    expiresMs
  } as const
  oracle.ledger.add(link, { isRecordReplicated: isEverybodyOn(run) })
}

/**
 * The command may change a pin that the user has made before, and then restarts its lifetime. Any other pin
 * can end without the user.
 */
async function pinWithoutTitle(writer: Writer, name: string): Promise<void> {
  const { oracle } = writer.run
  const endOfLifetime = oracle.endOfLifetime(LIFETIME_DAYS * DAY)
  const { exit, stdout } = await writer.host.cairn(`pin add ${name} --json`, { exit: 'any' })
  if (exit !== 0) return
  const pin = rowsOf<ListedPin & { lifetimeMs: number }>(stdout)[0]!
  const content = oracle.historyOf(name).contentWith(pin.root)
  if (content === undefined) return
  const title = isMadeByUser(pin) ? pin.name : undefined
  const isRenewal =
    pin.lifetimeMs > 0 &&
    oracle.ledger.entries.some((entry) => isPinOf(entry, pin) && entry.expiresMs !== undefined)
  recordPin(writer, { content, title, expiresMs: isRenewal ? endOfLifetime : undefined })
}

/** Resolves to the pin, if the put was saved. */
export async function putWithoutName(
  writer: Writer,
  files: Files,
  { needsAllCopies = false } = {}
): Promise<Entry | undefined> {
  const { run, host, label } = writer
  const content: Content = { files, isEncrypted: run.network.encrypts }
  updateFolder(host, `/${UNNAMED}`, files)
  run.oracle.beginUpload({ label, content })
  const { exit, rows } = await send(writer, `put /${UNNAMED}`, content)
  const result = rows.find((row) => 'cid' in row)
  if (!isSaved(exit) || result === undefined) return undefined
  const promised = exit === 0 ? run.network.replicas : Math.max(1, result.replicas ?? 0)
  run.oracle.checkUpload(UNNAMED, { label, content }, promised)
  const pin = recordPin(writer, { content, title: result.name })
  return exit === 0 || !needsAllCopies ? pin : undefined
}

async function unpin({ run, host }: Writer): Promise<void> {
  const { ledger } = run.oracle
  const newest = ledger.entries.findLast(({ type }) => type === 'pin' || type === 'link')
  if (newest === undefined) return
  const pin = { root: newest.content.root!, name: newest.title }
  const { exit } = await host.cairn(removalOf(pin), { exit: 'any' })
  if (exit === 0) return ledger.release((entry) => isPinOf(entry, pin))
  ledger.doubt((entry) => isPinOf(entry, pin))
  run.failedUnpins.add(keyOf(pin))
}

function removalOf({ root, name }: ListedPin): string {
  if (name?.startsWith('link to ')) return `rm ${root} --permanent`
  return name === undefined ? `pin rm ${root} --permanent` : `pin rm ${root} --title ${name} --permanent`
}

/** Backup states are among them. */
export async function listPins(host: Host): Promise<ListedPin[]> {
  return rowsOf<ListedPin>((await host.cairn('pin ls --json')).stdout)
}

export function isPinOf({ type, content, title }: Entry, { root, name }: ListedPin): boolean {
  return type !== 'name state' && type !== 'trash entry' && content.root === root && title === name
}

/** Backup states, and the pins that Cairn makes of forks and replaced states, have an `@` in their titles. */
export function isMadeByUser({ name = '' }: ListedPin): boolean {
  return !name.includes('@')
}

export async function removePin({ oracle }: Run, host: Host, pin: ListedPin): Promise<void> {
  oracle.ledger.release((entry) => isPinOf(entry, pin))
  await host.cairn(removalOf(pin))
}
