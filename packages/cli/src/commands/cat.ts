/** `cairn cat`: print a file to stdout, verifying every block. */

import { createContent, type OpenedPath } from '@cairn/backup'
import { readFile, stat } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { operand } from '../output/format.ts'
import { type ByteRange, parseRange } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addCat(root: Command, program: Program): void {
  root
    .command('cat')
    .argument('<NAME|CID[/PATH]|LINK>')
    .summary('print a file to stdout')
    .option('--range <A-B>', 'byte range, inclusive; -N for the last N bytes', (text) => parseRange(text))
    .action(
      act(
        program,
        async (session, what: string, command: Command) => {
          const file = await createContent(session).open(what)
          await writeContent(session, file, command.opts<{ range?: ByteRange }>().range)
        },
        { stdoutIsContent: () => true }
      )
    )
}

/** Writes a file, or a range of it, to stdout with backpressure. */
export async function writeContent(
  session: Session,
  { what, cid, getBlock }: OpenedPath,
  range?: ByteRange
): Promise<void> {
  const { type, size = 0 } = await stat(cid, getBlock)
  if (type !== 'file') {
    const typed = operand(what)
    throw new CairnError('BAD_REQUEST', `${what} is a ${type}, not a file`, {
      hint: type === 'directory' ? `cairn ls ${typed} · cairn get ${typed}` : `cairn get ${typed}`
    })
  }
  for await (const chunk of readFile(cid, getBlock, window(range, size))) await session.out.bytes(chunk)
}

function window(range: ByteRange | undefined, size: number): { offset?: number; length?: number } {
  if (range === undefined) return {}
  if ('last' in range) return { offset: Math.max(0, size - range.last) }
  const { start, end } = range
  return end === undefined ? { offset: start } : { offset: start, length: end - start + 1 }
}
