/** `cairn put`: store a file, a directory or stdin, and wait for the holders' receipts. */

import { createContent, type UploadOptions } from '@cairn/backup'
import { parseDigestNames } from '@cairn/blocks'
import { omitUndefined } from '@cairn/core'
import { type Command, Option } from 'commander'
import { writeReceipts } from '../local/receipts.ts'
import { EXIT } from '../output/failure.ts'
import { expectedOf } from '../session/expected-digests.ts'
import { parseAck, parseHash, parseName } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { chunkerOption, keepOption, lifetimeOption, replicasOption, treeFlags } from './options.ts'
import { type ReportFlags, report } from './put-report.ts'

interface PutFlags extends Omit<UploadOptions, 'expect'>, Pick<ReportFlags, 'onlyCid' | 'verbose'> {
  expect?: string
  receipts?: string
}

export function addPut(root: Command, program: Program): void {
  const command = root
    .command('put')
    .argument('<PATH|->', 'a file, a directory, or - for stdin')
    .summary('store a file, a directory or stdin')
    .description(
      'Store a file, a directory or stdin on N nodes, wait for their receipts, and print the CID. ' +
        'Run the command again to resume: blocks that are already stored are not sent again.'
    )
    .addOption(replicasOption())
    .addOption(
      new Option('--ack <WHOM>', 'copies to wait for: all, quorum or one')
        .default('all', 'all')
        .argParser((text) => parseAck(text))
    )
    .option('--hash <NAME>', 'sha2-256 (default), sha2-512 or blake3', (text) => parseHash(text))
    .addOption(chunkerOption())
    .option(
      '--digests <LIST>',
      'digests to store per file: all (default), none, or some of md5,sha1,sha256,sha512',
      (text) => parseDigestNames(text)
    )
    .option(
      '--expect <DIGEST|@SUMS>',
      'fail unless the data matches this digest (sha256:…, md5:…) or checksum file'
    )
    .option(
      '--encrypt',
      'encrypt on this machine; later puts under the name stay encrypted (see cairn key phrase)'
    )
    .option('--no-encrypt', 'store unencrypted, readable by every node, even if the name was encrypted')
    .option('--receipts <FILE>', 'append the signed receipts to FILE (see cairn receipts check)')
    .option('--name <NAME>', 'store under this name, which all nodes share, instead of a pin', parseName)
    .option('--no-cache', 'with --name: also read files that look unchanged')
    .addOption(keepOption())
    .addOption(lifetimeOption('with --name: expire this long after the last update, e.g. 30d; 0 for never'))
    .option('-v, --verbose', "also print the speed, the name's receipts and the command that restores it")
    .option('-Q, --only-cid', 'print only the CID')
    .option(
      '--strict',
      'fail if a file vanishes, changes or is unreadable (default: skip it and exit with 10)'
    )
  treeFlags(command).action(act(program, put, { again: 'run the same command again to resume' }))
}

async function put(session: Session, path: string, command: Command): Promise<number> {
  const { out } = session
  const { expect: digest, receipts: receiptsPath, ...flags } = command.opts<PutFlags>()
  const upload = await createContent(session).preparePut(path)
  await session.targets() // a command without a node must not create the receipt file
  const expect = digest === undefined ? undefined : await expectedOf(digest, path)
  let receipts = receiptsPath === undefined ? undefined : await writeReceipts(receiptsPath)
  const closeReceipts = async (): Promise<void> => {
    const open = receipts
    receipts = undefined
    await open?.close()
  }
  const { result, selection } = await upload({
    ...flags,
    ...omitUndefined({ expect, onReceipt: receipts?.add }),
    input: path === '-' ? out.streams.stdin : undefined,
    async onStored(uploaded) {
      await closeReceipts()
      report(out, flags, uploaded)
    }
  }).finally(closeReceipts) // receipts that came before a failure stay valid
  if (selection.unread.length > 0) return EXIT.incomplete
  // With --ack quorum or one, missing replicas are expected and are not a failure.
  return result.replicas < result.wanted && flags.ack === 'all' ? EXIT.underReplicated : EXIT.ok
}
