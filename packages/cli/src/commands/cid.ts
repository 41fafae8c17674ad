/** `cairn cid`: compute the CID that a put would produce, without a node. */

import { createContent, type UploadOptions } from '@cairn/backup'
import type { Command } from 'commander'
import { plural, size } from '../output/format.ts'
import { parseHash } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { chunkerOption, treeFlags } from './options.ts'

export function addCid(root: Command, program: Program): void {
  const command = root
    .command('cid')
    .argument('<PATH|->')
    .summary('compute the CID of a file, directory or stdin (offline)')
    .option('--hash <NAME>', 'sha2-256 (default), sha2-512 or blake3', (text) => parseHash(text))
    .addOption(chunkerOption())
  treeFlags(command).action(act(program, cid))
}

async function cid(session: Session, path: string, command: Command): Promise<void> {
  const { out, signal } = session
  const input = path === '-' ? out.streams.stdin : undefined
  const blocks = await createContent(session).dryPut(path, {
    ...command.opts<Omit<UploadOptions, 'ack'>>(),
    input
  })
  let count = 0
  let next = await blocks.next()
  while (!next.done) {
    signal.throwIfAborted()
    count += 1
    out.live.show(() => `hashing: ${plural(count, 'block')}`)
    next = await blocks.next()
  }
  const root = next.value
  out.result({ cid: root.cid, size: root.size, blocks: count }, () => root.cid.toString())
  out.info(out.prose('dim', `${size(root.size)} in ${plural(count, 'block')}`))
}
