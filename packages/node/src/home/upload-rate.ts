/** The owner's limit on the rate at which this node sends blocks, saved in `upload-rate.json`. */
import { join } from 'node:path'
import { CairnError, type Uplink } from '@cairn/core'
import * as z from 'zod'
import { readIfExists, writeAtomically } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'

const FILE_NAME = 'upload-rate.json'
/** 256 kbit/s. Below that, peers would take transfers for stalled. */
const BYTES_PER_SECOND_MIN = 32_000
const RULE = 'the lowest limit is 256kbit/s (32kB/s), in whole bytes; 0 removes the limit'
export const uploadRate = z.int(RULE).refine((rate) => rate === 0 || rate >= BYTES_PER_SECOND_MIN, RULE)
const file = z.object({ version: z.literal(1), bytesPerSecond: uploadRate })

/** Saves and applies a limit; 0 removes it. @throws CairnError BAD_REQUEST */
export type SetUploadRate = (bytesPerSecond: number) => Promise<void>

/** Applies the configured limit, or else the saved one. */
export async function openUploadRate(
  home: string,
  uplink: Uplink,
  notices: string[],
  configured: number | undefined
): Promise<SetUploadRate> {
  const path = join(home, FILE_NAME)
  const apply = (bytesPerSecond: number): void => {
    uplink.limitBytesPerSecond = bytesPerSecond || Number.POSITIVE_INFINITY
  }
  const content = await readIfExists(path)
  try {
    if (configured !== undefined) apply(configured)
    else if (content !== undefined) apply(file.parse(JSON.parse(content.toString())).bytesPerSecond)
  } catch {
    notices.push(
      `${path} is damaged, so uploads are not limited; set the limit again: cairn lent --upload-rate RATE`
    )
  }
  const serial = serialQueue()
  return (bytesPerSecond) =>
    serial(async () => {
      if (!uploadRate.safeParse(bytesPerSecond).success) {
        throw new CairnError('BAD_REQUEST', `cannot limit uploads to ${bytesPerSecond} bytes per second`, {
          hint: RULE
        })
      }
      await writeAtomically(path, `${JSON.stringify({ version: 1, bytesPerSecond }, undefined, 2)}\n`)
      apply(bytesPerSecond)
    })
}
