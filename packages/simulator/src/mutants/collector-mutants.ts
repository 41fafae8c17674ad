/** Mutants of the reference-counting collector. */
import { collectorChaos, collectorCrashes } from '../experiments/collector.ts'

export const COLLECTOR_EXPERIMENTS = { collectorChaos, collectorCrashes }

const COUNTS = 'core/src/collector/reference-counts.ts'
const WALK = 'core/src/collector/tombstone-walk.ts'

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
    file: WALK,
    find: 'if (!retained.has(blockIdOf(node.key))) addToWindow',
    put: 'addToWindow'
  },
  {
    name: 'parents are ended before their children',
    experiment: 'collectorCrashes',
    file: WALK,
    find: '([a], [b]) => a - b',
    put: '([a], [b]) => b - a'
  },
  {
    name: 'the root of an unreadable tree is ended',
    seed: 4,
    experiment: 'collectorChaos',
    file: WALK,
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
    file: WALK,
    find: 'yield* state.blocks.tombstone(batch)',
    put: 'try { yield* state.blocks.tombstone(batch) } catch {}'
  }
] as const
