/** Backup states: pins titled `NAME@2026-01-31T120000`. Times are UTC, so titles sort chronologically. */
import type { Client, Pin } from '@cairn/client'
import { BACKUP_STATE_LABEL, CairnError } from '@cairn/core'
import { isInFuture } from '../local/retention.ts'
import { operand } from '../output/format.ts'
import { parseNameAtTime } from './time-suffix.ts'

export type BackupState = Pin & { name: string; atMs: number; hiddenAs?: string }

/** Undefined for a title that is not a backup state's. */
export function parseTitle(title: string | undefined): { name: string; atMs: number } | undefined {
  const [, name, day, hour, minute, second] = BACKUP_STATE_LABEL.exec(title ?? '') ?? []
  const atMs = Date.parse(`${day}T${hour}:${minute}:${second}Z`)
  return name === undefined || Number.isNaN(atMs) ? undefined : { name, atMs }
}

export function titleAt(name: string, atMs: number): string {
  return `${name}@${new Date(atMs).toISOString().slice(0, 19).replaceAll(':', '')}`
}

/** The newest state, except for those with a date in the future. @param states newest first */
export function latestState<T extends { atMs: number }>(states: readonly T[], nowMs: number): T | undefined {
  return states.find(({ atMs }) => !isInFuture(atMs, nowMs))
}

/** The time of a new state. It follows the latest one even if the clock was set back a little. */
export function nextStateMs(states: readonly { atMs: number }[], nowMs: number): number {
  return Math.max((latestState(states, nowMs)?.atMs ?? 0) + 1_000, nowMs - (nowMs % 1_000))
}

/** The states of every backup by its name, newest first. */
export async function allBackups(client: Client, signal: AbortSignal): Promise<Map<string, BackupState[]>> {
  const backups = new Map<string, BackupState[]>()
  for await (const pin of client.pins.list({ signal })) {
    const title = parseTitle(pin.name)
    if (title === undefined) continue
    const states = backups.get(title.name) ?? []
    backups.set(title.name, states)
    states.push({ ...pin, atMs: title.atMs } as BackupState)
  }
  for (const states of backups.values()) states.sort((a, b) => (a.name < b.name ? 1 : -1))
  return backups
}

/** The states of one backup, newest first. */
export async function statesOf(client: Client, name: string, signal: AbortSignal): Promise<BackupState[]> {
  return (await allBackups(client, signal)).get(name) ?? []
}

/**
 * Finds the state with the title `NAME@2026-12-25T120000`, or for another spelling of a time the last one
 * made until then. It reads only pins, so it works while names have no quorum. Undefined for other text.
 * @throws CairnError NOT_FOUND if every state is later than the time
 */
export async function findState(
  text: string,
  client: Client,
  signal: AbortSignal
): Promise<{ state: BackupState; path: string } | undefined> {
  const wanted = parseNameAtTime(text)
  if (wanted === undefined) return undefined
  const { name, untilMs, isTitle, path } = wanted
  const states = await statesOf(client, name, signal)
  const state = states.find(({ atMs }) => atMs <= untilMs)
  if (isTitle && state?.name !== titleAt(name, untilMs)) return undefined
  if (state !== undefined) return { state, path }
  if (states.length === 0) return undefined
  const time = text.slice(name.length + 1, text.length - path.length)
  throw new CairnError('NOT_FOUND', `${name} has no state from ${time} or earlier`, {
    hint: `list its states: cairn backup ls ${operand(name)}`
  })
}

/** Replaces `NAME@TIME` by the root of that state. Other text is returned as it is. */
export async function resolveState(text: string, client: Client, signal: AbortSignal): Promise<string> {
  const found = await findState(text, client, signal)
  return found === undefined ? text : `${found.state.root}${found.path}`
}
