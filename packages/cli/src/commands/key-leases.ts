/** `cairn key renew|adopt`: leases of the names and pins that a user stored through other nodes. */

import type { LeaseRenewal, LeaseRenewalRequest, RenewedOwner } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import { CairnError, fromRefName, internalRefKind, isPersonal } from '@cairn/core'
import type { Command } from 'commander'
import { ADOPT_SUMMARY, adoptAdvice } from '../migrations/lost-node-key.ts'
import { EXIT } from '../output/failure.ts'
import { plural, safe } from '../output/format.ts'
import { keyIds } from '../session/keys.ts'
import { act, type Program, type Session } from '../session/session.ts'

/** Failures that are printed one by one. */
const FAILURES_MAX = 10

export function addLeases(key: Command, program: Program): void {
  key
    .command('renew')
    .summary('renew the leases of your other nodes and of your signing keys')
    .description(
      'In a public network, keep the data that you stored through other nodes for as long as this node has ' +
        'a lease. It then counts against the quota of this node. cairn key recover does this too, and a ' +
        'node does it by itself while another node with the same encryption key is offline.'
    )
    .action(act(program, renew))
  key
    .command('adopt')
    .argument('<NODE_ID>')
    .summary(ADOPT_SUMMARY)
    .description(
      'Such a node left no key in its public network, so nobody can update or remove its names. This ' +
        'copies their current state to this node, without moving any data. The originals stay listed, and ' +
        'expire with the lost node. Adopt only a node that was yours: anyone can imitate your names.'
    )
    .action(act(program, adopt))
}

async function renew(session: Session): Promise<number> {
  const { out, signal } = session
  const keys = await keyIds(session.home)
  const renewal = await (await session.firstClient()).admin.renewLeases({ keys, signal })
  out.result(renewal, () => renewedText(renewal, 'renewed') || 'nothing to renew')
  warnOfOrphans(session, renewal)
  return await warnOfFailures(session, renewal)
}

async function adopt(session: Session, id: string): Promise<number> {
  const { out, signal } = session
  const renewal = await (await session.firstClient()).admin.renewLeases({ adopt: id.trim(), signal })
  const text = renewedText(renewal, 'adopted')
  if (text === '' && renewal.failed.length === 0) {
    throw new CairnError('NOT_FOUND', `no online node knows a name or pin of ${safe(id)}`, {
      hint: 'cairn key renew lists the owners of your encrypted names'
    })
  }
  out.result(renewal, () => text)
  return await warnOfFailures(session, renewal)
}

/** The last step of `cairn key recover`. A node that is not running does it when it starts. */
export async function renewAfterRecovery(session: Session): Promise<number> {
  const renewal = await renewIfPersonal(
    session,
    { keys: await keyIds(session.home) },
    'the recovery is not complete'
  )
  if (renewal === 'failed') return EXIT.failure
  if (renewal === undefined) return EXIT.ok
  const none = 'No names or pins of another node with this key were found.'
  const hasLeases = (await (await session.firstClient()).node()).network.rules !== undefined
  const text = renewedText(renewal, hasLeases ? 'renewed' : 'recovered')
  if (text !== '' || renewal.failed.length === 0) session.out.info(text || none)
  warnOfOrphans(session, renewal)
  return await warnOfFailures(session, renewal)
}

/** A restored signing key may have names whose blocks a lost node claimed. */
export async function renewKey(session: Session, id: string): Promise<void> {
  const renewal = await renewIfPersonal(
    session,
    { keys: [id], offlineOnly: true },
    'its leases were not renewed'
  )
  if (typeof renewal !== 'object') return
  const text = renewedText({ owners: renewal.owners.filter((owner) => owner.id === id) }, 'renewed')
  if (text !== '') session.out.info(text)
  await warnOfFailures(session, { failed: renewal.failed.filter(({ owner }) => owner === id) })
}

/** Whoever writes the phrase down relies on it from then on, so the node must not wait for its next round. */
export async function depositKey(session: Session): Promise<void> {
  await renewIfPersonal(session, { offlineOnly: true }, 'the phrase may not restore your names yet')
}

/** Undefined unless the node runs, and each person owns their data. A failure is only a warning. */
async function renewIfPersonal(
  session: Session,
  request: LeaseRenewalRequest,
  consequence: string
): Promise<LeaseRenewal | 'failed' | undefined> {
  const { out, signal } = session
  const client = await personalClient(session)
  try {
    return await client?.admin.renewLeases({ ...request, signal })
  } catch (error) {
    if (!CairnError.is(error)) throw error
    out.warn(`${consequence}: ${error.message}\n  Try again with: cairn key renew`)
    return 'failed'
  }
}

async function personalClient(session: Session): Promise<Client | undefined> {
  try {
    const client = await session.firstClient()
    return isPersonal((await client.node()).network) ? client : undefined
  } catch (error) {
    if (CairnError.is(error)) return undefined // keys are managed without a node
    throw error
  }
}

const amountOf = ({ names, pins }: RenewedOwner): string =>
  `${plural(names, 'name')} and ${plural(pins, 'pin')}`

function renewedText({ owners }: Pick<LeaseRenewal, 'owners'>, verb: string): string {
  return owners
    .filter(({ names, pins }) => names + pins > 0)
    .map((owner) => `${verb} ${amountOf(owner)} of ${owner.id}`)
    .join('\n')
}

function warnOfOrphans({ out }: Session, { orphans }: LeaseRenewal): void {
  for (const owner of orphans) {
    out.warn(
      `not renewed: ${amountOf(owner)} of ${owner.id}, whose key is not here\n` +
        '  If that is your signing key: cairn key new NAME\n' +
        `  ${adoptAdvice(owner.id)}`
    )
  }
}

async function warnOfFailures(session: Session, { failed }: Pick<LeaseRenewal, 'failed'>): Promise<number> {
  const { out, signal } = session
  if (failed.length === 0) return EXIT.ok
  const refs = await (await session.client()).refs.list({ all: true, signal })
  const plainNames = new Map(refs.map(({ hiddenAs, name }) => [hiddenAs, name]))
  for (const { name, reason } of failed.slice(0, FAILURES_MAX)) {
    const title =
      internalRefKind(name) === 'claim-group'
        ? 'the states of a backup'
        : (plainNames.get(name) ?? fromRefName(name))
    out.warn(`${safe(title)}: ${safe(reason)}`)
  }
  if (failed.length > FAILURES_MAX)
    out.warn(`and ${failed.length - FAILURES_MAX} more: cairn key renew --json`)
  out.info('Start any offline nodes, and run cairn key renew. If they are lost for good, run cairn recover.')
  return EXIT.failure
}
