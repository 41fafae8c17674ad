/** `cairn s3 keys`: create, import, list and revoke S3 access keys. */
import { readText } from '@cairn/blocks/node'
import type { S3Key } from '@cairn/client'
import { CairnError, omitUndefined } from '@cairn/core'
import type { Command } from 'commander'
import { safe } from '../output/format.ts'
import { readHidden } from '../session/hidden-input.ts'
import { collect } from '../session/parse.ts'
import { ACCESS_KEY } from '../session/s3-variables.ts'
import { act, type Program, type Session } from '../session/session.ts'
import {
  CREDENTIAL_COLUMNS,
  credentialCells,
  credentialFlags,
  credentialRequest
} from './credential-flags.ts'

export function addS3Keys(s3: Command, program: Program): void {
  const keys = s3.command('keys').summary('manage S3 access keys').helpCommand(false)
  limitFlags(keys.command('add').summary('create an access key')).action(act(program, addKey))
  limitFlags(
    keys
      .command('import')
      .argument('<ID>')
      .summary('add an existing access key, such as one of MinIO or Garage')
      .description('Add an existing access key. Its secret is asked for, or read from standard input.')
  ).action(act(program, importKey))
  keys
    .command('make-private')
    .argument('<ID>')
    .summary('let an existing key open encrypted buckets')
    .action(act(program, makePrivate))
  keys
    .command('ls', { isDefault: true })
    .summary('list the access keys and their secrets')
    .action(act(program, listKeys))
  keys.command('label').arguments('<ID> <TEXT>').summary('say who uses a key').action(act(program, labelKey))
  keys.command('rm').argument('<ID>').summary('revoke an access key').action(act(program, removeKey))
}

function limitFlags(command: Command): Command {
  return credentialFlags(command)
    .option('--bucket <NAME>', 'restrict the key to this bucket (repeatable)', collect)
    .option('--prefix <PREFIX>', 'restrict the key to objects whose keys begin with this, e.g. logs/')
    .option('--read-only', 'allow only reads')
    .option('--no-delete', 'allow reads and new objects, but no deleting, overwriting or settings')
    .option('--objects-only', 'allow reads, writes and deletes of objects, but no changes of settings')
    .option('--policy <FILE>', 'give the key the rights in this MinIO or IAM policy file, and no others')
    .option('--private', 'open encrypted buckets; works only on nodes with the encryption key')
    .option('--no-private', 'work on every node, but open no encrypted bucket')
}

interface LimitFlags {
  bucket?: string[]
  prefix?: string
  readOnly?: boolean
  delete: boolean
  objectsOnly?: boolean
  policy?: string
  private?: boolean
}

async function storeKey(
  session: Session,
  command: Command,
  existing?: { id: string; secret: string }
): Promise<S3Key> {
  const { out, signal } = session
  const flags = command.opts<LimitFlags>()
  const { bucket: buckets, prefix, readOnly = false } = flags
  const limits = omitUndefined({
    buckets,
    prefix,
    noDelete: flags.delete ? undefined : true,
    objectsOnly: flags.objectsOnly,
    policy: flags.policy === undefined ? undefined : await readPolicy(flags.policy),
    private: flags.private,
    ...credentialRequest(command)
  })
  const key = await (await session.client()).admin.s3Keys.add({ readOnly, ...limits, ...existing, signal })
  if (key.private)
    out.info('This key opens encrypted buckets, so it works only on nodes with the encryption key.')
  if (prefix !== undefined && !prefix.endsWith('/'))
    out.warn(`the prefix has no final slash, so it also covers ${safe(prefix)}-other/`)
  return key
}

async function readPolicy(path: string): Promise<string> {
  return await readText(path).catch((cause: NodeJS.ErrnoException) => {
    if (CairnError.is(cause)) throw cause
    throw new CairnError('BAD_REQUEST', `cannot read the policy file ${safe(path)} (${cause.code})`, {
      cause,
      hint: 'check its path and its permissions'
    })
  })
}

async function addKey(session: Session, command: Command): Promise<void> {
  const key = await storeKey(session, command)
  session.out.result(key, () => `${key.id}  ${key.secret}`)
}

async function importKey(session: Session, id: string, command: Command): Promise<void> {
  await session.targets() // fails before the secret is typed
  const secret = (await readHidden(session, `Secret of ${safe(id)}: `)).trim()
  if (secret === '')
    throw new CairnError('BAD_REQUEST', 'no secret was given', {
      hint: 'type it when asked, or pipe it to this command'
    })
  const { secret: _, ...key } = await storeKey(session, command, { id, secret })
  session.out.result(key, () => safe(id))
}

async function makePrivate(session: Session, id: string): Promise<void> {
  const { out, signal } = session
  out.result(await (await session.client()).admin.s3Keys.add({ makePrivate: id, signal }), () => id)
  out.info('The key now opens encrypted buckets, and works only on nodes with the encryption key.')
  out.info('Other nodes could read its secret until now. If you do not trust them, replace the key.')
}

async function labelKey(session: Session, id: string, label: string): Promise<void> {
  const { out, signal } = session
  await (await session.client()).admin.s3Keys.setLabel(id, label, { signal })
  out.result({ id, label }, () => safe(id))
}

async function listKeys(session: Session): Promise<void> {
  const { out, signal } = session
  const keys = await (await session.client()).admin.s3Keys.list({ signal })
  await out.list(keys, ['KEY', 'SECRET', 'MAY', ...CREDENTIAL_COLUMNS], (key) => [
    ...[key.id, safe(key.secret), mayOf(key)],
    ...credentialCells(key)
  ])
  if (keys.length === 0) out.info('no keys yet; create one with: cairn s3 keys add')
}

function mayOf({ readOnly, noDelete, objectsOnly, policy, prefix, buckets }: S3Key): string {
  if (policy !== undefined) return 'what its policy allows'
  const what = readOnly
    ? 'read'
    : `read and ${noDelete ? 'add to' : objectsOnly ? 'write objects in' : 'write'}`
  const under = prefix === undefined ? '' : `, under ${safe(prefix)}`
  return `${what} ${buckets === undefined ? 'all buckets' : buckets.map(safe).join(', ')}${under}`
}

async function removeKey(session: Session, id: string): Promise<void> {
  const { out, signal } = session
  await (await session.client()).admin.s3Keys.rm(id, { signal })
  out.result({ id, removed: true }, () => id)
  out.info('Nodes may accept the key for up to ten more seconds.')
  out.info(`A node that has it in ${ACCESS_KEY} creates it again at its next start.`)
}
