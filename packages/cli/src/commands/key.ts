/** `cairn key`: signing keys for names. They stay in the user's data directory; no node receives one. */
import { readFile } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import { decodeText } from '@cairn/blocks'
import type { Command } from 'commander'
import { keyNames, readSeed, writeSeed } from '../session/keys.ts'
import { ownSecret } from '../session/secret.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { addLeases, renewKey } from './key-leases.ts'
import { addPhrase } from './key-phrase.ts'
import { addReplace } from './key-replace.ts'

export function addKey(root: Command, program: Program): void {
  const key = root.command('key').summary('manage signing keys and the encryption key').helpCommand(false)
  key.command('new').argument('<NAME>').summary('create a signing key').action(act(program, newKey))
  key.command('ls').summary('list the signing keys').action(act(program, listKeys))
  key
    .command('export')
    .argument('<NAME>')
    .summary('print a private key (libp2p format, base64)')
    .action(act(program, exportOne))
  key
    .command('import')
    .argument('<NAME>')
    .argument('[FILE]', 'the output of cairn key export, or - for stdin', '-')
    .summary('import a signing key')
    .action(act(program, importOne))
  addPhrase(key, program)
  addReplace(key, program)
  addLeases(key, program)
}

async function idOf(seed: Uint8Array): Promise<string> {
  const { refKey } = await import('@cairn/client')
  return (await refKey(seed)).id
}

async function newKey(session: Session, name: string): Promise<void> {
  const { home, out } = session
  const { seedOf } = await import('@cairn/client/internal')
  const { secret } = await ownSecret(home)
  const seed = seedOf(secret, name)
  await writeSeed(home, name, seed)
  const id = await idOf(seed)
  out.result({ name, id }, () => id)
  out.info(`Use it with --key ${name}. The recovery phrase restores it: cairn key phrase`)
  await renewKey(session, id)
}

async function listKeys({ home, out }: Session): Promise<void> {
  const names = await keyNames(home)
  const keys = await Promise.all(
    names.map(async (name) => ({ name, id: await idOf(await readSeed(home, name)) }))
  )
  await out.list(keys, ['NAME', 'ID'], ({ name, id }) => [name, id])
  if (keys.length === 0) out.info('No keys; the node signs with its own. Create one: cairn key new NAME')
}

async function exportOne({ home, out }: Session, name: string): Promise<void> {
  const { exportKey } = await import('@cairn/client')
  const secret = Buffer.from(await exportKey(await readSeed(home, name))).toString('base64')
  out.result({ name, secret }, () => secret)
}

async function importOne(session: Session, name: string, from: string): Promise<void> {
  const { home, out } = session
  const text = from === '-' ? await buffer(out.streams.stdin) : await readFile(from)
  const { importKey } = await import('@cairn/client')
  const seed = await importKey(new Uint8Array(Buffer.from(decodeText(text, { what: from }).trim(), 'base64')))
  await writeSeed(home, name, seed)
  const id = await idOf(seed)
  out.result({ name, id }, () => id)
  await renewKey(session, id)
}
