/**
 * The exchange of attendance (core's `gc/attendance.ts`), by which tombstones expire on a node that is
 * restarted daily, or never meets some others. Nodes send ages, so their clocks need not agree.
 */
import {
  haveAllAttended,
  knownAttendance,
  list,
  MEMBER_LIMITS,
  peerIdCodec,
  struct,
  varint
} from '@cairn/core'
import { NO_CONTENT, onlineNodes, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'

/** The nodes that are asked. Each passes on what it has heard, so a few suffice. */
const QUERIED_MAX = 8

const ATTENDANCE = {
  subject: 'attendance',
  request: NO_CONTENT,
  response: list(struct({ id: peerIdCodec, ageMs: varint }), MEMBER_LIMITS.members)
}

export function serveAttendance(shell: QueryDeps): void {
  const { id: self, core } = shell
  if (core.roster === undefined) return
  const clockOffsetMs = () => Date.now() - performance.now()
  const offsetAtStartMs = clockOffsetMs()
  serveQuery(shell, ATTENDANCE, () => {
    // The monotonic clock of Linux stands still while the machine is suspended.
    const nowMs = core.steppedMs + Math.max(0, clockOffsetMs() - offsetAtStartMs)
    return knownAttendance(core.gc.attendance, self, core.config, core)
      .slice(-MEMBER_LIMITS.members)
      .map(({ id, atMs }) => ({ id, ageMs: Math.max(0, Math.ceil(nowMs - atMs)) }))
  })
}

/** Asks other nodes, unless all nodes are known to have attended. */
export async function learnAttendance(shell: QueryDeps): Promise<void> {
  const { id: self, core } = shell
  const { roster, steppedMs: requestMs } = core
  if (roster === undefined || haveAllAttended(core, requestMs)) return
  const peers = onlineNodes(shell).filter((id) => id !== self)
  const { answers } = await queryNodes(shell, ATTENDANCE, {}, peers.slice(0, QUERIED_MAX))
  const members = [...answers.values()]
    .flat()
    .filter(({ id }) => id !== self && roster.nodes.has(id))
    .map(({ id, ageMs }) => ({ id, atMs: requestMs - ageMs }))
  shell.dispatch({ type: 'attendance', members })
}
