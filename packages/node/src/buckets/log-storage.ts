/**
 * Replicas of bucket logs in the write-ahead log of votes. An entry shares one sync with its small payloads.
 * Large ones go to the store at the same time, so that they are written once.
 */
import { keyOf } from '@cairn/blocks'
import {
  CairnError,
  fromRefName,
  isUnreadable,
  type LogEntry,
  type LoggedBlock,
  type LogStorage,
  lastIndex,
  type PeerId,
  PIPELINE_ENTRIES_MAX,
  payloadHolders,
  refId,
  slotOf,
  unsignedClaim
} from '@cairn/core'
import { type MinCopiesDeps, minimumOf } from '../blocks/min-copies.ts'
import { storeEntryOf } from '../home/block-backlog.ts'
import type { ForkPinDeps } from '../names/fork-pins.ts'
import type { Shell } from '../shell/shell.ts'
import { retainBypassedWrites } from './bypassed-log.ts'
import { abandonClaims, type FileClaimsDeps } from './file-claims.ts'
import { io } from './io.ts'
import {
  type Changes,
  discardRecord,
  entryRecord,
  type LoggedChange,
  type ReplicaOnDisk,
  replayRecords,
  replicaRecord
} from './log-codec.ts'

export type LogStorageDeps = FileClaimsDeps &
  MinCopiesDeps &
  ForkPinDeps &
  Pick<
    Shell,
    'id' | 'network' | 'store' | 'dispatch' | 'recordForeground' | 'changed' | 'during' | 'usable' | 'log'
  >

/** Payloads from this size on bypass the write-ahead log, bytes. For less, a second sync costs more. */
const STORED_BYTES_MIN = 64 * 1024

const isStoredAtOnce = ({ bytes, isHolder }: LoggedBlock) => isHolder && bytes.length >= STORED_BYTES_MIN

export function createLogStorage(shell: LogStorageDeps): LogStorage<Changes> {
  const { journal } = shell.refs.logs
  const live = replayRecords(journal.replayed)
  journal.setLive(() => [...live.values()].map(replicaRecord))
  const during = <T>(work: () => Promise<T>) => io(shell.during(work()))
  const checkSpace = (): void => {
    shell.usable()
    if (!journal.hasSpace()) throw new CairnError('FULL', 'this node has too little space for a bucket log')
  }
  const store = async (blocks: readonly LoggedBlock[]): Promise<void> => {
    await shell.store.put(blocks.map(storeEntryOf))
    shell.changed()
    shell.dispatch({ type: 'stored', keys: blocks.map(({ key }) => key) })
  }
  const writePayloads = (batch: string, blocks: readonly LoggedBlock[]): Promise<void>[] => {
    shell.recordForeground()
    const [large, small] = [blocks.filter(isStoredAtOnce), blocks.filter((block) => !isStoredAtOnce(block))]
    return [
      ...(large.length > 0 ? [store(large)] : []),
      ...(small.length > 0 ? [journal.logBlocks(batch, small)] : [])
    ]
  }
  return {
    stored: [...live.values()].map(({ replica }) => replica),
    hasSpace: journal.hasSpace,
    create: (replica) =>
      during(async () => {
        checkSpace()
        const stored = { replica, storing: [] }
        live.set(replica.id, stored)
        await journal.append(replicaRecord(stored))
      }),
    append: (replica, entry) =>
      during(async () => {
        const stored = live.get(replica.id) as ReplicaOnDisk
        const blocks = payloadsOf(shell, replica.name, entry)
        const storing = blocks.filter(isStoredAtOnce).map(({ key }) => key)
        stored.storing = storing
        const payloads = writePayloads(`${replica.id} ${lastIndex(replica)}`, blocks)
        await Promise.all([...payloads, journal.append(entryRecord(stored))])
        if (stored.storing === storing) stored.storing = []
        checkSpace()
      }),
    mayTear: ({ id }) => (live.get(id)?.storing.length ?? 0) > 0,
    isDurable: ({ id }) =>
      during(async () => !(await shell.store.heads(live.get(id)?.storing ?? [])).includes(undefined)),
    store: (name, entry) =>
      during(async () => {
        checkSpace()
        await Promise.all(writePayloads('', payloadsOf(shell, name, entry)))
      }),
    release: ({ id }, index) => journal.releaseBlocks(`${id} ${index}`),
    discard: (replica, isFolded) =>
      during(async () => {
        const inDoubt = isFolded ? [] : replica.entries.slice(-PIPELINE_ENTRIES_MAX)
        if (inDoubt.length > 0) await retainBypassedWrites(shell, replica)
        await abandonFiles(
          shell,
          replica.name,
          inDoubt.flatMap(({ changes }) => changes)
        )
        live.delete(replica.id)
        await journal.append(discardRecord(replica))
      })
  }
}

/** The holders of the change's payload, if it has one. */
export function holdersOf(shell: LogStorageDeps, { object, claim, bytes }: LoggedChange): readonly PeerId[] {
  if (object === undefined || claim === undefined || bytes === undefined) return []
  const { replicas } = claim
  const minimum = minimumOf(shell, replicas)
  return payloadHolders(shell.core.holders, slotOf(keyOf(object.cid)), { replicas, minimum })
}

function payloadsOf(shell: LogStorageDeps, name: string, { changes }: LogEntry<Changes>): LoggedBlock[] {
  const { claimer, network, crypto } = shell
  const id = refId({ owner: claimer.id, name }, crypto.sha256)
  const claimant = {
    network: network.id,
    owner: claimer.id,
    kind: 'ref',
    id,
    live: true,
    lifetimeMs: 0
  } as const
  let held: LoggedBlock['claim'] | undefined
  return changes.flatMap((change) => {
    const { object, claim, bytes, frame } = change
    if (object === undefined || claim === undefined || bytes === undefined) return []
    held ??= unsignedClaim({ ...claimant, ...claim }, crypto.sha256) // the payloads of an entry share one
    return {
      key: keyOf(object.cid),
      bytes,
      stored: frame ?? bytes,
      claim: held,
      isHolder: holdersOf(shell, change).includes(shell.id)
    }
  })
}

/** Abandons the claims that these changes have made, if any. */
export async function abandonFiles(shell: LogStorageDeps, name: string, changes: Changes): Promise<void> {
  const claimed = changes.flatMap(({ object, claim }) =>
    object && claim ? { cid: object.cid, ...claim } : []
  )
  if (claimed.length === 0) return
  await abandonClaims(shell, name, claimed).catch((error: unknown) => {
    if (!isUnreadable(error)) throw error
    shell.log(
      'warn',
      `replaced objects of ${fromRefName(name)} are unreadable: cairn fsck --repair frees them`
    )
  })
}
