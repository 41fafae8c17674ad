/** `cairn sums`: the stored digests of a tree, in the format of `sha256sum -c` and similar tools. */

import { createContent } from '@cairn/backup'
import {
  CODECS,
  type DigestName,
  type Digests,
  digestsOf,
  formatSum,
  hashOf,
  parseDagPath,
  parseDigestNames
} from '@cairn/blocks'
import type { Client, WithDigests } from '@cairn/client'
import { CairnError, isUnreadable, toHex } from '@cairn/core'
import { type Command, Option } from 'commander'
import { operand, plural } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

interface SumsFlags {
  algorithm: DigestName[]
  compute?: boolean
  tag?: boolean
}

export function addSums(root: Command, program: Program): void {
  root
    .command('sums')
    .argument('<NAME|CID[/PATH]>')
    .summary('print file digests for sha256sum -c')
    .description(
      'Print the stored digests of all files under a CID. To check a download, run this in its directory: ' +
        'cairn sums CID | sha256sum -c'
    )
    .addOption(
      new Option(
        '-a, --algorithm <NAME>',
        'md5, sha1, sha256 (default) or sha512; several need --tag and cksum -c'
      )
        .default(['sha256'], 'sha256')
        .argParser((text) => parseDigestNames(text))
    )
    .option('--compute', 'download files that have no stored digest, and compute it')
    .option('--tag', 'use the format SHA256 (NAME) = …, which cksum -c also reads')
    .action(act(program, sums))
}

async function sums(session: Session, what: string, command: Command): Promise<void> {
  const { out, signal } = session
  const { algorithm, compute = false, tag = false } = command.opts<SumsFlags>()
  const client = await session.client()
  const parsed = parseDagPath(what)
  const rootName = parsed.path.at(-1) ?? parsed.cid
  let missing = 0
  const state = await createContent(session).resolve(what)
  for await (const file of filesOf(client, state, { compute, signal })) {
    const path = file.path.length === 0 ? rootName : file.path.join('/')
    const digests = await complete(client, file, { algorithm, compute, signal })
    for (const name of algorithm) {
      const hex = digests[name]
      if (hex === undefined) missing++
      else out.result({ path, cid: file.cid, [name]: hex }, () => formatSum({ path, name, hex }, { tag }))
    }
  }
  if (missing === 0) return
  throw new CairnError(
    'NOT_FOUND',
    `${plural(missing, 'digest')} ${missing === 1 ? 'is' : 'are'} not stored`,
    {
      hint: `compute the missing ones: cairn sums --compute ${operand(what)}`
    }
  )
}

/** With `compute`, an unreadable digest record is no obstacle: the remaining files come without it. */
async function* filesOf(
  client: Client,
  state: string,
  { compute, signal }: { compute: boolean; signal: AbortSignal }
): AsyncGenerator<WithDigests> {
  let listed = 0
  try {
    for await (const file of client.content.digests(state, { signal })) {
      listed++
      yield file
    }
  } catch (error) {
    if (!compute || !isUnreadable(error)) throw error
    let walked = 0
    for await (const entry of client.walk(state, { signal }))
      if (entry.type === 'file' && ++walked > listed) yield { ...entry, digests: {} }
  }
}

/** Combines stored digests, the digest in the CID and, with `compute`, those from reading the file. */
async function complete(
  client: Client,
  { cid, digests }: WithDigests,
  { algorithm, compute, signal }: { algorithm: readonly DigestName[]; compute: boolean; signal: AbortSignal }
): Promise<Digests> {
  const own = cid.code === CODECS.raw ? OWN[hashOf(cid)] : undefined
  const known = own === undefined ? digests : { ...digests, [own]: toHex(cid.multihash.digest) }
  const wanted = algorithm.filter((name) => known[name] === undefined)
  if (!compute || wanted.length === 0) return known
  return { ...known, ...(await digestsOf(await client.get(cid, { signal }), wanted)) }
}

/** The hash in a single-block file's CID is also a digest of the file. */
const OWN = { 'sha2-256': 'sha256', 'sha2-512': 'sha512', blake3: undefined } as const
