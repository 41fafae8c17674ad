/**
 * Expulsion during a partition that outlasts every timeout. One member is offline, and another stays with the
 * stolen node, which keeps running and may expel a member in return. Returns the violated guarantee, if any.
 */
import { type BlockKey, members as known, seeded, shuffle } from '@cairn/core'
import {
  admissionAt,
  applyLedger,
  createLedgers,
  exchangeLedgers,
  expel,
  type Ledgers
} from '../cluster/admission.ts'
import { copiesOf, freshKeys, put, reopenDisk, simulateCluster } from '../cluster/cluster.ts'
import { reconfigure } from '../cluster/refs.ts'
import { type Cluster, joinOthers } from '../cluster/state.ts'
import { heal, LAN, partition } from '../engine/network.ts'
import { kill, peerOf, restart, runTo, runUntil } from '../engine/simulation.ts'
import { range, read, write } from './directory.ts'

const NODES = 7
const REPLICAS = 3
const CONFIG = { repairDelayMs: 3_000, forgetMs: 20_000 }
const OUTAGE_MS = 40_000
const SETTLE_MS = 120_000
const NAME = 'photos'

export function expulsion(seed: number): string | undefined {
  const cluster = simulateCluster({ seed, nodes: NODES, link: LAN, config: CONFIG, directory: true })
  const ledgers = createLedgers(cluster)
  const pass = (ms: number) => runTo(cluster, cluster.nowMs + ms)
  cluster.refs.onRef = (node, action) => {
    if (action.type === 'renew-ref') reconfigure(cluster, node, action)
  }
  for (const node of range(1, NODES)) joinOthers(cluster, node, new Set(range(1, NODES)))
  pass(10_000)
  const [stolen, ...members] = shuffle(seeded(seed), range(0, NODES)) as [number, ...number[]]
  const [issuer, offline, uninformed] = members as [number, number, number]
  const keys = freshKeys(cluster, 40)
  put(cluster, stolen, keys, { size: 1_024 })
  if (write(cluster, stolen, { name: NAME, value: 1 }) !== 'acknowledged') return 'the name was not created'
  pass(5_000)

  kill(cluster, offline)
  partition(cluster.network, [[stolen, uninformed]])
  pass(seed % 2 === 0 ? 0 : OUTAGE_MS)
  if (!expel(ledgers, issuer, stolen)) return 'the expulsion was refused'
  pass(1_000)
  if (expel(ledgers, stolen, issuer)) return 'a minority replaced the secret unforced'
  if (seed % 3 === 0 && !expel(ledgers, stolen, issuer, { force: true }))
    return 'the stolen node could not strike back'
  pass(OUTAGE_MS)

  heal(cluster.network)
  restart(cluster, offline)
  reopenDisk(cluster, offline)
  applyLedger(ledgers, offline)
  exchangeLedgers(ledgers)
  for (const node of [stolen, offline, uninformed]) joinOthers(cluster, node)
  const outcome = { stolen, members, keys }
  runUntil(cluster, SETTLE_MS, () => unsettled(ledgers, outcome) === undefined, 1_000)
  return unsettled(ledgers, outcome) ?? namesAfter(cluster, outcome)
}

interface Outcome {
  stolen: number
  members: readonly number[]
  keys: readonly BlockKey[]
}

function unsettled(ledgers: Ledgers, { stolen, members, keys }: Outcome): string | undefined {
  const { cluster } = ledgers
  const expected = members.map(peerOf).sort().join()
  const leaked = admissionAt(ledgers, stolen).ledger.rotations.map(({ body }) => body.secret)
  for (const node of members) {
    const { members: admitted = [], current } = admissionAt(ledgers, node)
    const { membership, refs } = cluster.cores[node] as Cluster['cores'][0]
    const views = {
      admits: [...admitted],
      lists: known(membership).map(({ id }) => id),
      'has the roster': [...(refs.roster?.nodes.keys() ?? [])]
    }
    for (const [verb, ids] of Object.entries(views)) {
      if (ids.sort().join() !== expected) return `node ${node} ${verb} ${ids}`
    }
    if (current.length === 0) return `node ${node} has no current secret`
    if (current.some(({ body }) => leaked.includes(body.secret))) return 'the stolen node has the secret'
  }
  const short = keys.filter((key) => copiesOf(cluster, key).filter((one) => one !== stolen).length < REPLICAS)
  return short.length === 0 ? undefined : `${short.length} blocks lack a copy`
}

function namesAfter(cluster: Cluster, { stolen, members }: Outcome): string | undefined {
  // Both sides of the partition may have proposed new voters, so the writer settles, as a bucket's does.
  const result = write(cluster, members[0] as number, { name: NAME, value: 2, settle: true })
  if (result !== 'acknowledged') return `the members cannot update the name: ${result}`
  write(cluster, stolen, { name: NAME, value: 3, recover: true })
  runTo(cluster, cluster.nowMs + 10_000)
  const reads = members.map((node) => read(cluster, node, NAME))
  return reads.every((value) => value === 2) ? undefined : `the members read ${reads}`
}
