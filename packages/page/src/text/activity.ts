/** Activity log entries, from node events and from differences between polls. */
import type { NodeEvent, NodeStatus, PeerInfo } from '@cairn/client'
import { counted, sized } from '@cairn/core'
import { duration } from './times.ts'
import { sentence } from './verdict.ts'

export interface Activity {
  atMs: number
  tone: 'plain' | 'good' | 'warn' | 'bad'
  text: string
}

/** Limit on retained lines. The oldest are dropped first. */
const LINES_MAX = 200

/** Undefined for events that users need not see, or that polling reports better. */
export function lineOf(event: NodeEvent): Activity | undefined {
  const { atMs } = event
  switch (event.type) {
    case 'block-lost':
      return { atMs, tone: 'bad', text: `Block ${event.cid}: ${sentence(event.reason)}` }
    case 'fault':
      return { atMs, tone: 'bad', text: `${event.name} failed a storage audit: its copies do not count.` }
    case 'log':
      return event.level === 'info' ? undefined : { atMs, tone: 'warn', text: sentence(event.text) }
    default:
      return undefined
  }
}

type Member = Pick<PeerInfo, 'id' | 'name' | 'state'>

const STATES: Record<Member['state'], Omit<Activity, 'atMs'>> = {
  alive: { tone: 'good', text: 'is online' },
  suspect: { tone: 'warn', text: 'is not responding' },
  dead: { tone: 'bad', text: 'is offline' },
  leaving: { tone: 'plain', text: 'is leaving and handing over its data' },
  left: { tone: 'plain', text: 'has left' }
}

/** Nodes that joined, left or stopped responding between two polls. */
export function memberLines(before: readonly Member[], now: readonly Member[], atMs: number): Activity[] {
  const states = new Map(before.map(({ id, state }) => [id, state]))
  return now.flatMap(({ id, name = id, state }) => {
    const was = states.get(id)
    if (was === state || (was === undefined && state !== 'alive')) return []
    const { tone, text } = STATES[state]
    const change = was === 'suspect' && state === 'alive' ? 'is responding again' : text
    return [{ atMs, tone, text: `${name} ${change}.` }]
  })
}

interface NameRoot {
  key: string
  name: string
  root: { toString(): string }
  isLocked?: boolean
}

/** Names that were added, updated or removed between two polls, without those that are locked. */
export function nameLines(before: readonly NameRoot[], now: readonly NameRoot[], atMs: number): Activity[] {
  const roots = new Map(before.map(({ key, root }) => [key, `${root}`]))
  const keys = new Set(now.map(({ key }) => key))
  const changed = now.flatMap(({ key, name, root, isLocked }): Activity[] => {
    const was = roots.get(key)
    if (isLocked || was === `${root}`) return []
    return [{ atMs, tone: 'plain', text: `${name} ${was === undefined ? 'was added' : 'was updated'}.` }]
  })
  const removed = before.filter(({ key, isLocked }) => !isLocked && !keys.has(key))
  return [
    ...changed,
    ...removed.map(({ name }): Activity => ({ atMs, tone: 'plain', text: `${name} was removed.` }))
  ]
}

type StatusFields = Pick<NodeStatus, 'verdict' | 'repairing' | 'wanted' | 'nameProblems'>

/** The log line for a change of verdict between two polls. `tookMs`: duration of the under-replication. */
export function transitionOf(
  before: StatusFields,
  now: StatusFields,
  { atMs, tookMs }: { atMs: number; tookMs?: number | undefined }
): Activity | undefined {
  if (before.verdict === now.verdict) return undefined
  const copies = counted(now.wanted, 'copy', 'copies')
  if (now.verdict === 'healthy') {
    const took = tookMs === undefined ? '' : `, ${duration(tookMs)} later`
    return { atMs, tone: 'good', text: `Everything has ${copies} again${took}.` }
  }
  const what = `${counted(now.repairing.blocks, 'block')} (${sized(now.repairing.bytes)})`
  if (now.verdict === 'lost') return { atMs, tone: 'bad', text: 'Some blocks have no copy online.' }
  if (now.nameProblems?.length) return { atMs, tone: 'bad', text: 'Some names or buckets need attention.' }
  if (now.verdict === 'at-risk')
    return { atMs, tone: 'warn', text: `${what} to repair; some have only one copy.` }
  return { atMs, tone: 'warn', text: `${what} with fewer than ${copies}.` }
}

/** The log line for a node failure that caused no lasting under-replication. */
export function noLossLine({ wanted }: Pick<StatusFields, 'wanted'>, atMs: number): Activity {
  return { atMs, tone: 'good', text: `Everything has ${counted(wanted, 'copy', 'copies')} without it.` }
}

/** The newest first. */
export function withLine(lines: readonly Activity[], line: Activity | undefined): readonly Activity[] {
  return line === undefined ? lines : [line, ...lines].slice(0, LINES_MAX)
}
