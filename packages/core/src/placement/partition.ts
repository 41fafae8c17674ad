/** A partition is a pair of slot and replication factor: the unit that anti-entropy compares. */

import { SLOTS } from '../base/block.ts'
import { type Codec, u8 } from '../base/codec.ts'
import { CairnError } from '../base/errors.ts'
import { REPLICAS_MAX } from '../claims/claim.ts'

/** The replication factor on the wire. */
export const replicasCodec: Codec<number> = {
  write: u8.write,
  read(from) {
    const value = u8.read(from)
    if (value >= 1 && value <= REPLICAS_MAX) return value
    throw new CairnError('BAD_MESSAGE', `malformed message: N = ${value}`)
  }
}

/** (slot, N) as one number. */
export type Partition = number

export function partitionOf({ slot, replicas }: { slot: number; replicas: number }): Partition {
  return replicas * SLOTS + slot
}

export function fromPartition(partition: Partition): { slot: number; replicas: number } {
  return { slot: partition % SLOTS, replicas: Math.floor(partition / SLOTS) }
}
