/**
 * `cairn recover` and `cairn ref recover`: forced reconfiguration of names that have lost their quorum for
 * good, and the search for the data that was lost with it. A name that fails does not stop the others.
 */
import type { Client, Damage, PeerInfo, Ref } from '@cairn/client'
import {
  CairnError,
  DIRECTORY_NAME,
  fromRefName,
  isClaimGroupName,
  isTrashName,
  KEYS_BUCKET
} from '@cairn/core'
import type { Command } from 'commander'
import { damageText, dataLost, hasLosses, lostTopText, type Remedies } from '../output/damage.ts'
import { operand, plural, quoted, safe } from '../output/format.ts'
import { recoveryRiskText } from '../output/recovery-risk.ts'
import { acknowledgedBy, refLine } from '../output/refs.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { type Fallback, fallBack, isTopLost } from './recover-fallback.ts'

const LABELS = new Map([
  [KEYS_BUCKET, '(S3 keys)'],
  [DIRECTORY_NAME, '(directory of names)']
])

interface RecoverFlags {
  yes?: boolean
  discardLostRanges?: boolean
  acceptLosses?: boolean
}

export const DISCARD_FLAG = [
  '--discard-lost-ranges',
  'treat the keys in lost key ranges as deleted, so that listings work again'
] as const

export const ACCEPT_FLAG = ['--accept-losses', 'stop reporting the listed losses in cairn status'] as const

export function addRecover(root: Command, program: Program): void {
  root
    .command('recover')
    .summary('restore names, buckets and S3 keys whose quorum is lost for good')
    .description(
      'Lists the names that have no quorum, and says for how long their voters have been offline. ' +
        'With --yes, continues each from the latest state that an ' +
        'online node knows, with new voters, and forgets its offline voters. Updates that only those nodes ' +
        'had are missing; if they return, such updates are kept and shown as a fork. It then checks all ' +
        'names for lost blocks, falls back to an earlier state where the latest is lost, ' +
        'lists what is missing, and exits with 7 if a loss is new.'
    )
    .option('--yes', 'the offline voters are lost for good')
    .option(...DISCARD_FLAG)
    .option(...ACCEPT_FLAG)
    .action(act(program, recover))
}

function flagsOf(command: Command) {
  const { yes = false, discardLostRanges = false, acceptLosses = false } = command.opts<RecoverFlags>()
  return { yes, discardRanges: discardLostRanges, accept: acceptLosses }
}

/** The state from which a name is recovered. */
type LastKnown = Pick<Ref, 'name' | 'owner' | 'sequence' | 'root' | 'electorate'>

/** Undefined if no committed record is known. The name's creation may be pending, and can be recovered. */
function committedState(reading: Promise<Ref>): Promise<Ref | undefined> {
  return reading.catch((error: unknown) => {
    if (!CairnError.is(error, 'NOT_FOUND') && !CairnError.is(error, 'TOO_FEW_REPLICAS')) throw error
    return undefined
  })
}

/** The result for one name. */
interface Row {
  name: string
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

interface Recovery extends Pick<Session, 'out' | 'signal'>, Remedies {
  readonly client: Client
  readonly owners: readonly string[]
  readonly online: ReadonlySet<string>
  /** By owner and name. */
  readonly rows: Map<string, Row>
}

async function recover({ out, signal, ...session }: Session, command: Command): Promise<void> {
  const { yes, ...options } = flagsOf(command)
  const client = await session.firstClient()
  const [owners, peers] = [await client.refs.owners(signal), await client.peers()]
  const job: Recovery = {
    out,
    signal,
    client,
    owners,
    online: onlineNodes(peers),
    rows: new Map(),
    discardRanges: options.discardRanges
  }
  const lost = await withoutQuorum(job)
  for (const { name, owner } of lost.filter((ref) => !owners.includes(ref.owner))) {
    out.warn(
      `${safe(name)} has no quorum and belongs to ${owner}. ` +
        `With that key, run: cairn --key KEY ref recover ${operand(name)}`
    )
  }
  const ours = lost.filter(({ owner }) => owners.includes(owner))
  warnOfRisk(out, ours, peers)
  if (yes) {
    await recoverAll(job, ours)
    await salvageAll(job, options)
  } else for (const ref of ours) rowOf(job, ref)
  const rows = [...job.rows.values()]
  // The first client has no keys, so that it never needs a quorum to rule out an encrypted form of a name.
  const reader = rows.length === 0 ? client : await session.client()
  const readable = rows.length === 0 ? [] : await reader.refs.list({ all: true, signal })
  const plainNames = new Map(readable.map(({ hiddenAs, name }) => [hiddenAs, name]))
  for (const row of rows) row.name = plainNames.get(row.name) ?? row.name
  for (const row of rows) {
    const { name, damage } = row
    if (damage === undefined) continue
    await attempt(
      job,
      () => row,
      async () => {
        row.fallback = await fallBack({ client: reader, signal }, name, damage, options)
      }
    )
  }
  if (rows.some(({ damage, error }) => damage ?? error)) await labelPins({ ...job, client: reader }, rows)
  await printRows({ ...job, client: reader }, rows)
  if (yes) return conclude(job, rows)
  if (rows.length === 0) return reportAllQuorums(job)
  const offline = [...new Set(rows.flatMap((row) => row.offline))].join(', ')
  throw new CairnError('BAD_REQUEST', 'nothing was recovered: updates after these sequences may be lost', {
    hint: `start ${safe(offline) || 'all offline nodes'}; if they are lost for good, run cairn recover --yes`
  })
}

/** @throws CairnError DATA_LOST if the status reports a loss, which only `--yes` looks into */
async function reportAllQuorums({ client, out }: Recovery): Promise<void> {
  if ((await client.status()).verdict !== 'lost')
    return out.info('Nothing to recover. To search for lost blocks, add --yes.')
  throw new CairnError('DATA_LOST', 'no name lacks a quorum, but data is lost; nothing was changed', {
    hint: 'start any offline nodes; to list the losses and restore what is left, run cairn recover --yes'
  })
}

function warnOfRisk(
  out: Session['out'],
  refs: readonly Pick<Ref, 'electorate'>[],
  peers: readonly PeerInfo[]
): void {
  const risk = recoveryRiskText(refs, peers)
  if (risk !== undefined) out.warn(risk)
}

function onlineNodes(peers: readonly PeerInfo[]): Set<string> {
  return new Set(peers.filter(({ state }) => state !== 'dead' && state !== 'left').map(({ id }) => id))
}

const offlineVoters = ({ electorate }: Pick<Ref, 'electorate'>, online: ReadonlySet<string>) =>
  electorate.filter(({ peer }) => !online.has(peer))

const idOf = ({ owner, name }: Pick<Ref, 'owner' | 'name'>): string => `${owner} ${name}`
function titleOf({ name, label }: Row): string {
  if (isClaimGroupName(name)) return '(the states of a backup)'
  return label ?? LABELS.get(name) ?? (isTrashName(name) ? '(a trash entry)' : name)
}
const labelOf = (row: Row): string => safe(titleOf(row))

function rowOf({ rows, online }: Recovery, ref: LastKnown): Row {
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
async function withoutQuorum({ client, online, signal }: Recovery): Promise<LastKnown[]> {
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
  return [...unlisted, ...lost.values()]
}

/** Runs one step for a name, and records its failure. */
async function attempt(job: Recovery, row: () => Row, step: () => Promise<void>): Promise<void> {
  try {
    await step()
  } catch (error) {
    job.signal.throwIfAborted()
    if (!CairnError.is(error)) throw error
    row().error = error
  }
}

async function recoverAll(job: Recovery, first: readonly LastKnown[]): Promise<void> {
  const { client, out, owners, rows, signal } = job
  // Offline nodes go first, so that the new configurations leave them out.
  for (const id of new Set(first.flatMap((ref) => offlineVoters(ref, job.online).map(({ peer }) => peer)))) {
    await client.forget(id).catch((error: unknown) => {
      if (!CairnError.is(error, 'NOT_FOUND')) throw error // NOT_FOUND: it was forgotten earlier
    })
  }
  for (let refs = first; refs.length > 0; ) {
    for (const ref of refs) {
      const row = rowOf(job, ref)
      out.live.show(() => `recovering ${labelOf(row)}`)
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
async function salvageAll(job: Recovery, options: Parameters<Client['salvage']>[1]): Promise<void> {
  const { client, out, owners, rows, signal } = job
  const refs = (await client.refs.list({ all: true, pins: true, signal })).filter(({ owner }) =>
    owners.includes(owner)
  )
  for (const [i, ref] of refs.entries()) {
    if (rows.get(idOf(ref))?.error !== undefined) continue
    out.live.show(() => `searching for lost blocks: name ${i + 1} of ${refs.length}`)
    await attempt(
      job,
      () => rowOf(job, ref),
      async () => {
        const damage = await client.salvage(ref, { ...options, signal })
        if (hasLosses(damage)) rowOf(job, ref).damage = damage
      }
    )
  }
}

/** A pin's ref is named by its CID, but users know its label. */
async function labelPins({ client, signal }: Recovery, rows: readonly Row[]): Promise<void> {
  const labels = new Map<string, string | undefined>()
  for await (const { root, name } of client.pins.list({ signal })) labels.set(`${root.toV1()}`, name)
  for (const row of rows) row.label = labels.get(row.name.replace(/~.*/, ''))
}

async function reportOf(job: Recovery, row: Row, damage: Damage): Promise<string> {
  const name = titleOf(row)
  if (row.fallback !== undefined) return lostTopText(name, row.fallback)
  // A bucket has a new root by now.
  const isUnreadable = damage.ranges.length === 0 && (await isTopLost(job, `${row.root}`))
  return isUnreadable ? lostTopText(name) : damageText(name, damage, job)
}

async function printRows(job: Recovery, rows: readonly Row[]): Promise<void> {
  const { out } = job
  // A name that has only lost data is left out of the table of voters.
  const listed = rows.filter((row) => out.json || row.recovered || row.damage === undefined)
  if (listed.length > 0 || rows.length === 0)
    await out.list(listed, ['NAME', '>SEQ', 'OFFLINE VOTERS'], (row) => [
      labelOf(row),
      String(row.sequence),
      safe(row.offline.join(', '))
    ])
  for (const row of rows) {
    const { damage, error } = row
    if (damage !== undefined && !out.json) {
      const text = await reportOf(job, row, damage)
      out.report({}, () => text)
    }
    if (error !== undefined) out.warn(`${labelOf(row)}: ${safe(error.message)}`)
  }
}

/** @throws the first failure of a name, or else DATA_LOST for a new loss */
function conclude({ out, discardRanges }: Recovery, rows: readonly Row[]): void {
  const recovered = rows.filter((row) => row.recovered)
  const names = plural(recovered.filter(({ name }) => name !== DIRECTORY_NAME).length, 'name')
  const directory = recovered.some(({ name }) => name === DIRECTORY_NAME) ? ' and the directory of names' : ''
  const failed = rows.filter(({ error }) => error !== undefined)
  const cause = failed[0]?.error
  if (recovered.length > 0) out.info(`Recovered ${names}${directory}.`)
  if (cause !== undefined) {
    throw new CairnError(cause.code, `the recovery is not complete for ${failed.map(labelOf).join(', ')}`, {
      hint: cause.shellHint ?? 'run the command again',
      cause
    })
  }
  const damaged = rows.filter(
    ({ damage, recovered, fallback }) => damage && (damage.isNew || recovered || fallback?.isSet)
  )
  if (damaged.length > 0)
    throw dataLost(
      damaged.map(labelOf),
      damaged.flatMap(({ damage }) => damage ?? []),
      { discardRanges }
    )
  if (recovered.length === 0) out.info(rows.length === 0 ? 'Nothing to recover.' : 'Nothing more to recover.')
}

/** The voters of a pending creation are unknown here. @throws NOT_FOUND if a quorum knows no such name */
async function votersToBypass(
  client: Client,
  name: string,
  signal: AbortSignal
): Promise<Pick<Ref, 'electorate'>> {
  const committed = await committedState(client.refs.get(name, { signal }))
  if (committed !== undefined) return committed
  try {
    return await client.refs.get(name, { latest: true, signal })
  } catch (error) {
    if (!CairnError.is(error, 'TOO_FEW_REPLICAS')) throw error
    return { electorate: [] }
  }
}

export async function recoverRef(
  { out, signal, ...session }: Session,
  name: string,
  command: Command
): Promise<void> {
  const { yes, ...options } = flagsOf(command)
  const client = await session.client()
  const [before, peers] = [await votersToBypass(client, name, signal), await client.peers()]
  warnOfRisk(out, [before], peers)
  if (!yes) {
    throw new CairnError(
      'BAD_REQUEST',
      `recovering ${name} may fork it, because its old voters are bypassed`,
      {
        hint: `if they are gone for good: cairn ref recover ${quoted(name)} --yes`
      }
    )
  }
  const found = await client.refs
    .set(name, 'same', { recover: true, signal })
    .catch(async (error: unknown) => {
      // No online node has a record. Only a quorum can say that there is no such name.
      if (CairnError.is(error, 'NOT_FOUND')) await client.refs.get(name, { latest: true, signal })
      throw error
    })
  let damage: Damage | undefined
  let fallback: Fallback | undefined
  try {
    const gone = offlineVoters(before, onlineNodes(peers)).map(({ peer }) => peer)
    const checked = await client.salvage(found, { ...options, gone, signal })
    if (hasLosses(checked)) damage = checked
    fallback = await fallBack({ client, signal }, name, checked, { ...options, gone })
  } catch (error) {
    // A restricted token may recover its name, and a node of version 0.2.0 lacks the route.
    if (!CairnError.is(error, 'FORBIDDEN') && !CairnError.is(error, 'NOT_FOUND')) throw error
    out.warn(`not checked for lost blocks: ${safe(error.message)}`)
  } finally {
    const losses = fallback ? lostTopText(name, fallback) : damage && damageText(name, damage, options)
    out.report({ ...found, damage, fallback }, () => refLine(found) + (losses ? `\n${losses}` : ''))
    out.info(acknowledgedBy(found.receipts))
    out.warn(`the old voters were replaced; the name now has ${plural(found.electorate.length, 'voter')}`)
  }
  if (damage && (damage.isNew || fallback?.isSet)) throw dataLost([safe(name)], [damage], options)
}
