/**
 * Persistent list of uploads that were abandoned after long inactivity. Their claims have ended, so an upload
 * that resumes protects only some of its blocks, and no pin may rely on it.
 */

import { join } from 'node:path'
import { evictOldest } from '@cairn/core'
import { readIfExists, writeAtomically } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'

/** Limit of the list. The oldest entry is evicted first. */
const ABANDONED_MAX = 1_000

export interface AbandonedUploads {
  has(upload: string): Promise<boolean>
  /** Durable when it resolves. */
  add(upload: string): Promise<void>
}

export function openAbandonedUploads(home: string): AbandonedUploads {
  const path = join(home, 'given-up')
  const serial = serialQueue()
  let read: Promise<Set<string>> | undefined
  const known = (): Promise<Set<string>> => {
    read ??= readIfExists(path).then((text) => new Set(text?.toString().split('\n').filter(Boolean)))
    return read
  }
  return {
    has: async (upload) => (await known()).has(upload),
    async add(upload) {
      const all = await known()
      all.add(upload)
      evictOldest(all, ABANDONED_MAX)
      await serial(() => writeAtomically(path, `${[...all].join('\n')}\n`))
    }
  }
}
