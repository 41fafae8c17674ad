/**
 * Handover of abandoned uploads and released roots to the collector of their name. Any node may end their
 * claims, but any other would first have to count the references of the whole name.
 */
import {
  blockKeyCodec,
  bool,
  bytes,
  CairnError,
  type Decoded,
  decode,
  encode,
  hex,
  isAboveHorizon,
  list,
  onlineSlotLearners,
  type RefRecord,
  struct,
  type TreeClaims,
  uploadToAbandon,
  varint
} from '@cairn/core'
import { withinByKey } from '../base/within.ts'
import { BATCH_KEYS } from '../home/claim-journal.ts'
import { serveQuery } from '../shell/queries.ts'
import type { ClaimsState } from './state.ts'
import { nameClaimer } from './trees.ts'

/** Roots per request, and the size limit of each CID. */
const BATCH_ROOTS = 1_024
const ROOT_BYTES_MAX = 256
/** A collector that is busy for longer asks for a repetition, ms. Half the timeout of an RPC. */
const ANSWER_MS = 30_000

/** Blocks and trees that were claimed up to `sequence`. The response is false if it must be repeated. */
const HANDOVER = {
  subject: 'claim handover',
  request: struct({
    id: hex(32),
    sequence: varint,
    keys: list(blockKeyCodec, BATCH_KEYS),
    roots: list(bytes(ROOT_BYTES_MAX), BATCH_ROOTS)
  }),
  response: bool
}
type Handover = Decoded<typeof HANDOVER.request>

export function serveHandovers(state: ClaimsState): void {
  if (!state.shell.claimer.shared) return
  const inTime = withinByKey(ANSWER_MS)
  serveQuery(state.shell, HANDOVER, async (one, from) => {
    const key = `${from} ${one.id} ${one.roots.length > 0 ? 'roots' : 'upload'}`
    return (await inTime(key, () => endClaims(state, one))) ?? false
  })
}

/** Resolves to false if it must be repeated later. */
export async function handOverUpload(state: ClaimsState, upload: Omit<Handover, 'roots'>): Promise<boolean> {
  const handover = { ...upload, roots: [] }
  return (await askCollector(state, handover)) ?? (await endClaims(state, handover))
}

/** Resolves to false if it must be repeated later. A name that retains nothing needs no counts. */
export async function handOverRoots(
  state: ClaimsState,
  claims: TreeClaims,
  best: RefRecord
): Promise<boolean> {
  const { id, sequence, roots, except } = claims
  const endHere = () => state.fallbacks.endClaims(best, claims).then(() => true)
  if (!state.shell.claimer.shared || except.length === 0) return await endHere()
  for (let at = 0; at < roots.length; at += BATCH_ROOTS) {
    const handover = { id, sequence, keys: [], roots: roots.slice(at, at + BATCH_ROOTS) }
    const isDone = await askCollector(state, handover).catch((error: unknown) => {
      if (!CairnError.is(error, 'UNREACHABLE')) throw error
      return false
    })
    if (isDone === undefined) return await endHere()
    if (!isDone) return false
  }
  return true
}

/** Undefined if this node is the collector, or the collector is still starting. */
async function askCollector(state: ClaimsState, handover: Handover): Promise<boolean | undefined> {
  const { id, claimer, core, transport } = state.shell
  const [collector = id] = onlineSlotLearners(core.refs.table, core.holders, handover.id)
  if (collector === id || !claimer.shared) return undefined
  const answer = await transport.ask(collector, HANDOVER.subject, encode(HANDOVER.request, handover))
  return answer && decode(HANDOVER.response, answer)
}

async function endClaims(state: ClaimsState, { id, sequence, keys, roots }: Handover): Promise<boolean> {
  const { refs } = state.shell
  let records = await refs.finalRecords(id, { latest: true })
  if (records !== undefined && isAboveHorizon(records.best, sequence)) {
    await refs.raiseHorizon(records.best, sequence)
    records = await refs.finalRecords(id, { latest: true })
  }
  if (records === undefined) return false
  const tombstones = uploadToAbandon(nameClaimer(state.shell), records, { sequence, blocks: keys })
  if (tombstones !== undefined) await state.fallbacks.endClaims(records.best, { ...tombstones, roots })
  return tombstones !== undefined
}
