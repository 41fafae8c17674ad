/**
 * Simulated admission: each node has the real ledger, and tells its core who the members are. Handshakes and
 * flooding take no time here, so `exchangeLedgers` must follow every change of links or processes.
 */
import {
  type Admission,
  admissionOf,
  decode,
  EMPTY_LEDGER,
  encode,
  isAdmitted,
  type LedgerContext,
  ledgerCodec,
  mergeLedger,
  mergeRosters,
  planRevocation,
  revoke,
  toHex,
  toUtf8
} from '@cairn/core'
import { hash256 } from '../engine/hash.ts'
import { seals } from '../engine/members.ts'
import { cut, reaches } from '../engine/network.ts'
import { feed, peerOf } from '../engine/simulation.ts'
import { NETWORK } from './refs.ts'
import type { Cluster } from './state.ts'

export interface Ledgers {
  readonly cluster: Cluster
  /** Each node's ledger, which survives its restarts. */
  readonly byNode: Admission[]
}

export function createLedgers(cluster: Cluster): Ledgers {
  return { cluster, byNode: cluster.nodes.map(() => admissionOf(EMPTY_LEDGER, hash256)) }
}

export const admissionAt = ({ byNode }: Ledgers, node: number): Admission => byNode[node] as Admission

function contextOf({ cluster }: Ledgers, node: number): LedgerContext {
  const self = peerOf(node)
  const newSecret = () => toHex(hash256(toUtf8(`secret ${cluster.nextId++}`)))
  const crypto = { sha256: hash256, ...seals(self) }
  return { self, network: NETWORK, crypto, nowMs: cluster.nowMs, newSecret }
}

/** Tells a node's core who the members are, as the node does at its start and after each change. */
export function applyLedger(ledgers: Ledgers, node: number): void {
  const { members, expelled } = admissionAt(ledgers, node)
  if (members !== undefined) feed(ledgers.cluster, node, { type: 'admit-only', members, expelled })
}

/** Returns whether the node was ready to expel, and had a majority unless forced. */
export function expel(ledgers: Ledgers, by: number, node: number, { force = false } = {}): boolean {
  const { cores, nodes, network } = ledgers.cluster
  const [self, target] = [peerOf(by), peerOf(node)]
  const core = cores[by] as Cluster['cores'][0]
  const plan = planRevocation(core, target)
  if (plan.type !== 'ready') return false
  const reached = [...nodes.keys()].filter((other) => nodes[other]?.up && reaches(network, by, other))
  const rosters = new Map(
    reached.map((other) => [peerOf(other), [...(cores[other]?.refs.roster?.nodes.keys() ?? [])]])
  )
  const issuer = { self, target, roster: core.refs.roster, admission: admissionAt(ledgers, by) }
  const { members, hasMajority } = mergeRosters(plan.members, rosters, issuer)
  if (!hasMajority && !force) return false
  ledgers.byNode[by] = revoke(admissionAt(ledgers, by), { target, members }, contextOf(ledgers, by))
  applyLedger(ledgers, by)
  exchangeLedgers(ledgers)
  return true
}

/** Merges the ledgers of all nodes that can connect, and cuts the links of those that refuse each other. */
export function exchangeLedgers(ledgers: Ledgers): void {
  const { nodes, network } = ledgers.cluster
  const pairs = [...nodes.keys()].flatMap((from) => [...nodes.keys()].map((to) => [from, to] as const))
  const admits = (node: number, other: number) => isAdmitted(admissionAt(ledgers, node), peerOf(other))
  for (let isChanged = true; isChanged;) {
    isChanged = false
    for (const [from, to] of pairs) {
      if (from !== to && !(admits(from, to) && admits(to, from))) cut(network, from, to)
      const isOpen = nodes[from]?.up && nodes[to]?.up && reaches(network, from, to)
      if (isOpen && admits(to, from) && sendLedger(ledgers, from, to)) isChanged = true
    }
  }
}

/** Returns whether the receiver's ledger changed. */
function sendLedger(ledgers: Ledgers, from: number, to: number): boolean {
  const [theirs, own] = [admissionAt(ledgers, from), admissionAt(ledgers, to)]
  if (theirs.digest === own.digest) return false
  const sent = decode(ledgerCodec, encode(ledgerCodec, theirs.ledger))
  const { admission } = mergeLedger(own, sent, contextOf(ledgers, to))
  ledgers.byNode[to] = admission
  if (admission.digest === own.digest) return false
  applyLedger(ledgers, to)
  return true
}
