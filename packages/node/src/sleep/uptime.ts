/**
 * The record of when each node was on (core's `sleep/uptime.ts`), saved in `uptime.json`. A report adds what
 * the online nodes have recorded, so a laptop learns from the server what happened while it was off.
 */
import { join } from 'node:path'
import {
  createUptime,
  list,
  mergeUptimes,
  observeUptime,
  type PeerId,
  peerIdCodec,
  SLEEP_NODES_MAX,
  struct,
  text,
  UPTIME_HOURS,
  UPTIME_ROW,
  UPTIME_STEP_MS,
  type UptimeTable,
  varint
} from '@cairn/core'
import * as z from 'zod'
import type { UptimeReport } from '../api/node.ts'
import { asCairnError } from '../base/errors.ts'
import { readIfExists, writeAtomically } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'
import { connectivityOf } from '../health/connectivity.ts'
import { NO_CONTENT, onlineNodes, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'

const VERSION = 1
/** After a suspension, the member table is outdated for less than this time, ms. */
const SETTLING_MS = 60_000

const file = z.object({
  version: z.literal(VERSION),
  lastHour: z.int().min(0),
  rows: z
    .array(
      z.object({ id: z.custom<PeerId>((id) => typeof id === 'string'), hours: z.string().regex(UPTIME_ROW) })
    )
    .max(SLEEP_NODES_MAX)
})

const UPTIME = {
  subject: 'uptime',
  request: NO_CONTENT,
  response: struct({
    lastHour: varint,
    rows: list(struct({ id: peerIdCodec, hours: text(UPTIME_HOURS) }), SLEEP_NODES_MAX)
  })
}

export interface UptimeRecord {
  serve(): void
  /** @param inContact the peers that have answered since this node last resumed */
  observe(inContact: ReadonlySet<PeerId>): void
  report(): Promise<UptimeReport>
  /** Resolves once the last change is saved. */
  saved(): Promise<void>
}

export interface UptimeFile {
  readonly path: string
  readonly saved: UptimeTable | undefined
}

export async function openUptimeFile(home: string, warn: (text: string) => void): Promise<UptimeFile> {
  const path = join(home, 'uptime.json')
  return { path, saved: await read(path, warn) }
}

export function createUptimeRecord(shell: QueryDeps, { path, saved }: UptimeFile): UptimeRecord {
  const uptime = createUptime(saved)
  const serial = serialQueue()
  const write = () => writeAtomically(path, `${JSON.stringify({ version: VERSION, ...uptime.table })}\n`)
  let resumedMs = 0
  return {
    serve: () => serveQuery(shell, UPTIME, () => uptime.table),
    observe(inContact) {
      const [{ id: self, core }, wallMs] = [shell, Date.now()]
      if (Math.abs(wallMs - (uptime.observedMs ?? 0)) > SETTLING_MS) resumedMs = wallMs
      // A node that is still starting is online without being in contact.
      const online = new Set(wallMs - resumedMs > SETTLING_MS ? onlineNodes(shell) : inContact)
      online.delete(self)
      const members = [...(core.roster?.nodes.keys() ?? [])].filter((id) => id !== self)
      // A server is often alone at night. A laptop that is alone is more likely to be without a connection.
      const isWatching = online.size > 0 || connectivityOf(shell).type === 'direct'
      if (!observeUptime(uptime, { wallMs, self, members, online, isWatching })) return
      serial(write).catch((error: unknown) =>
        shell.log('warn', `could not save ${path}: ${asCairnError(error).message}`)
      )
    },
    async report() {
      const peers = onlineNodes(shell).filter((id) => id !== shell.id && uptime.table.rows.length > 0)
      const { answers } = await queryNodes(shell, UPTIME, {}, peers.slice(0, SLEEP_NODES_MAX))
      const { lastHour, rows } = mergeUptimes(uptime.table, [...answers.values()])
      return { startMs: Math.max(0, lastHour + 1 - UPTIME_HOURS) * UPTIME_STEP_MS, nodes: rows }
    },
    saved: () => serial(async () => {})
  }
}

async function read(path: string, warn: (text: string) => void): Promise<UptimeTable | undefined> {
  const content = await readIfExists(path)
  try {
    if (content === undefined) return undefined
    const { lastHour, rows } = file.parse(JSON.parse(content.toString()))
    return { lastHour, rows }
  } catch {
    warn(`${path} is damaged, so the record of when each node was on begins again`)
    return undefined
  }
}
