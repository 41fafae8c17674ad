/** `cairn find`: search stored files by digest. */
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { safe, size } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addFind(root: Command, program: Program): void {
  root
    .command('find')
    .argument('<DIGEST>', 'sha256:…, sha512:…, sha1:… or md5:…')
    .summary('find stored files by digest')
    .action(act(program, find))
}

async function find({ out, signal, ...session }: Session, digest: string): Promise<void> {
  const client = await session.client()
  const contents = new Set<string>()
  for await (const { cid, path, size: bytes, pin } of client.content.find(digest, { signal })) {
    contents.add(cid.toString())
    const value = { cid, path, size: bytes, pin: pin.root, name: pin.name }
    out.result(value, () => {
      const where = pin.name === undefined || pin.name === path ? '' : `  in ${safe(pin.name)}`
      return `${cid}  ${safe(path)}  ${size(bytes)}${where}`
    })
  }
  if (contents.size === 0) {
    throw new CairnError('NOT_FOUND', `no stored file has the digest ${digest}`, {
      hint: 'only files stored with digests can be found: cairn put PATH --digests all'
    })
  }
  // A hash collision deserves a warning, since people treat digests as unique.
  if (contents.size > 1) out.warn(`${contents.size} different files have this digest`)
}
