/** `cairn cid`: compute the CID that a put would produce, without a node. */

import { checkNotOwn, type SelectionOptions, selectFiles, sourcesOf } from '@cairn/backup'
import { createCdc, fileBlocks, treeBlocks } from '@cairn/blocks'
import { walkPath } from '@cairn/blocks/fs'
import { omitUndefined } from '@cairn/core'
import type { Command } from 'commander'
import { plural, size } from '../output/format.ts'
import { type parseChunker, parseHash } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { chunkerOption, treeFlags } from './options.ts'

interface CidFlags extends SelectionOptions {
  chunker?: ReturnType<typeof parseChunker>
  hash?: ReturnType<typeof parseHash>
}

export function addCid(root: Command, program: Program): void {
  const command = root
    .command('cid')
    .argument('<PATH|->')
    .summary('compute the CID of a file, directory or stdin (offline)')
    .option('--hash <NAME>', 'sha2-256 (default), sha2-512 or blake3', (text) => parseHash(text))
    .addOption(chunkerOption())
  treeFlags(command).action(act(program, cid))
}

async function cid({ home, out, signal }: Session, path: string, command: Command): Promise<void> {
  const { hash, chunker, ...flags } = command.opts<CidFlags>()
  await checkNotOwn(sourcesOf([path]), home)
  const selection = selectFiles({ ...flags, strict: true }, { home })
  const options = omitUndefined({ hash, chunker: chunker === 'cdc' ? createCdc().chunker() : undefined })
  const blocks =
    path === '-'
      ? fileBlocks(out.streams.stdin, options)
      : treeBlocks(walkPath(path, { ...selection.how, atOnce: true }), options)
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
