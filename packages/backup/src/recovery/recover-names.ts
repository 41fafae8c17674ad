/**
 * Recovery of a network: forced reconfiguration of the names that have lost their quorum for good, and then
 * the search for the data that was lost with it. A name that fails does not stop the others.
 */
import type { Client, Damage, PeerInfo, Ref } from '@cairn/client'
import { CairnError, fromRefName } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { undefinedOn } from '../api/errors.ts'
import { type Fallback, fallBack, isTopLost } from './fall-back.ts'
import { blockedWithoutOwner, committedState, offlineVoters, onlineNodes } from './voters.ts'

/** The state from which a name is recovered. */
type LastKnown = Pick<Ref, 'name' | 'owner' | 'sequence' | 'root' | 'electorate'>

type SalvageOptions = { discardRanges: boolean; accept: boolean }

/** The result for one name. */
export interface RecoveryRow {
  name: string
  /** The title of a pin. */
  label?: string | undefined
  readonly owner: string
  readonly sequence: number
  /** Names of the voters that are offline. */
  readonly offline: readonly string[]
  recovered: boolean
  readonly root: Ref['root']
  damage?: Damage
  fallback?: Fallback | undefined
  error?: CairnError
}

export type RecoveryEvent =
  /** A name without a quorum that only another key can recover. */
  | { type: 'foreign-name'; name: string; owner: string }
  /** Nothing has been changed yet. */
  | { type: 'planned'; names: readonly LastKnown[]; peers: readonly PeerInfo[] }
  | { type: 'recovering'; row: RecoveryRow }
  | { type: 'searching'; position: number }

export interface NetworkRecovery extends SalvageOptions {
  /** A client without keys, which never needs a quorum to rule out an encrypted form of a name. */
  readonly client: Client
  /** The offline voters are lost for good. Otherwise the names are only listed. */
  readonly isConfirmed: boolean
  onEvent(event: RecoveryEvent): void
}

interface Recovery extends Pick<NetworkRecovery, 'client' | 'onEvent'> {
  readonly signal: AbortSignal
  readonly owners: readonly string[]
  readonly online: ReadonlySet<string>
  /** By owner and name. */
  readonly rows: Map<string, RecoveryRow>
}

export const hasLosses = ({ blocks, objectCount }: Damage): boolean => blocks > 0 || objectCount > 0

const idOf = ({ owner, name }: Pick<Ref, 'owner' | 'name'>): string => `${owner} ${name}`

/** `unreadable` has the rows whose top folder or file is lost, without a state to fall back to. */
export async function recoverNames(
  { signal, client: withKeys }: Context,
  { client, onEvent, isConfirmed, ...options }: NetworkRecovery
): Promise<{ rows: RecoveryRow[]; unreadable: Set<RecoveryRow> }> {
  const [owners, peers] = [await client.refs.owners(signal), await client.peers()]
  const job: Recovery = { client, signal, onEvent, owners, online: onlineNodes(peers), rows: new Map() }
  const lost = await withoutQuorum(job)
  for (const { name, owner } of lost)
    if (!owners.includes(owner)) onEvent({ type: 'foreign-name', name, owner })
  const names = lost.filter(({ owner }) => owners.includes(owner))
  onEvent({ type: 'planned', names, peers })
  if (isConfirmed) {
    await recoverAll(job, names)
    await salvageAll(job, options)
  } else for (const ref of names) rowOf(job, ref)
  const rows = [...job.rows.values()]
  const unreadable = new Set<RecoveryRow>()
  if (rows.length === 0) return { rows, unreadable }
  const reader = { ...job, client: await withKeys() }
  await finishRows(reader, job, rows, options)
  for (const row of rows) {
    // A bucket with lost ranges has a new root by now.
    const mayLackTop = row.damage?.ranges.length === 0 && row.fallback === undefined
    if (mayLackTop && (await isTopLost(reader, `${row.root}`))) unreadable.add(row)
  }
  return { rows, unreadable }
}

/** The steps that need the user's keys: the plain names, and the fallbacks to earlier states. */
async function finishRows(
  job: Recovery,
  keyless: Recovery,
  rows: readonly RecoveryRow[],
  options: SalvageOptions
) {
  const readable = await job.client.refs.list({ all: true, signal: job.signal })
  const plainNames = new Map(readable.flatMap(({ hiddenAs, name }) => (hiddenAs ? [[hiddenAs, name]] : [])))
  // With the keys, these spellings mean the encrypted name. Another person may have the plain one.
  const shadowed = new Set(plainNames.values())
  for (const row of rows) {
    const reader = shadowed.has(row.name) ? keyless : job
    row.name = plainNames.get(row.name) ?? row.name
    const { name, damage } = row
    if (damage === undefined) continue
    await attempt(
      job,
      () => row,
      async () => {
        row.fallback = await fallBack(reader, name, damage, options)
      }
    )
  }
  if (rows.some(({ damage, error }) => damage ?? error)) await labelPins(job, rows)
}

function rowOf({ rows, online }: Recovery, ref: LastKnown): RecoveryRow {
  const { name, owner, sequence, root } = ref
  const offline = offlineVoters(ref, online).map((voter) => voter.name)
  const row = rows.get(idOf(ref)) ?? { name, owner, sequence, root, offline, recovered: false }
  rows.set(idOf(ref), row)
  return row
}

/**
 * The directory comes first. The status knows it, removed names, unfinished creations, and voters that are
 * online but cannot vote. It leaves out pins, and reports only some hundred names.
 */
async function withoutQuorum({ client, online, owners, signal }: Recovery): Promise<LastKnown[]> {
  const listed = new Map((await client.refs.list({ trusted: true, signal })).map((ref) => [idOf(ref), ref]))
  const lost = new Map(
    [...listed].filter(([, ref]) => 2 * offlineVoters(ref, online).length >= ref.electorate.length)
  )
  const unlisted: LastKnown[] = []
  for (const { name: stored, owner, problem } of (await client.status()).nameProblems ?? []) {
    if (problem !== 'no-quorum') continue
    const name = fromRefName(stored)
    const ref = listed.get(idOf({ owner, name }))
    if (ref === undefined) {
      const committed = await committedState(client.refs.get(name, { owner, signal }))
      unlisted.push(committed ?? { name, owner, sequence: 0, root: undefined, electorate: [] })
    } else lost.set(idOf(ref), ref)
  }
  const others = [...listed.values()].filter((ref) => owners.includes(ref.owner) && !lost.has(idOf(ref)))
  return [...unlisted, ...lost.values(), ...(await blockedWithoutOwner(client, others, { online, signal }))]
}

/** Runs one step for a name, and records its failure. */
async function attempt(job: Recovery, row: () => RecoveryRow, step: () => Promise<void>): Promise<void> {
  try {
    await step()
  } catch (error) {
    job.signal.throwIfAborted()
    if (!CairnError.is(error)) throw error
    row().error = error
  }
}

async function recoverAll(job: Recovery, first: readonly LastKnown[]): Promise<void> {
  const { client, owners, rows, signal } = job
  // Offline nodes go first, so that the new configurations leave them out.
  for (const id of new Set(first.flatMap((ref) => offlineVoters(ref, job.online).map(({ peer }) => peer)))) {
    await client.admin.forget(id).catch(undefinedOn('NOT_FOUND')) // it was forgotten earlier
  }
  for (let refs = first; refs.length > 0;) {
    for (const ref of refs) {
      const row = rowOf(job, ref)
      job.onEvent({ type: 'recovering', row })
      await attempt(
        job,
        () => row,
        async () => {
          await client.refs.set(ref.name, 'same', { recover: true, signal })
          row.recovered = true
        }
      )
    }
    // Removed names are only reported once their voters are forgotten. They could not be used again.
    refs = (await withoutQuorum(job)).filter((ref) => owners.includes(ref.owner) && !rows.has(idOf(ref)))
  }
}

/** A name can lose blocks and still have its quorum, so all are checked. */
async function salvageAll(job: Recovery, options: SalvageOptions): Promise<void> {
  const { client, owners, rows, signal } = job
  let position = 0
  for await (const ref of client.refs.list({ all: true, pins: true, signal })) {
    if (!owners.includes(ref.owner) || rows.get(idOf(ref))?.error !== undefined) continue
    job.onEvent({ type: 'searching', position: ++position })
    await attempt(
      job,
      () => rowOf(job, ref),
      async () => {
        const damage = await client.admin.salvage(ref, { ...options, signal })
        if (hasLosses(damage)) rowOf(job, ref).damage = damage
      }
    )
  }
}

/** A pin's ref is named by its CID, but users know its label. */
async function labelPins({ client, signal }: Recovery, rows: readonly RecoveryRow[]): Promise<void> {
  for (const row of rows) {
    const cid = row.root?.toV1().toString()
    if (cid === row.name.replace(/~.*/, ''))
      row.label = (await client.pins.list({ cid, signal })).at(-1)?.name
  }
}
