/** Backup states: pins titled `NAME@2026-01-31T120000`. Times are UTC, so titles sort chronologically. */
import type { Client, Pin } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { operand } from '../output/format.ts'

const TITLE = /^(.+)@(\d{4}-\d\d-\d\d)T(\d\d)(\d\d)(\d\d)$/s

export type BackupState = Pin & { name: string }

/** Undefined for a title that is not a backup state's. */
export function parseTitle(title: string | undefined): { name: string; atMs: number } | undefined {
  const [, name, day, hour, minute, second] = TITLE.exec(title ?? '') ?? []
  const atMs = Date.parse(`${day}T${hour}:${minute}:${second}Z`)
  return name === undefined || Number.isNaN(atMs) ? undefined : { name, atMs }
}

/** Always later than `latest`: after the clock was set back, the new state would otherwise expire first. */
export function nextTitle(name: string, latest: string | undefined, time: Date): string {
  const atMs = Math.max((parseTitle(latest)?.atMs ?? 0) + 1_000, time.getTime())
  return `${name}@${new Date(atMs).toISOString().slice(0, 19).replaceAll(':', '')}`
}

/** The states of every backup by its name, newest first. */
export async function allBackups(client: Client, signal: AbortSignal): Promise<Map<string, BackupState[]>> {
  const backups = new Map<string, BackupState[]>()
  for await (const pin of client.pins.list({ signal })) {
    const name = parseTitle(pin.name)?.name
    if (name === undefined) continue
    const states = backups.get(name) ?? []
    backups.set(name, states)
    states.push(pin as BackupState)
  }
  for (const states of backups.values()) states.sort((a, b) => (a.name < b.name ? 1 : -1))
  return backups
}

/** The states of one backup, newest first. */
export async function statesOf(client: Client, name: string, signal: AbortSignal): Promise<BackupState[]> {
  return (await allBackups(client, signal)).get(name) ?? []
}

/**
 * Finds the state that `NAME@2026-12-25T120000/path` names, or for `NAME@2026-12-25/path` the last one made
 * on or before that day (UTC). It reads only pins, so it works while names have no quorum. Undefined for any
 * other text.
 * @throws CairnError NOT_FOUND if every state is later than the day
 */
export async function findState(
  text: string,
  client: Client,
  signal: AbortSignal
): Promise<{ state: BackupState; path: string } | undefined> {
  const [, name, day, time, path = ''] = /^(.+?)@(\d{4}-\d\d-\d\d)(T\d{6})?(\/.*)?$/s.exec(text) ?? []
  const states = name === undefined ? [] : await statesOf(client, name, signal)
  if (name === undefined || states.length === 0) return undefined
  const state = states.find((one) =>
    time === undefined ? one.name <= `${name}@${day}T235959` : one.name === `${name}@${day}${time}`
  )
  if (state !== undefined) return { state, path }
  if (time !== undefined) return undefined
  throw new CairnError('NOT_FOUND', `${name} has no state from ${day} or earlier`, {
    hint: `list its states: cairn backup ls ${operand(name)}`
  })
}
