/** Confirmation of a costly or destructive command. Without a terminal, only `--yes` confirms. */
import { createInterface } from 'node:readline/promises'
import { CairnError } from '@cairn/core'
import type { Session } from './session.ts'

/** @throws CairnError BAD_REQUEST if there is no terminal, or the answer is no */
export async function confirm({ out, signal }: Pick<Session, 'out' | 'signal'>, cost: string): Promise<void> {
  const { stdin, stderr } = out.streams
  if (stdin.isTTY !== true || out.json) {
    throw new CairnError('BAD_REQUEST', `this must be confirmed: ${cost.replaceAll('\n', ' ')}`, {
      hint: 'run it again with --yes'
    })
  }
  const lines = createInterface({ input: stdin, output: stderr })
  try {
    const answer = await lines.question(`${cost}\nContinue? [y/N] `, { signal })
    if (!/^y(es)?$/i.test(answer.trim())) throw new CairnError('BAD_REQUEST', 'nothing was changed')
  } finally {
    lines.close()
  }
}
