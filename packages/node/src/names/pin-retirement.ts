/** Retires the pins that the core selects: removes the expired ones, and drops the removed ones. */
import { parseCid } from '@cairn/blocks'
import { counted, decodePin, dotsOf, goneSetOf, type RefRecord } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { otherNodes } from '../blocks/lost-blocks.ts'
import { background } from '../shell/background.ts'
import { storeGone } from './gone-sync.ts'
import { pinLocations } from './pin-lookup.ts'
import type { RefsState } from './ref-state.ts'

/** Pins that wait for a vote or a listing. The core offers any others again later. */
const WAITING_MAX = 4_096

/** Returns the function to call for each `tend-archive`. */
export function createPinRetirement(state: RefsState): (records: readonly RefRecord[]) => void {
  const { shell } = state
  const waiting = new Map<string, RefRecord>()
  const attempt = (work: Promise<void>): Promise<void> =>
    work.catch((error: unknown) => {
      shell.usable()
      shell.log('warn', `the record of a former pin stays for now: ${asCairnError(error).message}`)
    })
  const workOff = async (): Promise<void> => {
    for (const [id, record] of waiting) {
      await attempt(record.root === undefined ? dropFirstPin(state, record) : removeExpired(state, record))
      waiting.delete(id)
    }
  }
  return (records) => {
    const { plain = [], slow = [] } = Object.groupBy(records, (record) =>
      record.root === undefined && decodePin(record)?.hasSiblings !== true ? 'plain' : 'slow'
    )
    if (plain.length > 0) background(shell, attempt(drop(state, plain)))
    const wasIdle = waiting.size === 0
    for (const record of slow) if (waiting.size < WAITING_MAX) waiting.set(record.id, record)
    if (wasIdle && waiting.size > 0) background(shell, workOff())
  }
}

async function drop(state: RefsState, removals: readonly RefRecord[]): Promise<void> {
  await storeGone(state, goneSetOf(removals.flatMap((record) => dotsOf(record) ?? [])))
  state.shell.log('info', `dropped the records of ${counted(removals.length, 'removed pin')}`)
}

/** A lookup finds the other pins of a root by the flag on its first. An offline node may have one. */
async function dropFirstPin(state: RefsState, removal: RefRecord): Promise<void> {
  const { shell } = state
  if (otherNodes(shell).offline.length > 0) return
  const [cid = ''] = removal.name.split('~')
  if ((await pinLocations(shell).all(parseCid(cid))).length === 0) await drop(state, [removal])
}

/** It needs a quorum, so that it cannot replace a renewal. */
async function removeExpired({ shell }: RefsState, { owner, name, sequence }: RefRecord): Promise<void> {
  const { refs, claimer } = shell
  if (owner !== claimer.id) return
  const removal = { root: undefined, lifetimeMs: 0, ifSequence: sequence, settle: true, isMaintenance: true }
  await refs.set(name, removal, claimer)
}
