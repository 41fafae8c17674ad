/**
 * `cairn verify`: compare a local path with a CID, fetching only tree nodes; or, with `--remote`, challenge
 * every holder to prove that it stores the blocks.
 */

import { createContent } from '@cairn/backup'
import type { ProofResult } from '@cairn/client'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { EXIT } from '../output/failure.ts'
import { count, plural, safe, size, table } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addVerify(root: Command, program: Program): void {
  root
    .command('verify')
    .argument('<WHAT...>', 'PATH and NAME|CID[/PATH]; with --remote, only the latter')
    .usage('[options] <PATH> <NAME|CID[/PATH]>\n       cairn verify --remote <NAME|CID[/PATH]>')
    .summary('compare local files with a CID, or audit its holders')
    .description(
      'Hash local files as put does and list the differences; exit with 7 if there are any. ' +
        'With --remote, every holder must prove a random range of each block. It exits with 6 if a block ' +
        'has fewer proofs than required copies, and 7 if one has none or a proof is wrong.'
    )
    .option('--remote', 'ask every holder for proof of storage')
    .option('--hidden', 'also report hidden files that exist only locally')
    .action(act(program, verify))
}

async function verify(session: Session, args: string[], command: Command): Promise<number> {
  const remote = command.opts<{ remote?: boolean }>().remote === true
  if (args.length !== (remote ? 1 : 2)) {
    throw new CairnError(
      'BAD_REQUEST',
      remote ? '--remote takes one CID' : 'give a PATH and the CID to compare it with',
      {
        hint: 'cairn verify --help'
      }
    )
  }
  return remote ? await verifyRemote(session, args[0] as string) : await verifyLocal(session, command, args)
}

async function verifyLocal(
  session: Session,
  command: Command,
  [path = '', what = '']: readonly string[]
): Promise<number> {
  const { out } = session
  const { cid, sameFiles, differences } = await createContent(session).verify(path, what, {
    hidden: command.opts<{ hidden?: boolean }>().hidden,
    onFile: (files) => out.live.show(() => `verifying: ${plural(files, 'file')}`),
    onDifference({ path: name, what }) {
      const shown = name === '' ? path : name
      out.result({ path: shown, what }, () => `${safe(shown)}: ${what}`)
    }
  })
  if (differences === 0) {
    out.result(
      { cid, path, files: sameFiles, same: true },
      () => `${safe(path)}: identical, ${plural(sameFiles, 'file')}`
    )
    return EXIT.ok
  }
  out.info(`${plural(differences, 'difference')}; ${plural(sameFiles, 'file')} identical`)
  return EXIT.integrity
}

async function verifyRemote(session: Session, what: string): Promise<number> {
  const { out, signal } = session
  const client = await session.client()
  const onProgress = ({ blocks, bytes }: { blocks: number; bytes: number }): void =>
    out.live.show(() => `asking for proof: ${plural(blocks, 'block')}, ${size(bytes)}`)
  const cid = await client.content.locate(await createContent(session).resolve(what), { signal })
  const result = await client.admin.prove(cid, { signal, onProgress })
  out.result(result, () => proofText(result))
  const { byProofs, holders, wanted } = result
  if ((byProofs[0] ?? 0) > 0 || holders.some(({ wrong }) => wrong > 0)) return EXIT.integrity
  return byProofs.slice(0, wanted).some((blocks) => blocks > 0) ? EXIT.underReplicated : EXIT.ok
}

/** A table of each holder's proofs, then the verdict. */
function proofText({ blocks, bytes, unread, wanted, byProofs, holders }: ProofResult): string {
  const columns = ['HOLDER', '>ASKED', '>PROVED', '>MISSING', '>WRONG', '>SILENT']
  const rows = holders.map(({ name, asked, proven, absent, wrong, silent }) => [
    safe(name),
    ...[asked, proven, absent, wrong, silent].map(count)
  ])
  const short = byProofs.slice(0, wanted).reduce((sum, some) => sum + some, 0)
  const total = `${plural(blocks, 'block')} (${size(bytes)})`
  const verdict =
    short === 0
      ? `${total}: ${plural(wanted, 'holder')} proved each of them`
      : `${total}: ${count(short)} with fewer than ${plural(wanted, 'proof')}`
  const lost = unread === 0 ? [] : [`${plural(unread, 'block')} could not be read from any node`]
  return [table(columns, rows), verdict, ...lost].join('\n')
}
