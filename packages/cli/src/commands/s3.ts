/** `cairn s3`: buckets, access keys, and a temporary S3 server for tests. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { S3Key } from '@cairn/client'
import { CairnError, given } from '@cairn/core'
import type { Command } from 'commander'
import { untilOrphan } from '../local/run-node.ts'
import { runS3 } from '../local/run-s3.ts'
import { safe } from '../output/format.ts'
import { encrypts } from '../session/encryption-choice.ts'
import { collect, parsePort } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'

/** Capacity of the temporary server. Above any test's needs; no space is reserved in advance. */
const TEMPORARY_BYTES = 64 * 2 ** 30

export function addS3(root: Command, program: Program): void {
  const s3 = root
    .command('s3')
    .summary('manage S3 buckets and access keys, or run a temporary S3 server')
    .description(
      'A node started with `cairn start --s3` serves names as S3 buckets. Access keys work on every ' +
        'node, except private keys, which need the encryption key.'
    )
    .helpCommand(false)
    .option('--temporary', 'run a temporary S3 server until Ctrl-C or its parent exits, then delete its data')
    .option('--port <PORT>', 'port of the temporary server (default: any free port)', (text) =>
      parsePort(text)
    )
    .action(act(program, temporary))
  s3.command('bucket')
    .argument('<NAME>')
    .summary('create a bucket')
    .option('--encrypt', 'encrypt it, so that only nodes with the encryption key can read it')
    .option('--no-encrypt', 'do not encrypt it, even if cairn.toml says so')
    .action(act(program, addBucket))
  const keys = s3.command('keys').summary('manage S3 access keys').helpCommand(false)
  keys
    .command('add')
    .summary('create an access key')
    .option('--bucket <NAME>', 'restrict the key to this bucket (repeatable)', collect)
    .option('--read-only', 'allow only reads')
    .option('--private', 'open encrypted buckets; works only on nodes with the encryption key')
    .option('--no-private', 'work on every node, but open no encrypted bucket')
    .action(act(program, addKey))
  keys
    .command('make-private')
    .argument('<ID>')
    .summary('let an existing key open encrypted buckets')
    .action(act(program, makePrivate))
  keys
    .command('ls', { isDefault: true })
    .summary('list the access keys and their secrets')
    .action(act(program, listKeys))
  keys.command('rm').argument('<ID>').summary('revoke an access key').action(act(program, removeKey))
}

async function addBucket(session: Session, name: string, command: Command): Promise<void> {
  const { out, signal } = session
  const encrypt = await encrypts(session, command)
  const created = await (await session.client()).bucket(name).create({ encrypt, signal })
  if (!created) {
    throw new CairnError('BAD_REQUEST', `the bucket ${safe(name)} already exists`, {
      hint: 'it was not changed; to change its encryption, create another bucket and copy the objects'
    })
  }
  out.result({ name, encrypted: encrypt }, () => name)
}

async function temporary({ out, signal }: Session, command: Command): Promise<void> {
  const { temporary, port = 0 } = command.opts<{ temporary?: boolean; port?: number }>()
  if (temporary !== true) {
    throw new CairnError('BAD_REQUEST', 'cairn s3 needs a subcommand or --temporary', {
      hint: 'list keys: cairn s3 keys ls · test server: cairn s3 --temporary · serve S3: cairn start --s3'
    })
  }
  const parents = startedBy()
  const { createNode } = await import('@cairn/node')
  const home = await mkdtemp(join(tmpdir(), 'cairn-s3-'))
  try {
    const create = { open: false, replicas: 1 }
    const node = await createNode({ home: join(home, 'node'), create, capacity: TEMPORARY_BYTES })
    const s3 = await runS3(node, { port })
    try {
      const key = (await s3.key) as S3Key
      const { id, secret } = key
      out.result({ url: s3.url, region: s3.region, id, secret }, () =>
        [
          `export AWS_ENDPOINT_URL=${s3.url}`,
          `export AWS_REGION=${s3.region}`,
          `export AWS_ACCESS_KEY_ID=${id}`,
          `export AWS_SECRET_ACCESS_KEY=${secret}`
        ].join('\n')
      )
      out.note('Running until Ctrl-C or until the parent process exits. All data is then deleted.')
      await Promise.race(parents.map((pid) => untilOrphan(pid, signal)))
    } finally {
      await s3.close()
      await node.stop()
    }
  } finally {
    await rm(home, { recursive: true, force: true })
  }
}

/** The parent process and, when run from a clone, the parent of the launcher. */
function startedBy(): number[] {
  return [process.ppid, Number(process.env.CAIRN_LAUNCHED_BY ?? process.ppid)]
}

async function addKey(session: Session, command: Command): Promise<void> {
  const {
    bucket,
    readOnly = false,
    private: isPrivate
  } = command.opts<{ bucket?: string[]; readOnly?: boolean; private?: boolean }>()
  const { out, signal } = session
  const limits = { readOnly, ...(bucket === undefined ? {} : { buckets: bucket }) }
  const key = await (await session.client()).s3Keys.add({
    ...limits,
    ...given({ private: isPrivate }),
    signal
  })
  out.result(key, () => `${key.id}  ${key.secret}`)
  if (key.private)
    out.note('This key opens encrypted buckets, so it works only on nodes with the encryption key.')
}

async function makePrivate(session: Session, id: string): Promise<void> {
  const { out, signal } = session
  out.result(await (await session.client()).s3Keys.add({ makePrivate: id, signal }), () => id)
  out.note('The key now opens encrypted buckets, and works only on nodes with the encryption key.')
  out.note('Other nodes could read its secret until now. If you do not trust them, replace the key.')
}

async function listKeys(session: Session): Promise<void> {
  const { out, signal } = session
  const keys = await (await session.client()).s3Keys.list({ signal })
  await out.list(keys, ['KEY', 'SECRET', 'MAY'], (key) => [key.id, key.secret, mayOf(key)])
  if (keys.length === 0) out.note('no keys yet; create one with: cairn s3 keys add')
}

function mayOf({ readOnly, buckets }: S3Key): string {
  const what = readOnly ? 'read' : 'read and write'
  return `${what} ${buckets === undefined ? 'all buckets' : buckets.map(safe).join(', ')}`
}

async function removeKey(session: Session, id: string): Promise<void> {
  const { out, signal } = session
  await (await session.client()).s3Keys.rm(id, { signal })
  out.result({ id, removed: true }, () => id)
  out.note('Other nodes may accept the key for up to ten more seconds.')
}
