/**
 * Durable notes of the names whose claims may not have their replication factor: one empty file `ID.SEQUENCE`
 * in `replica-changes/` for each change that this node has begun and not finished.
 */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { makeDirectory, readdirIfExists, syncDirectory, writeAtomically } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'

export interface ReplicaNote {
  readonly id: string
  /** The claim sequence from which a final record shows the outcome of the change. */
  readonly sequence: number
}

export interface ReplicaNotes {
  add(note: ReplicaNote): Promise<void>
  list(): Promise<ReplicaNote[]>
  remove(note: ReplicaNote): Promise<void>
}

export function openReplicaNotes(home: string): ReplicaNotes {
  const directory = join(home, 'replica-changes')
  const pathOf = ({ id, sequence }: ReplicaNote) => join(directory, `${id}.${sequence}`)
  const serial = serialQueue()
  return {
    add: (note) =>
      serial(async () => {
        await makeDirectory(directory)
        await Promise.all([syncDirectory(home), writeAtomically(pathOf(note), '')])
      }),
    list: async () =>
      (await readdirIfExists(directory)).flatMap((file) => {
        const [, id, sequence] = /^([0-9a-f]{64})\.(\d+)$/.exec(file) ?? []
        return id === undefined ? [] : { id, sequence: Number(sequence) }
      }),
    remove: (note) => serial(() => rm(pathOf(note), { force: true }))
  }
}
