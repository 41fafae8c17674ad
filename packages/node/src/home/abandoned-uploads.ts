/**
 * Uploads that were given up because nobody had gone on with them for long. What they had claimed ends, so
 * the claims of one that goes on after all keep only a part of its blocks, and no pin may rely on them.
 */
import { join } from 'node:path'
import { readIfExists, writeAtomically } from '../base/files.ts'

/** How many are remembered. The first goes first. Who gives up more than that has other troubles. */
const GIVEN_UP_MAX = 1_000

export interface GivenUp {
  has(upload: string): Promise<boolean>
  /** Durable when it resolves. */
  add(upload: string): Promise<void>
}

export function openGivenUp(home: string): GivenUp {
  const path = join(home, 'given-up')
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
      if (all.size > GIVEN_UP_MAX) all.delete(all.values().next().value as string)
      await writeAtomically(path, `${[...all].join('\n')}\n`)
    }
  }
}
