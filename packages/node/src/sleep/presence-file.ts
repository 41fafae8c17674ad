/** The sightings of other nodes and this node's own absences, saved in `presence.json`. */
import { join } from 'node:path'
import type { PeerId } from '@cairn/core'
import {
  createPresence,
  type Presence,
  type SavedPresence,
  type SightingReport,
  savedPresence
} from '@cairn/core'
import * as z from 'zod'
import { asCairnError } from '../base/errors.ts'
import { readIfExists, writeAtomically } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'

const VERSION = 1
const age = z.int().min(0)
const file = z.object({
  version: z.literal(VERSION),
  wallMs: z.number(),
  sightings: z.array(
    z.object({
      id: z.custom<PeerId>((id) => typeof id === 'string'),
      seenAgoMs: age.optional(),
      forgottenAgoMs: age.optional()
    })
  ),
  returnsAgoMs: z.array(age)
})

export interface PresenceFile {
  readonly presence: Presence
  /** Logs a failure, after which the next start relies on older sightings. */
  save(): Promise<void>
}

export async function openPresenceFile(home: string, warn: (text: string) => void): Promise<PresenceFile> {
  const path = join(home, 'presence.json')
  const presence = createPresence(Date.now(), await read(path, warn))
  const serial = serialQueue()
  const write = () =>
    writeAtomically(path, `${JSON.stringify({ version: VERSION, ...savedPresence(presence) })}\n`)
  return {
    presence,
    save: () =>
      serial(write).catch((error: unknown) => warn(`could not save ${path}: ${asCairnError(error).message}`))
  }
}

async function read(path: string, warn: (text: string) => void): Promise<SavedPresence | undefined> {
  const content = await readIfExists(path)
  try {
    if (content === undefined) return undefined
    const { wallMs, sightings, returnsAgoMs } = file.parse(JSON.parse(content.toString()))
    return { wallMs, sightings: sightings as SightingReport[], returnsAgoMs }
  } catch {
    warn(`${path} is damaged, so offline nodes count as gone until another node reports when it saw them`)
    return undefined
  }
}
