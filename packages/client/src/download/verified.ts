/** Pipelined verification of a block response. Blocks are delivered in order, and only once verified. */

import type { CarSection } from '@cairn/blocks'
import { type Block, readCar } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import { verifySoon } from '#aside'
import type { Compression } from '../nodes/nodes.ts'
import { receiveBuffers } from '../nodes/receive-buffers.ts'

/** Blocks of one response that may await verification: as many as a worker hashes in parallel. */
const UNVERIFIED_MAX = 8

interface Answer {
  pieces: AsyncIterable<Uint8Array>
  /** Whether a piece stays valid after the next one is requested. */
  isStable: boolean
  /** Set if the response may be a compressed CAR. */
  compression?: Compression | undefined
}

/**
 * Passes verified blocks to `onBlock` in order, up to the first error.
 * @throws the first error of `readCar` or `onBlock`
 */
export async function deliverVerified(
  { pieces, isStable, compression }: Answer,
  onBlock: (block: Block) => void
): Promise<void> {
  let verdict: Promise<void> | undefined
  const verify = (cid: CID, bytes: Uint8Array): void => {
    verdict = verifySoon(cid, bytes)
  }
  const verifyInOrder = async (
    block: Block,
    before: Promise<void> | undefined,
    own: Promise<void> | undefined
  ) => {
    receiveBuffers.share(block.bytes) // the response may end first
    const ends = await Promise.allSettled([before, own])
    try {
      for (const end of ends) if (end.status === 'rejected') throw end.reason
      onBlock(block)
    } finally {
      receiveBuffers.give(block.bytes)
    }
  }
  const blockOf = (section: CarSection): Block => {
    const { cid, uncompressedSize } = section
    if (compression === undefined || uncompressedSize === undefined) return section
    const bytes = compression.decompress(cid, section.bytes, uncompressedSize)
    verify(cid, bytes)
    return { cid, bytes }
  }
  const verifications: Promise<void>[] = []
  try {
    const car = await readCar(pieces, { reused: !isStable, verify, compressed: compression !== undefined })
    for await (const section of car.blocks) {
      const block = blockOf(section)
      if (verdict === undefined && verifications.length === 0) onBlock(block)
      else {
        const verification = verifyInOrder(block, verifications.at(-1), verdict)
        verification.catch(() => {}) // the error propagates to the last block in the chain
        if (verifications.push(verification) >= UNVERIFIED_MAX) await verifications.shift()
      }
    }
  } finally {
    // Deliver the blocks received before a truncation; a corrupt one among them is the first error.
    await verifications.at(-1)
  }
}
