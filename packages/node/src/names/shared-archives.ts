/** For each peer, the archived refs that both it and this node must store. */
import { promiseTask } from '@cairn/blocks'
import {
  createLru,
  createSharedSums,
  isPartitionStoredBy,
  type PeerId,
  type RefPartition,
  refSlot,
  type SharedArchive,
  storageView
} from '@cairn/core'
import type { RefsState } from './ref-state.ts'

/** Peers whose sums are cached: 4 MiB. */
const PEERS_MAX = 64

export type SharedArchives = (peer: PeerId) => Promise<SharedArchive>

export function createSharedArchives({ shell, files: { archive } }: RefsState): SharedArchives {
  const cached = createLru<PeerId, { view: string; shared: SharedArchive }>({ max: PEERS_MAX })
  return async (peer) => {
    const partitions = await archive.partitions()
    const { refs, holders } = shell.core
    const view = storageView(refs.table, holders)
    const known = cached.get(peer)
    if (known?.view === view) return known.shared
    const isShared = (partition: RefPartition): boolean =>
      isPartitionStoredBy(refs.table, holders, partition, peer) &&
      isPartitionStoredBy(refs.table, holders, partition, shell.id)
    const shared: SharedArchive = {
      sumOfSlots: createSharedSums(partitions, isShared),
      *items(prefix) {
        const summaries = yield* promiseTask(archive.summariesWith(prefix))
        return summaries.filter(({ id, classId }) => {
          const refClass = partitions.classOf(classId)
          return refClass !== undefined && isShared({ slot: refSlot(id), refClass })
        })
      }
    }
    cached.set(peer, { view, shared })
    return shared
  }
}
