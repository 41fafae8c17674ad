/** `cairn key replace`: after a theft among friends, new keys that the thief has no share in. */
import { CairnError, equalBytes, networkKind } from '@cairn/core'
import type { Command } from 'commander'
import { startDetached } from '../local/background.ts'
import { quoted } from '../output/format.ts'
import { during } from '../output/progress.ts'
import { confirm } from '../session/confirm.ts'
import { localTargets, readRunning } from '../session/home.ts'
import { ownSecret, readSecret, recordPhraseSeen, writeSecret } from '../session/secret.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { phraseText, readPhrase } from './key-phrase.ts'
import { stopNode } from './stop.ts'

const CONSEQUENCE =
  'This machine gets a new phrase and node key, and then no longer lists your present backups.\n' +
  'They stay in the network, under the old phrase. Restore what you need from them first.'

export function addReplace(key: Command, program: Program): void {
  key
    .command('replace')
    .argument('[FILE]', 'on a further machine: the file with the new phrase, or - for stdin')
    .summary('after a theft among friends: replace the phrase and the node key')
    .description(
      'End every right that the keys of a stolen machine have over your new backups. Expel that machine ' +
        'first. Then run this on each of your other machines: on the first it prints a new phrase, and ' +
        'the others take that phrase from FILE. A running node is restarted in the background.'
    )
    .option('--yes', 'do not ask for confirmation')
    .action(act(program, replace))
}

async function replace(session: Session, from: string | undefined, command: Command): Promise<void> {
  const { home, out, signal } = session
  const { phraseOf, secretOf } = await import('@cairn/client')
  const { readHome } = await import('@cairn/node')
  const { notAmongFriends, replaceIdentity } = await import('@cairn/node')
  const network = (await readHome(home))?.network
  if (network === undefined || networkKind(network) !== 'friends') throw notAmongFriends()
  const newSecret = from === undefined ? undefined : secretOf(await readPhrase(out, from))
  if (newSecret !== undefined && equalBytes(newSecret, (await readSecret(home)) ?? new Uint8Array())) {
    throw new CairnError('BAD_REQUEST', 'nothing was changed: that is the phrase that this machine has now', {
      hint: 'give the new phrase, or omit FILE to create one'
    })
  }
  if (command.opts().yes !== true) await confirm(session, CONSEQUENCE)

  const wasRunning = (await readRunning(home)) !== undefined
  if (wasRunning) await stopNode(session, await localTargets(home))
  const retired = await replaceIdentity(home)
  if (newSecret !== undefined) await writeSecret(home, newSecret)
  const phrase = phraseOf((await ownSecret(home)).secret)
  out.result({ replaced: true, phrase, retired }, () => (newSecret ? 'Keys replaced.' : phraseText(phrase)))
  await recordPhraseSeen(home)
  if (newSecret === undefined) out.info('This is your new recovery phrase. Write these words down in order.')
  out.info(`To print the old phrase: cairn key phrase --home ${quoted(retired)}`)
  if (wasRunning)
    await during(out.live, 'starting the node', () =>
      startDetached(home, ['start', '--home', home], { signal })
    )
  else out.info('Start the node: cairn start')
  out.info('Schedules back up everything again at once. Repeat any other backup yourself, with its options.')
}
