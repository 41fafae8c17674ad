/** `cairn stat`: type, size, stored digests and replica count of a CID. */

import { createContent } from '@cairn/backup'
import { DIGEST_NAMES } from '@cairn/blocks'
import { leastCopies } from '@cairn/client/internal'
import type { Command } from 'commander'
import { cidText } from '../output/cid-text.ts'
import { count, safe, size } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addStat(root: Command, program: Program): void {
  root
    .command('stat')
    .argument('<NAME|CID[/PATH]>')
    .summary('show type, size, digests and copies')
    .action(act(program, stat))
}

async function stat(session: Session, what: string): Promise<void> {
  const { out, signal } = session
  const client = await session.client()
  const target = await createContent(session).resolve(what)
  const { cid, type, size: bytes, digests, status } = await client.stat(target, { signal })
  const { blocks, bytes: stored, wanted, verdict } = status
  const replicas = leastCopies(status)
  const value = { cid: cidText(cid), type, size: bytes, blocks, stored, wanted, replicas, verdict, digests }
  out.result(value, () => {
    const replicaText = `${replicas}/${wanted}`
    const rows: [string, string][] = [
      ['cid', cidText(cid) ?? `- (${safe(what)} is part of a bucket)`],
      ['type', type],
      ['size', sizeText(type, bytes)],
      ['blocks', `${count(blocks)}, ${size(stored)}`],
      ['copies', out.style(replicas < wanted ? 'yellow' : 'green', `${replicaText} ${verdict}`)],
      ...DIGEST_NAMES.flatMap((name): [string, string][] => {
        const hex = digests[name]
        return hex === undefined ? [] : [[name, hex]]
      })
    ]
    return rows.map(([key, text]) => `${key.padEnd(8)}${text}`).join('\n')
  })
  if (type === 'file' && Object.keys(digests).length === 0) out.info('No digests were found for this file.')
}

function sizeText(type: string, bytes: number | undefined): string {
  if (bytes === undefined) return 'unknown'
  if (type === 'directory') return `${count(bytes)} entries`
  return `${size(bytes)} (${count(bytes)} bytes)`
}
