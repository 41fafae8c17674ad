/** `cairn recover` and `cairn ref recover`: their options and output. `backup/src/recovery` has the steps. */
import { createRecovery, type RecoveryEvent, type RecoveryRow } from '@cairn/backup'
import type { Client, PeerInfo, Ref } from '@cairn/client'
import { CairnError, DIRECTORY_NAME, internalRefKind, KEYS_BUCKET } from '@cairn/core'
import type { Command } from 'commander'
import { damageText, dataLost, lostTopText, type Remedies } from '../output/damage.ts'
import { operand, plural, quoted, safe } from '../output/format.ts'
import { recoveryRiskText } from '../output/recovery-risk.ts'
import { acknowledgedBy, refLine } from '../output/refs.ts'
import { act, type Program, type Session } from '../session/session.ts'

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

interface Output extends Pick<Session, 'out'>, Remedies {
  readonly client: Client
}

async function recover(session: Session, command: Command): Promise<void> {
  const { out } = session
  const { yes, ...options } = flagsOf(command)
  const client = await session.firstClient()
  const { rows, unreadable } = await createRecovery(session).recoverAll({
    ...options,
    client,
    isConfirmed: yes,
    onEvent: (event) => show(out, event)
  })
  const job: Output = { out, client, ...options }
  await printRows(job, rows, unreadable)
  if (yes) return conclude(job, rows)
  if (rows.length === 0) return reportAllQuorums(job)
  const offline = [...new Set(rows.flatMap((row) => row.offline))].join(', ')
  throw new CairnError('BAD_REQUEST', 'nothing was recovered: updates after these sequences may be lost', {
    hint: `start ${safe(offline) || 'all offline nodes'}; if they are lost for good, run cairn recover --yes`
  })
}

function show(out: Session['out'], event: RecoveryEvent): void {
  if (event.type === 'planned') warnOfRisk(out, event.names, event.peers)
  else if (event.type === 'recovering') out.live.show(() => `recovering ${labelOf(event.row)}`)
  else if (event.type === 'searching')
    out.live.show(() => `searching for lost blocks: name or pin ${event.position}`)
  else {
    out.warn(
      `${safe(event.name)} has no quorum and belongs to ${event.owner}. ` +
        `With that key, run: cairn --key KEY ref recover ${operand(event.name)}`
    )
  }
}

/** @throws CairnError DATA_LOST if the status reports a loss, which only `--yes` looks into */
async function reportAllQuorums({ client, out }: Output): Promise<void> {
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

function titleOf({ name, label }: RecoveryRow): string {
  if (internalRefKind(name) === 'claim-group') return '(the states of a backup)'
  return label ?? LABELS.get(name) ?? (internalRefKind(name) === 'trash' ? '(a trash entry)' : name)
}
const labelOf = (row: RecoveryRow): string => safe(titleOf(row))

async function printRows(
  job: Output,
  rows: readonly RecoveryRow[],
  unreadable: ReadonlySet<RecoveryRow>
): Promise<void> {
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
    const { damage, fallback, error } = row
    if (damage !== undefined && !out.json) {
      const isTopLost = fallback !== undefined || unreadable.has(row)
      const name = titleOf(row)
      out.report({}, () => (isTopLost ? lostTopText(name, fallback) : damageText(name, damage, job)))
    }
    if (error !== undefined) out.warn(`${labelOf(row)}: ${safe(error.message)}`)
  }
}

/** @throws the first failure of a name, or else DATA_LOST for a new loss */
function conclude({ out, discardRanges, accept }: Output, rows: readonly RecoveryRow[]): void {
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
      { discardRanges, accept }
    )
  if (recovered.length === 0) out.info(rows.length === 0 ? 'Nothing to recover.' : 'Nothing more to recover.')
}

export async function recoverRef(session: Session, name: string, command: Command): Promise<void> {
  const { out } = session
  const { yes, ...options } = flagsOf(command)
  const { damage, fallback } = await createRecovery(session).recover(name, {
    ...options,
    confirm(voters, peers) {
      warnOfRisk(out, [voters], peers)
      if (yes) return
      throw new CairnError(
        'BAD_REQUEST',
        `recovering ${name} may fork it, because its old voters are bypassed`,
        {
          hint: `if they are gone for good: cairn ref recover ${quoted(name)} --yes`
        }
      )
    },
    onRecovered({ ref, damage, fallback }) {
      const losses = fallback ? lostTopText(name, fallback) : damage && damageText(name, damage, options)
      out.report({ ...ref, damage, fallback }, () => refLine(ref) + (losses ? `\n${losses}` : ''))
      out.info(acknowledgedBy(ref.receipts))
      out.warn(`the old voters were replaced; the name now has ${plural(ref.electorate.length, 'voter')}`)
    }
  })
  if (damage && (damage.isNew || fallback?.isSet)) throw dataLost([safe(name)], [damage], options)
}
