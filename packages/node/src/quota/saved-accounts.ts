/**
 * A holder's accounts between a clean stop and the next start, so that a laptop need not scan its index every
 * morning. The start removes the file, because the first write would make it outdated.
 */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Persons } from '@cairn/core'
import { type PeerId, SLOTS } from '@cairn/core'
import * as z from 'zod'
import { asCairnError } from '../base/errors.ts'
import { readIfExists, writeAtomically } from '../base/files.ts'
import type { Totals } from './accounts.ts'

const NAME = 'accounts.json'
const VERSION = 1

/** The circumstances of a count. When they change, it has to be repeated. */
export interface CountBasis {
  /** The node's latest loss of blocks (`home/loss-history.ts`). */
  readonly latestLoss: string | undefined
  readonly countedMs: number
}

export interface SavedAccounts extends CountBasis {
  readonly totals: Totals
  /** They decide who pays for a block that several nodes claim. */
  readonly persons: Persons
}

const peerId = z.custom<PeerId>((id) => typeof id === 'string')
const sums = z.array(z.tuple([peerId, z.int().min(0)]))
const file = z.object({
  version: z.literal(VERSION),
  latestLoss: z.string().optional(),
  countedMs: z.number(),
  all: sums,
  held: sums,
  heldSlots: z
    .string()
    .regex(/^[01]*$/)
    .length(SLOTS),
  persons: z.array(z.tuple([peerId, z.array(peerId)]))
})

type Warn = (text: string) => void

/** Undefined if there are none, or if blocks may have been lost since. */
export async function takeSavedAccounts(
  home: string,
  latestLoss: string | undefined,
  warn: Warn
): Promise<SavedAccounts | undefined> {
  const path = join(home, NAME)
  try {
    const content = await readIfExists(path)
    if (content === undefined) return undefined
    await rm(path)
    const { all, held, heldSlots, persons, ...basis } = file.parse(JSON.parse(content.toString()))
    if (basis.latestLoss !== latestLoss) return undefined
    const totals = { all: new Map(all), held: new Map(held), heldSlots: Uint8Array.from(heldSlots, Number) }
    return { latestLoss, countedMs: basis.countedMs, totals, persons: new Map(persons) }
  } catch {
    warn(`${path} is unreadable or damaged, so this node counts the usage of each owner again`)
    return undefined
  }
}

/** Logs a failure, after which the next start counts again. */
export async function saveAccounts(home: string, saved: SavedAccounts, warn: Warn): Promise<void> {
  const { latestLoss, countedMs, totals, persons } = saved
  const path = join(home, NAME)
  const content: z.infer<typeof file> = {
    version: VERSION,
    latestLoss,
    countedMs,
    all: [...totals.all],
    held: [...totals.held],
    heldSlots: totals.heldSlots.join(''),
    persons: [...persons].map(([id, nodes]) => [id, [...nodes]])
  }
  await writeAtomically(path, `${JSON.stringify(content)}\n`).catch((error: unknown) =>
    warn(`could not save ${path}: ${asCairnError(error).message}`)
  )
}
