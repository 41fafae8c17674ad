/** Pipelined verification of a block response. Blocks are delivered in order, and only once verified. */
import { type Block, readCar } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import { verifySoon } from '#aside'
import { receiveBuffers } from '../nodes/receive-buffers.ts'

/** Blocks of one answer that may wait for their digests: as many as a thread hashes side by side. */
const UNVERIFIED_MAX = 8

interface Answer {
  pieces: AsyncIterable<Uint8Array>
  /** Whether a piece stays as it is when the next is asked for. */
  lasts: boolean
}

/**
 * Gives `take` the good blocks in their order, up to the first fault.
 * @throws that fault: what `readCar` or `take` throws
 */
export async function takeVerified({ pieces, lasts }: Answer, take: (block: Block) => void): Promise<void> {
  let verdict: Promise<void> | undefined
  const verify = (cid: CID, bytes: Uint8Array): void => {
    verdict = verifySoon(cid, bytes)
  }
  const inTurn = async (block: Block, before: Promise<void> | undefined, own: Promise<void> | undefined) => {
    receiveBuffers.share(block.bytes) // the answer may be over first
    const ends = await Promise.allSettled([before, own])
    try {
      for (const end of ends) if (end.status === 'rejected') throw end.reason
      take(block)
    } finally {
      receiveBuffers.give(block.bytes)
    }
  }
  const turns: Promise<void>[] = []
  try {
    for await (const block of (await readCar(pieces, { reused: !lasts, verify })).blocks) {
      if (verdict === undefined && turns.length === 0) take(block)
      else {
        const turn = inTurn(block, turns.at(-1), verdict)
        turn.catch(() => {}) // the last turn fails with it
        if (turns.push(turn) >= UNVERIFIED_MAX) await turns.shift()
      }
    }
  } finally {
    // What came before the answer broke off is taken, and a wrong block there is the first fault.
    await turns.at(-1)
  }
}
