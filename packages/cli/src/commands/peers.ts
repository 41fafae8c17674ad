/** `cairn peers`: the membership list of one node. */
import type { AuditState, PeerInfo } from '@cairn/client'
import type { Command } from 'commander'
import { faultText } from '../output/event-log.ts'
import { safe, size } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addPeers(root: Command, program: Program): void {
  root.command('peers').summary('list the nodes of the network').action(act(program, peers))
}

async function peers(session: Session): Promise<void> {
  const { out } = session
  const seen = await (await session.client()).peers()
  const columns = ['NAME', 'STATE', 'PATH', '>RTT', '>RATE', '>CAPACITY', 'ZONE', '>PROVED', 'ID', 'ADDRESS']
  const nameOf = (id: string) => safe(seen.find((peer) => peer.id === id)?.name ?? id)
  const row = (peer: PeerInfo): string[] => [
    safe(peer.name ?? '-'),
    peer.self ? 'this node' : peer.asleep ? 'asleep' : peer.state,
    peer.via === undefined ? pathText(peer) : `relayed via ${nameOf(peer.via)}`,
    peer.rttMs === undefined ? '-' : `${peer.rttMs.toFixed(1)} ms`,
    peer.bytesPerSecond === undefined ? '-' : `${size(peer.bytesPerSecond)}/s`,
    size(peer.capacity),
    safe(peer.zone ?? '-'),
    provedText(peer.audit),
    peer.id,
    safe(peer.addresses[0] ?? '-')
  ]
  await out.list(seen, columns, row, ['ADDRESS', 'ID', '>PROVED', 'ZONE'])
  if (!out.json) for (const fault of seen.flatMap(faultOf)) out.result({}, () => fault)
}

function pathText({ path }: PeerInfo): string {
  return path === 'lan' ? 'direct LAN' : (path ?? '-')
}

/** Audit challenges from this node that the peer passed, out of those it answered. */
function provedText(audit: AuditState | undefined): string {
  if (audit === undefined) return '-'
  const { proven, absent, wrong } = audit
  return `${proven}/${proven + absent + wrong}`
}

function faultOf({ name, id, audit }: PeerInfo): string[] {
  if (audit?.fault === undefined) return []
  const { kind, cid } = audit.fault
  return [
    `! ${safe(name ?? id)} ${faultText(kind)} ${cid}: its copies are not counted; other nodes hold them`
  ]
}
