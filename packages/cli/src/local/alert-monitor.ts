/** Alert loop: polls the running node, applies the alert rules and retries failed deliveries. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { scheduleProblems } from '@cairn/backup'
import { openName } from '@cairn/blocks'
import { diskSpace, replaceFile } from '@cairn/blocks/node'
import { fromRefName, hasOneOwner, incompleteBackups } from '@cairn/core'
import type { CairnNode } from '@cairn/node'
import type { Output } from '../output/output.ts'
import { readSecret } from '../session/secret.ts'
import { type AddressedNotice, deliveries, type Receivers } from './alert-delivery.ts'
import { type ActiveAlerts, noticesDue } from './alert-rules.ts'

const EVERY_MS = 60_000
/** Undelivered alerts queued per receiver. Each poll retries them; the oldest are dropped first. */
const WAITING_MAX = 100
const FILE = 'notices.json'

export interface WatchOptions {
  home: string
  receivers: Receivers
  out: Pick<Output, 'warn'>
  signal: AbortSignal
  everyMs?: number
}

interface DeliveryQueue {
  deliver(notice: AddressedNotice): Promise<void>
  waiting: AddressedNotice[]
}

async function sendAll({ deliver, waiting }: DeliveryQueue): Promise<void> {
  for (let notice = waiting[0]; notice !== undefined; notice = waiting[0]) {
    await deliver(notice)
    waiting.shift()
  }
}

type WatchedNode = Pick<CairnNode, 'id' | 'name' | 'network' | 'status' | 'peers' | 'refs'>

/** The incomplete backups of a private network, or this node's in any other. */
async function listIncomplete(
  node: WatchedNode,
  home: string
): Promise<ReturnType<typeof incompleteBackups>> {
  const owner = hasOneOwner(node.network) ? undefined : node.id
  const backups = incompleteBackups(await node.refs.list(owner, { pins: false }))
  const secret = await readSecret(home)
  for (const one of backups)
    one.name = fromRefName((secret && (await openName(secret, one.name))) ?? one.name)
  return backups
}

/** Runs until the signal aborts. A failed delivery is logged and retried. */
export async function watchNode(node: WatchedNode, options: WatchOptions) {
  const { home, receivers, out, signal, everyMs = EVERY_MS } = options
  const path = join(home, FILE)
  const lines: DeliveryQueue[] = deliveries(receivers).map((deliver) => ({ deliver, waiting: [] }))
  const alerts = await readAlerts(path)
  // Durations are measured on the monotonic clock, anchored to the wall clock so that they survive a restart.
  const startMs = Date.now() - performance.now()
  let saved = JSON.stringify(alerts)
  let incomplete: ReturnType<typeof incompleteBackups> = []
  while (!signal.aborted) {
    try {
      const atMs = Date.now()
      const { available } = await diskSpace(home)
      const schedules = await scheduleProblems(home, Date.now())
      incomplete = await listIncomplete(node, home).catch(({ message }: Error) => {
        out.warn(`could not check for incomplete backups: ${message}`)
        return incomplete
      })
      const status = await node.status()
      // The free space of the data directory limits the blocks only if they are all stored there.
      const isAtHome = status.disks.every(({ path, state }) => path === home || state === 'drained')
      const seen = {
        status,
        peers: node.peers(),
        ...(isAtHome && { freeBytes: available }),
        schedules,
        incomplete
      }
      const due = noticesDue(alerts, seen, startMs + performance.now())
      for (const { waiting } of lines) {
        waiting.push(...due.map((notice) => ({ ...notice, node: node.name, atMs })))
        waiting.splice(0, waiting.length - WAITING_MAX)
      }
      const ends = await Promise.allSettled(lines.map(sendAll))
      const failed = ends.find((end) => end.status === 'rejected')
      if (failed !== undefined) throw failed.reason
      // The start of a condition is saved too, or a laptop that is restarted daily would never report it.
      const text = JSON.stringify(alerts)
      if (text !== saved) await replaceFile(path, text)
      saved = text
    } catch (error) {
      if (!signal.aborted) out.warn(`could not deliver an alert, and will retry: ${(error as Error).message}`)
    }
    await wait(everyMs, undefined, { signal, ref: false }).catch(() => {})
  }
}

async function readAlerts(path: string): Promise<ActiveAlerts> {
  try {
    return JSON.parse(await readFile(path, 'utf8')) as ActiveAlerts
  } catch {
    return {} // missing or torn: at worst an alert is sent twice
  }
}
