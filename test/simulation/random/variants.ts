/** Variants of a drawn network: who may sleep, and how full the disks are at the start. */
import type { Random } from '../machine/random.ts'
import { type NetworkPlan, type NodePlan, SLEEP_DAYS, SMALL_CAPACITY } from './steps.ts'

/** With three copies, an absence causes repair only among this many storing nodes or more. */
const NODES_FOR_REPAIR = 4
/** With these, the owner and the server can be online while all holders of a block sleep. */
const MANY_FRIENDS = [5, 5, 6]
const FULL_PERCENTS = [60, 70, 80, 90]

const storingNodesOf = ({ nodes }: NetworkPlan): number =>
  nodes.filter(({ capacity }) => capacity !== '0').length

/** The added nodes are like the last. */
function withStoringNodes(network: NetworkPlan, count: number): NetworkPlan {
  const added = Array<NodePlan>(Math.max(0, count - storingNodesOf(network))).fill(network.nodes.at(-1)!)
  return { ...network, nodes: [...network.nodes, ...added] }
}

function withNodes(network: NetworkPlan, change: (node: NodePlan, index: number) => NodePlan): NetworkPlan {
  return { ...network, nodes: network.nodes.map(change) }
}

function withSleepers(network: NetworkPlan, { below, pick }: Random): NetworkPlan {
  if (network.kind === 'friends') {
    if (below(6) === 0) return withNodes(network, (node) => ({ ...node, maxOfflineDays: 0 }))
    if (below(3) > 0) return network
    const many = withStoringNodes(network, pick(MANY_FRIENDS))
    // Only the server can be dialled, so each owner knows it at once.
    return withNodes(many, (node, index) => (index === 0 ? node : { ...node, router: node.router ?? 'cone' }))
  }
  if (below(4) > 0) return network
  const areAllLaptops = below(2) === 0
  const isLaptop = (index: number) => areAllLaptops || index === 2 || (index > 0 && below(2) === 0)
  return withNodes(withStoringNodes(network, NODES_FOR_REPAIR), (node, index) =>
    isLaptop(index) ? { ...node, maxOfflineDays: SLEEP_DAYS } : node
  )
}

function withFullDisks(network: NetworkPlan, { below, pick }: Random): NetworkPlan {
  if (below(8) > 0) return network
  const small = withNodes(withStoringNodes(network, NODES_FOR_REPAIR), (node) =>
    node.capacity === '0' ? node : { ...node, capacity: SMALL_CAPACITY }
  )
  return { ...small, fullPercent: pick(FULL_PERCENTS) }
}

export function drawVariant(network: NetworkPlan, random: Random): NetworkPlan {
  if (network.kind === 'public' || network.replicas < 3) return network
  return withFullDisks(withSleepers(network, random), random)
}
