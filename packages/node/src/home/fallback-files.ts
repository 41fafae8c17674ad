/** The fallbacks of names (`refs/rules/fallbacks.ts` in the core), one file per name in `fallbacks/`. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { FALLBACKS_MAX, type NameState } from '@cairn/core'
import { CID } from 'multiformats/cid'
import * as z from 'zod'
import { asCairnError } from '../base/errors.ts'
import { makeDirectory, readdirIfExists, readIfExists, writeAtomically } from '../base/files.ts'
import { serialQueueByKey } from '../base/serial-queue.ts'

const VERSION = 1
const FILE = /^([0-9a-f]{64})\.json$/

const fallbackFile = z.object({
  version: z.literal(VERSION),
  states: z.array(z.object({ root: z.string(), sequence: z.int() })).max(FALLBACKS_MAX)
})

export interface FallbackFiles {
  /** The ids of the names that have fallbacks. */
  ids(): Promise<string[]>
  get(id: string): Promise<readonly NameState[]>
  /** An empty list removes the file. */
  set(id: string, states: readonly NameState[]): Promise<void>
}

/**
 * Other nodes have copies of each list. So a file that cannot be read or written is only reported: collection
 * must go on when the disk is full.
 */
export function openFallbackFiles(home: string, warn: (text: string) => void): FallbackFiles {
  const directory = join(home, 'fallbacks')
  const pathOf = (id: string) => join(directory, `${id}.json`)
  const serial = serialQueueByKey()
  let loading: Promise<Map<string, readonly NameState[]>> | undefined

  const load = async (): Promise<Map<string, readonly NameState[]>> => {
    const lists = new Map<string, readonly NameState[]>()
    for (const id of (await readdirIfExists(directory)).flatMap((name) => FILE.exec(name)?.[1] ?? [])) {
      try {
        lists.set(id, decodeFile(`${await readIfExists(pathOf(id))}`))
      } catch (error) {
        warn(`${pathOf(id)} is ignored: ${asCairnError(error).message}`)
      }
    }
    return lists
  }
  const all = () => {
    loading ??= load()
    return loading
  }
  const write = async (id: string, states: readonly NameState[]): Promise<void> => {
    if (states.length === 0) return await rm(pathOf(id), { force: true })
    await makeDirectory(directory)
    await writeAtomically(pathOf(id), encodeFile(states))
  }
  return {
    ids: async () => [...(await all()).keys()],
    get: async (id) => (await all()).get(id) ?? [],
    async set(id, states) {
      const lists = await all()
      if (isSameList(states, lists.get(id) ?? [])) return
      if (states.length === 0) lists.delete(id)
      else lists.set(id, states)
      await serial(id, () => write(id, states)).catch((error: unknown) => {
        warn(`${pathOf(id)} was not saved: ${asCairnError(error).message}`)
      })
    }
  }
}

export function isSameList(one: readonly NameState[], other: readonly NameState[]): boolean {
  return one.length === other.length && encodeFile(one) === encodeFile(other)
}

function encodeFile(states: readonly NameState[]): string {
  const rows = states.map(({ root, sequence }) => ({ root: `${CID.decode(root)}`, sequence }))
  return `${JSON.stringify({ version: VERSION, states: rows })}\n`
}

function decodeFile(text: string): NameState[] {
  const { states } = fallbackFile.parse(JSON.parse(text))
  return states.map(({ root, sequence }) => ({ root: CID.parse(root).bytes, sequence }))
}
