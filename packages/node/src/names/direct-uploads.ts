/**
 * Direct uploads: they claim their blocks for a name, above its collection horizon (`refs/rules/horizon.ts`
 * in the core). The journal of an upload that was not committed is handed to the name's collector, which ends
 * the claims that the name does not need.
 */
import { keyOf } from '@cairn/blocks'
import {
  blockKeyCodec,
  bool,
  type Decoded,
  decode,
  encode,
  hex,
  horizonWindowMs,
  isAboveHorizon,
  list,
  onlineSlotLearners,
  struct,
  uploadToAbandon,
  varint
} from '@cairn/core'
import { coalesce } from '../base/batcher.ts'
import { withinByKey } from '../base/within.ts'
import { holdUpload } from '../blocks/download-holds.ts'
import { uploadIdleMsOf } from '../blocks/uploads.ts'
import { BATCH_KEYS, removeKeys } from '../home/key-journal.ts'
import { serveQuery } from '../shell/queries.ts'
import type { DirectUploads } from '../shell/subsystems.ts'
import { createClientUploads } from './client-uploads.ts'
import { openDirectJournals, readJournal, type StoredJournal } from './direct-journals.ts'
import { fenceUpload, finalEntry, raiseHorizon } from './ref-gc.ts'
import { background, type State } from './ref-state.ts'
import { nameClaimer } from './trees.ts'
import { putDirectly } from './upload-targets.ts'

/** The response is false if the request must be repeated later. */
const ABANDON = {
  subject: 'abandoned upload',
  request: struct({ id: hex(32), sequence: varint, keys: list(blockKeyCodec, BATCH_KEYS) }),
  response: bool
}
type Abandoned = Decoded<typeof ABANDON.request>
/** A collector that is busy for longer asks for a repetition, ms. Half the timeout of an RPC. */
const ANSWER_MS = 30_000

export function createDirectUploads(state: State, home: string): DirectUploads {
  let isClosed = false
  const journals = openDirectJournals(home, {
    delayMs: () => horizonWindowMs(state.shell().core.config),
    onDue: () => void (isClosed || background(state, sweep('')))
  })
  const clients = createClientUploads(state, journals)
  const sweep = coalesce(async () => {
    /** After one failure, a ref's other journals would fail too. */
    const failures = new Map<string, unknown>()
    for (const journal of await journals.due(uploadIdleMsOf(state.shell()))) {
      if (failures.has(journal.id)) continue
      await sweepJournal(state, journal).catch((error) => failures.set(journal.id, error))
    }
    for (const error of failures.values()) throw error
  })

  return {
    clients,
    open(target) {
      const shell = state.shell()
      const journal = journals.open(target)
      const hold = holdUpload(shell)
      return {
        async put(blocks, options) {
          hold.add(blocks)
          await journal.record(blocks.map(({ cid }) => keyOf(cid)))
          return await putDirectly(shell, [target], blocks, options)
        },
        async end(isCommitted) {
          hold.release()
          await (isCommitted ? journal.clear() : journal.close())
        }
      }
    },
    async abandon(target, keys) {
      const journal = journals.open(target)
      await journal.record(keys).finally(journal.close)
    },
    async sweep({ now = false } = {}) {
      await clients.expire({ now })
      if (now) journals.skipDelays()
      await sweep('')
    },
    pending: async () => (await journals.list()).map(({ id }) => id),
    start() {
      if (!state.shell().claimer.shared) return
      const inTime = withinByKey(ANSWER_MS)
      serveQuery(
        state.shell(),
        ABANDON,
        async (one, from) => (await inTime(`${from} ${one.id}`, () => endClaims(state, one))) ?? false
      )
    },
    close() {
      isClosed = true
    }
  }
}

async function sweepJournal(state: State, journal: StoredJournal): Promise<void> {
  const { id, sequence, upload, path } = journal
  const { name, batches } = await readJournal(journal)
  // The collector knows no name that has never existed.
  if (name !== undefined) await fenceUpload(state, { name, sequence })
  for await (const keys of batches) if (!(await handOver(state, { id, sequence, keys }))) return
  await removeKeys(path)
  if (journal.kind === 'resumable')
    state.shell().log('warn', `deleting the blocks of a put that never finished (upload ${upload})`)
}

/** Any node may end the claims, but only the collector has the name's reference counts already. */
async function handOver(state: State, abandoned: Abandoned): Promise<boolean> {
  const { id, core, transport } = state.shell()
  const [collector = id] = onlineSlotLearners(core.refs.table, core.holders, abandoned.id)
  const request = encode(ABANDON.request, abandoned)
  const answer = collector === id ? undefined : await transport.ask(collector, ABANDON.subject, request)
  return answer === undefined ? await endClaims(state, abandoned) : decode(ABANDON.response, answer)
}

async function endClaims(state: State, { id, sequence, keys }: Abandoned): Promise<boolean> {
  let entry = await finalEntry(state, id, true)
  if (entry?.best !== undefined && isAboveHorizon(entry.best.record, sequence)) {
    await raiseHorizon(state, entry.best.record, sequence)
    entry = await finalEntry(state, id, true)
  }
  if (entry?.best === undefined) return false
  const records = { best: entry.best.record, forks: entry.forks.map(({ record }) => record) }
  const tombstones = uploadToAbandon(nameClaimer(state.shell()), records, { sequence, blocks: keys })
  if (tombstones !== undefined) await state.tombstones.end(tombstones)
  return tombstones !== undefined
}
