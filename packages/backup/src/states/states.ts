/**
 * Backup states: pins titled `NAME@2026-01-31T120000`. Times are UTC, so titles sort chronologically.
 * The `name` of a state is its title, which no other state has; `stateTitles` has the rule.
 *
 * In a private network, a person who cannot see an encrypted name may use the same name in plain text. A
 * title that this machine has decrypted is its user's, but a plain one beside it may be that person's.
 */

import {
  createOpener,
  HIDDEN_PREFIX,
  labelOfTitle,
  longTitleOf,
  parseStateTitle,
  stateTitles
} from '@cairn/blocks'
import type { Client, Pin, Ref } from '@cairn/client'
import { splitOwner } from '@cairn/client/internal'
import { BACKUP_SETTINGS, CairnError, isUnreadable, omitUndefined, operand } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { undefinedOn } from '../api/errors.ts'
import { isInFuture } from '../policy/retention.ts'
import { lockedStates } from './own-locks.ts'
import { readBackupRecord } from './record.ts'
import { type NameAtTime, parseNameAtRelativeTime, parseNameAtTime } from './time-suffix.ts'

/** Concurrent reads of the sizes of encrypted states. An estimate: one client batch. */
const SIZES_AT_ONCE = 32
/** Titles that a new state tries. Runs that collide choose different ones next, so two usually suffice. */
const TITLES_MAX = 5

export type BackupState = Pin & { name: string; atMs: number; hiddenAs?: string }

export function titleAt(name: string, atMs: number): string {
  return `${name}@${new Date(atMs).toISOString().slice(0, 19).replaceAll(':', '')}`
}

/** A title has whole seconds. */
export const TITLE_RESOLUTION_MS = 1_000

/** When a state was saved. Its pin is younger if the state was rewritten. */
export const savedMsOf = ({ createdMs, atMs }: BackupState): number =>
  Math.min(createdMs, atMs + TITLE_RESOLUTION_MS)

/** The newest state, except for those with a date in the future. @param states newest first */
export function latestState<T extends { atMs: number }>(states: readonly T[], nowMs: number): T | undefined {
  return states.find(({ atMs }) => !isInFuture(atMs, nowMs))
}

/** The time of a new state. It follows the latest one even if the clock was set back a little. */
export function nextStateMs(states: readonly { atMs: number }[], nowMs: number): number {
  return Math.max((latestState(states, nowMs)?.atMs ?? 0) + 1_000, nowMs - (nowMs % 1_000))
}

/**
 * The earlier state that this one repeats. A run without a quorum saves a state even if nothing has changed,
 * because the previous one may have been removed elsewhere. Only such runs make states by an upload.
 * @param states newest first
 */
export function originalOf(state: BackupState, states: readonly BackupState[]): BackupState {
  const previous = state.upload === '' ? undefined : states.find(({ atMs }) => atMs < state.atMs)
  return previous?.root.equals(state.root) ? originalOf(previous, states) : state
}

/**
 * The state for which retention takes this one. States with one time count once, as the largest of them: a
 * rewrite that has not finished leaves a state beside its replacement. A repetition counts as its original.
 * @param states newest first
 */
export function countedAs(state: BackupState, states: readonly BackupState[]): BackupState {
  const original = originalOf(state, states)
  const simultaneous = states.filter((one) => one.atMs === original.atMs && originalOf(one, states) === one)
  return simultaneous.reduce((largest, one) => (one.bytes > largest.bytes ? one : largest))
}

/** The states of each backup of one owner, by default the user, newest first. `versionsOf` selects one. */
export async function allBackups(
  client: Client,
  signal: AbortSignal,
  { owner, versionsOf }: { owner?: string | undefined; versionsOf?: string } = {}
): Promise<Map<string, BackupState[]>> {
  const backups = new Map<string, BackupState[]>()
  const seen = new Set<string>()
  const pins = await client.pins.list({ automatic: true, signal, ...omitUndefined({ owner, versionsOf }) })
  for (const [pin, name] of stateTitles(pins)) {
    const title = parseStateTitle(name)
    if (title === undefined) continue
    const states = backups.get(title.name) ?? []
    backups.set(title.name, states)
    // Two machines of one person can each have this pin. It is one state, and a removal ends both.
    const id = `${pin.root} ${pin.hiddenAs ?? pin.name}`
    if (!seen.has(id)) states.push({ ...pin, name, atMs: title.atMs })
    seen.add(id)
  }
  for (const [name, states] of backups) {
    // A time selects the same state as its label does, and so never a replacement that may lack copies.
    states.sort((a, b) => b.atMs - a.atMs || (a.name < b.name ? -1 : 1))
    // An encrypted name hides the plain one, as in all other commands.
    if (isMixed(states) && (await hasPlainNamesake(client, name, signal)))
      backups.set(name, states.filter(isDecrypted))
  }
  return backups
}

type Named = Pick<Ref, 'hiddenAs'>

export const isDecrypted = ({ hiddenAs }: Named): boolean => hiddenAs !== undefined

const isMixed = (all: readonly Named[]): boolean => all.some(isDecrypted) && !all.every(isDecrypted)

/** The encrypted and the plain name with this spelling, if they exist and several people can own them. */
async function sharedNames(client: Client, name: string, signal: AbortSignal): Promise<Ref[]> {
  return (await isShared(client)) ? await liveNames(client, name, signal) : []
}

/** Whether another person has a plain name that is spelled like the user's encrypted one. */
export async function hasPlainNamesake(client: Client, name: string, signal: AbortSignal): Promise<boolean> {
  return isMixed(await sharedNames(client, name, signal))
}

export async function isShared(client: Client): Promise<boolean> {
  return (await client.node()).network.owner !== undefined
}

async function liveNames(client: Client, name: string, signal: AbortSignal): Promise<Ref[]> {
  return (await client.refs.list({ name, signal })).filter(({ root }) => root !== undefined)
}

/** The states to which a backup's retention applies. An encrypted name never removes a plain title. */
export async function statesUnderRetention(
  { signal, ...context }: Context,
  name: string,
  states: readonly BackupState[]
): Promise<readonly BackupState[]> {
  if (states.every(isDecrypted) || (await context.secret()) === undefined) return states
  const names = await sharedNames(await context.client(), name, signal)
  return names.some(isDecrypted) ? states.filter(isDecrypted) : states
}

/** What the removal of a backup removes, and the number of states that it leaves. */
export async function backupToRemove(
  { signal, ...context }: Context,
  name: string
): Promise<{ names: Ref[]; states: BackupState[]; left: number }> {
  const client = await context.client()
  const [states, names] = [await statesOf(client, name, signal), await liveNames(client, name, signal)]
  const everything = { names: names.slice(0, 1), states, left: 0 }
  if (![...names, ...states].some(isDecrypted) || !(await isShared(client))) return everything
  // A plain name is the user's too if its record is encrypted with the user's key.
  const { metadata } = names[0] ?? {}
  if (!names.some(isDecrypted) && metadata?.[`${BACKUP_SETTINGS}0`]?.startsWith(HIDDEN_PREFIX)) {
    const record = await readBackupRecord(metadata, await context.secret())
    if (record.isUnreadable !== true) return everything
  }
  const own = states.filter(isDecrypted)
  return { names: names.filter(isDecrypted).slice(0, 1), states: own, left: states.length - own.length }
}

/** The states of one of the user's own backups, newest first. */
export async function statesOf(client: Client, name: string, signal: AbortSignal): Promise<BackupState[]> {
  return (await allBackups(client, signal, { versionsOf: name })).get(name) ?? []
}

interface NewState extends Pick<BackupState, 'root' | 'atMs' | 'replicas'> {
  /** The backup's name. */
  name: string
  hide: boolean
}

/**
 * Pins a new state, and returns its time. Simultaneous runs may choose the same label, and each would report
 * it as its title. So each lists the states after it has added its own: at least one sees the other, and
 * moves to a later second.
 */
export async function addState(client: Client, state: NewState, signal: AbortSignal): Promise<number> {
  const { name, root, hide, replicas } = state
  let { atMs } = state
  await client.pins.add(root, { name: titleAt(name, atMs), hide, replicas, signal })
  for (let titles = 1; titles < TITLES_MAX; titles++) {
    const title = titleAt(name, atMs)
    const states = await statesOf(client, name, signal)
    const rivals = states.filter((other) => other.atMs === atMs && !other.root.equals(root))
    if (rivals.length === 0) break
    const rank = rivals.filter((other) => `${other.root}` < `${root}`).length
    atMs = nextStateMs(states, atMs + 1_000) + rank * 1_000
    await client.pins.add(root, { name: titleAt(name, atMs), hide, replicas, signal })
    await removeState(client, { root, name: title })
  }
  return atMs
}

/** Returns false if a simultaneous command has removed the state first. */
export async function removeState(
  client: Client,
  { root, name }: Pick<BackupState, 'root' | 'name'>
): Promise<boolean> {
  try {
    await client.pins.rm(root, { name: labelOfTitle(name) })
    return true
  } catch (error) {
    if (CairnError.is(error, 'NOT_FOUND')) return false
    throw error
  }
}

/** Like `statesOf`, but also takes `OWNER/NAME`. Commands that remove states must not use it. */
export async function statesToRead(
  client: Client,
  typed: string,
  signal: AbortSignal
): Promise<BackupState[]> {
  const { owner, name } = splitOwner(typed)
  const own = await statesOf(client, typed, signal) // a backup may be named after its node
  if (owner === undefined || own.length > 0) return own
  return readableAs(owner, (await allBackups(client, signal, { owner, versionsOf: name })).get(name) ?? [])
}

/** Titles states as commands accept them. */
export function readableAs(owner: string | undefined, states: BackupState[]): BackupState[] {
  return owner === undefined ? states : states.map((state) => ({ ...state, name: `${owner}/${state.name}` }))
}

interface Sized {
  root: Pin['root']
  bytes: number | undefined
  hiddenAs?: string | undefined
}

/**
 * Replaces the size of each encrypted state, which the nodes know only as it is stored, by that of its
 * files. A state that cannot be read or decrypted is returned as it is.
 */
export async function withFileBytes<T extends Sized>(
  { signal, ...context }: Context,
  states: readonly T[]
): Promise<T[]> {
  const [client, secret] = [await context.client(), await context.secret()]
  if (secret === undefined) return [...states]
  const opener = createOpener((cid) => client.getBlock(cid, { signal }), [secret])
  const resize = async (state: T): Promise<T> => {
    if (state.hiddenAs === undefined) return state
    const head = await opener.head(state.root).catch((error: unknown) => {
      if (!isUnreadable(error) && !CairnError.is(error, 'WRONG_SECRET')) throw error
    })
    return { ...state, bytes: head?.size ?? state.bytes }
  }
  const resized: T[] = []
  for (let at = 0; at < states.length; at += SIZES_AT_ONCE)
    resized.push(...(await Promise.all(states.slice(at, at + SIZES_AT_ONCE).map(resize))))
  return resized
}

/**
 * Finds the state with the title `NAME@2026-12-25T120000`, or for another spelling of a time the last one
 * made until then. A removed but locked state is found if no other matches. It reads only listings, so it
 * works while names have no quorum. Undefined for other text, and for a name that is spelled like a state.
 * @throws CairnError NOT_FOUND if every state is later than the time
 */
export async function findState(
  text: string,
  client: Client,
  signal: AbortSignal
): Promise<{ state: BackupState; path: string } | undefined> {
  const wanted = parseNameAtState(text)
  if (wanted === undefined) return undefined
  const { name, untilMs, isTitle, path } = wanted
  const states = await statesToRead(client, name, signal)
  const title = text.slice(0, text.length - path.length)
  const matches = (one: BackupState): boolean => (isTitle ? hasTitle(one, title) : one.atMs <= untilMs)
  const state = states.find(matches) ?? (await lockedStates(client, signal)).get(name)?.find(matches)
  if (state === undefined && (isTitle || states.length === 0)) return undefined
  const namesakes = await liveNames(client, title, signal).catch(undefinedOn('BAD_NAME'))
  if (namesakes?.length) return undefined
  if (state !== undefined) return { state, path }
  const time = title.slice(name.length + 1)
  throw new CairnError('NOT_FOUND', `${name} has no state from ${time} or earlier`, {
    hint: `list its states: cairn backup ls ${operand(name)}`
  })
}

const hasTitle = ({ name, root }: BackupState, title: string): boolean =>
  title === name || title === longTitleOf(labelOfTitle(name), root)

/** A date, or a word such as `yesterday`. Only backups accept those. */
export function parseNameAtState(text: string): NameAtTime | undefined {
  return parseNameAtTime(text) ?? parseNameAtRelativeTime(text, Date.now())
}

/** Replaces `NAME@TIME` by the root of that state. Other text is returned as it is. */
export async function resolveState(text: string, client: Client, signal: AbortSignal): Promise<string> {
  const found = await findState(text, client, signal)
  return found === undefined ? text : `${found.state.root}${found.path}`
}
