/** `cairn expel`: removes a node from a private network for good, and replaces the network secret. */
import type { Client, Expulsion, Revocation, RevocationOptions } from '@cairn/client'
import { CairnError, hasOneOwner } from '@cairn/core'
import type { Command } from 'commander'
import { safe } from '../output/format.ts'
import { confirm } from '../session/confirm.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addExpel(root: Command, program: Program): void {
  root
    .command('expel')
    .argument('<NAME|ID>', 'a node that `cairn peers` lists, online or not')
    .summary('remove a node for good and change the secret')
    .description(
      'Removes a stolen or untrusted node from a network by invite for good, and replaces its secret ' +
        'while the other nodes keep serving. Its data directory and all earlier invites stop working, and ' +
        'its copies are repaired. An offline node gets the new secret when it meets another; until then ' +
        'it still trusts the expelled one. Lists the S3 keys that the node knew: replace them. Run it ' +
        'again to see which nodes have confirmed. Only among friends can a new invite undo it. ' +
        'If most nodes do not answer, it asks first: a node that has joined them unknown to this one ' +
        'would be locked out.'
    )
    .option('--yes', 'do not ask, even if most nodes do not answer')
    .action(act(program, expel))
}

interface KnownKey {
  id: string
  private: boolean
}

async function expel(session: Session, node: string, command: Command): Promise<void> {
  const { out, signal } = session
  const client = await session.firstClient()
  const done = await withConsent(session, command, (options) =>
    client.admin.expel(node, { ...options, signal })
  )
  const isShared = hasOneOwner((await client.node()).network)
  const s3Keys = isShared ? await knownKeys(session, client, done) : []
  const what =
    done.earlierMs === undefined ? 'and replaced the network secret' : 'earlier; nothing was changed'
  out.report({ ...done, expelled: true, s3Keys: s3Keys ?? null }, () =>
    [
      `Expelled ${safe(done.name)} (${done.id}) ${what}.`,
      remainingText(done),
      ...(s3Keys === undefined || !isShared ? [] : keysText(s3Keys))
    ].join('\n')
  )
  warnOfUnconfirmed(session, done, 'the expelled node and old invites')
  if (!isShared) {
    out.info('Its data stays. With a new invite it can join again, and so can a machine that replaces it.')
    return
  }
  out.info('It keeps the blocks on its disk. Also replace any API token or encryption key that it held.')
  out.info('Its own token and all sign-ins have ended. Revoke tokens that you do not know: cairn token ls')
}

/** Replaces the secret. If the node refuses for lack of a majority, the operator decides. */
export async function withConsent<T>(
  session: Session,
  command: Command,
  replace: (options: RevocationOptions) => Promise<T>
): Promise<T> {
  try {
    return await replace({ force: command.opts<{ yes?: boolean }>().yes })
  } catch (error) {
    if (!CairnError.is(error, 'NO_MAJORITY')) throw error
    await confirm(session, `${safe(error.message)}.\nPrefer a node that reaches the others.`)
    return await replace({ force: true })
  }
}

/** Undefined, with a warning, if they cannot be read. The expulsion holds all the same. */
async function knownKeys(
  { out, signal }: Session,
  client: Client,
  { earlierMs = Number.POSITIVE_INFINITY }: Expulsion
): Promise<KnownKey[] | undefined> {
  try {
    const keys = (await client.admin.s3Keys.list({ signal })).filter(
      ({ createdMs }) => createdMs <= earlierMs
    )
    return keys.map((key) => ({ id: key.id, private: key.private === true }))
  } catch (error) {
    if (!CairnError.is(error) || signal.aborted) throw error
    out.warn(
      `the node is expelled, but the S3 keys cannot be listed: ${error.message}\n` +
        '  It knew every shared key: replace them when cairn s3 keys works.\n' +
        '  If the quorum is lost for good: cairn recover'
    )
    return undefined
  }
}

function keysText(keys: readonly KnownKey[]): string[] {
  if (keys.length === 0) return ['It knew no S3 keys.']
  return [
    'It knew these S3 keys, which work until you replace them (cairn s3 keys add; cairn s3 keys rm KEY):',
    ...keys.map(
      (key) => `  ${safe(key.id)}${key.private ? '  private: only if it had the encryption key' : ''}`
    )
  ]
}

const namesOf = (nodes: Revocation['nodes']): string =>
  nodes
    .map(({ name }) => safe(name))
    .sort()
    .join(', ')

/** Whoever had the old secret may have added nodes, so the operator must see who stays. */
export function remainingText({ nodes }: Revocation): string {
  return `These nodes stay; expel any that is not yours: ${namesOf(nodes)}`
}

export function warnOfUnconfirmed({ out }: Session, { nodes }: Revocation, trusted: string): void {
  const unconfirmed = nodes.filter(({ confirmed }) => !confirmed)
  if (unconfirmed.length === 0) return
  out.warn(
    `not confirmed by ${namesOf(unconfirmed)}. Such a node accepts ${trusted} until it connects to a node ` +
      'that has the new secret, which it does by itself.\n' +
      '  Bring it back where it reaches those nodes first.\n' +
      '  If a node has joined through it and is not listed above, restart that one with a new invite.'
  )
}
