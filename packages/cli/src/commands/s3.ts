/** `cairn s3`: buckets, access keys, and a temporary S3 server for tests. */

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createContent } from '@cairn/backup'
import type { S3Key } from '@cairn/client'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { untilOrphan } from '../local/run-node.ts'
import { runS3 } from '../local/run-s3.ts'
import { safe } from '../output/format.ts'
import { parsePort } from '../session/parse.ts'
import { act, type Program, type Session, setting } from '../session/session.ts'
import { addS3Keys } from './s3-keys.ts'
import { addS3Quota } from './s3-quota.ts'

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
  addS3Quota(s3, program)
  addS3Keys(s3, program)
}

async function addBucket(session: Session, name: string, command: Command): Promise<void> {
  const { out, signal } = session
  const encrypt = await createContent(session).encrypts(setting(session, command, 'encrypt'))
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
      out.info('Running until Ctrl-C or until the parent process exits. All data is then deleted.')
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
