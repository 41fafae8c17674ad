/** Input of a secret, which must appear neither in the arguments nor on the screen. */
import { createInterface } from 'node:readline'
import { buffer } from 'node:stream/consumers'
import { decodeText } from '@cairn/blocks'
import type { Session } from './session.ts'

/** All of a pipe, or one line of a terminal, without echo. Empty if the user gives up. */
export async function readHidden({ out, signal }: Session, prompt: string): Promise<string> {
  const { stdin, stderr } = out.streams
  if (stdin.isTTY !== true) return decodeText(await buffer(stdin), { what: 'stdin' })
  // Terminal mode turns the echo off, and there is no output for readline's own.
  const lines = createInterface({ input: stdin, terminal: true, signal })
  stderr.write(prompt)
  try {
    for await (const line of lines) return line
    return ''
  } finally {
    lines.close()
    stderr.write('\n')
  }
}
