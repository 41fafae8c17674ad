/**
 * Intent log of the names whose claims may not have their replication factor: one empty file `ID.SEQUENCE`
 * in `replica-changes/` for each change that this node has begun and not finished.
 */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { makeDirectory, readdirIfExists, syncDirectory, writeAtomically } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'

export interface ReplicaIntent {
  readonly id: string
  /** The claim sequence from which a final record shows the outcome of the change. */
  readonly sequence: number
}

export interface ReplicaIntents {
  add(intent: ReplicaIntent): Promise<void>
  list(): Promise<ReplicaIntent[]>
  remove(intent: ReplicaIntent): Promise<void>
}

export function openReplicaIntents(home: string): ReplicaIntents {
  const directory = join(home, 'replica-changes')
  const pathOf = ({ id, sequence }: ReplicaIntent) => join(directory, `${id}.${sequence}`)
  const serial = serialQueue()
  return {
    add: (intent) =>
      serial(async () => {
        await makeDirectory(directory)
        await Promise.all([syncDirectory(home), writeAtomically(pathOf(intent), '')])
      }),
    list: async () =>
      (await readdirIfExists(directory)).flatMap((file) => {
        const [, id, sequence] = /^([0-9a-f]{64})\.(\d+)$/.exec(file) ?? []
        return id === undefined ? [] : { id, sequence: Number(sequence) }
      }),
    remove: (intent) => serial(() => rm(pathOf(intent), { force: true }))
  }
}
