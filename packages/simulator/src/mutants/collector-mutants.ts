/** Mutants of the reference-counting collector. */
import { claimGroupChaos } from '../experiments/claim-groups.ts'
import { collectorChaos, collectorCrashes } from '../experiments/collector.ts'
import { uploadChaos, uploadsClaimOnce } from '../experiments/direct-uploads.ts'

export const COLLECTOR_EXPERIMENTS = {
  claimGroupChaos,
  collectorChaos,
  collectorCrashes,
  uploadChaos,
  uploadsClaimOnce
}

const CLAIMS = 'core/src/refs/rules/claims.ts'
const HORIZON = 'core/src/refs/rules/horizon.ts'
const GROUPS = 'core/src/refs/rules/claim-groups.ts'
const COUNTS = 'core/src/collector/reference-counts.ts'
const SWEEP = 'core/src/collector/sweep.ts'

export const COLLECTOR_MUTANTS = [
  {
    name: 'a node that is referenced again is collapsed',
    experiment: 'collectorChaos',
    file: COUNTS,
    find: 'candidates.filter((id) => buffer.count(id) === 0)',
    put: 'candidates'
  },
  {
    name: 'a node that is referenced again is expanded twice',
    seed: 2,
    experiment: 'collectorChaos',
    file: COUNTS,
    find: ' && buffer.list(linksKey(id)) === undefined',
    put: ''
  },
  {
    name: 'a lost node that is stored again retains nothing',
    seed: 11,
    experiment: 'collectorChaos',
    file: COUNTS,
    find: '(nodes) => push(update, EXPAND, nodes)',
    put: '() => push(update, EXPAND, [])'
  },
  {
    name: 'an undamaged name is collected past a lost node',
    seed: 23,
    experiment: 'collectorChaos',
    file: COUNTS,
    find: 'isDamaged && (yield* blocks.isLost(node))',
    put: 'yield* blocks.isLost(node)'
  },
  {
    name: 'a stack entry is removed in a batch of its own',
    experiment: 'collectorCrashes',
    file: COUNTS,
    find: 'buffer.set(stack, countRow(top))',
    put: 'buffer.set(stack, countRow(top)); yield* buffer.flush()'
  },
  {
    name: 'old roots are collapsed before new ones are expanded',
    experiment: 'collectorCrashes',
    file: COUNTS,
    find: 'const expandAll =',
    put: 'yield* drain(update, COLLAPSE, (nodes) => collapse(update, nodes)); const expandAll ='
  },
  {
    name: 'a released node is ended although a retained file has its bytes',
    seed: 3,
    experiment: 'collectorChaos',
    file: SWEEP,
    find: 'if (!retained.has(blockIdOf(node.key))) addToWindow',
    put: 'addToWindow'
  },
  {
    name: 'parents are ended before their children',
    experiment: 'collectorCrashes',
    file: SWEEP,
    find: '([a], [b]) => a - b',
    put: '([a], [b]) => b - a'
  },
  {
    name: 'the root of an unreadable tree is ended',
    seed: 4,
    experiment: 'collectorChaos',
    file: SWEEP,
    find: 'if (!failures.has(key)) state.window',
    put: 'state.window'
  },
  {
    name: 'a stale index is trusted',
    experiment: 'collectorChaos',
    file: COUNTS,
    find: 'before.join() === roots.join()',
    put: 'before.length > 0'
  },
  {
    name: 'tombstones that a full node refused count as written',
    seed: 4,
    experiment: 'collectorChaos',
    file: SWEEP,
    find: 'yield* state.blocks.tombstone(batch)',
    put: 'try { yield* state.blocks.tombstone(batch) } catch {}'
  },
  {
    name: 'a commit relies on claims that a tombstone may tie with',
    seed: 7,
    experiment: 'uploadChaos',
    file: HORIZON,
    find: 'sequence > collectionHorizon(record)',
    put: 'sequence >= collectionHorizon(record)'
  },
  {
    name: 'tombstones outrank the uploads in flight',
    experiment: 'uploadChaos',
    file: CLAIMS,
    find: 'sequence: collectionHorizon(record)',
    put: 'sequence: claimSequence(record)'
  },
  {
    name: 'a copied mark lowers the horizon',
    seed: 3,
    experiment: 'uploadChaos',
    file: HORIZON,
    find: ' || !predecessors[0]?.startsWith(predecessor)',
    put: ''
  },
  {
    name: 'an abandoned upload is ended above the horizon',
    experiment: 'uploadChaos',
    file: CLAIMS,
    find: 'if (isAboveHorizon(best, sequence)) return undefined',
    put: ''
  },
  {
    name: 'a put under a name relies on an overtaken upload',
    experiment: 'uploadChaos',
    file: HORIZON,
    find: 'sequence === proposal.sequence',
    put: 'sequence <= proposal.sequence'
  },
  {
    name: 'an abandoned upload ends the claims of a fork',
    experiment: 'uploadChaos',
    file: CLAIMS,
    find: '[best, ...forks].flatMap((one) =>',
    put: '[best].flatMap((one) =>'
  },
  {
    name: 'a logged root is swept above the horizon',
    experiment: 'uploadChaos',
    file: CLAIMS,
    find: 'one.sequence > horizon || ',
    put: ''
  },
  {
    name: 'blocks are left to a root that is released with them',
    experiment: 'uploadChaos',
    file: CLAIMS,
    find: 'next: oldest?.root',
    put: 'next: roots.at(-1)'
  },
  {
    name: 'a new collector sweeps the history above the horizon',
    experiment: 'uploadChaos',
    file: CLAIMS,
    find: '.filter(({ sequence }) => sequence > horizon)',
    put: '.filter(() => false)'
  },
  {
    name: 'the horizon overtakes recent uploads',
    experiment: 'uploadsClaimOnce',
    file: HORIZON,
    find: 'horizon: mark?.next ?? latest',
    put: 'horizon: latest'
  },
  {
    name: 'a claim group drops a state that is joining',
    experiment: 'claimGroupChaos',
    file: GROUPS,
    find: '(pin?.sequence ?? 0) > after',
    put: '(pin?.sequence ?? 0) >= after'
  },
  {
    name: 'a claim group retains a removed state',
    experiment: 'claimGroupChaos',
    file: 'core/src/refs/rules/pin-claims.ts',
    find: 'if (pin?.root === undefined) return undefined',
    put: 'if (pin === undefined) return undefined'
  }
] as const
