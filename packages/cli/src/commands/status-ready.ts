/** `cairn status --ready`: the local node's `/readyz` as an exit code, for images without an HTTP client. */
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { EXIT } from '../output/failure.ts'
import { safe } from '../output/format.ts'
import { findTargets } from '../session/home.ts'
import type { GlobalOptions, Session } from '../session/session.ts'

/** Above the time that the node gives its checks, and below that of the image's health check, ms. */
const ANSWER_MS = 15_000

export async function reportReadiness({ home, out, signal }: Session, command: Command): Promise<number> {
  if (command.args.length > 0 || command.optsWithGlobals<GlobalOptions>().node !== undefined) {
    throw new CairnError('BAD_REQUEST', '--ready checks the local node, and takes no CID or --node', {
      hint: 'request /readyz from a remote node'
    })
  }
  const [target] = await findTargets(home, [])
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)])
  const response = await fetch(`${target?.url}/readyz`, { signal: deadline }).catch((cause: unknown) => {
    signal.throwIfAborted()
    throw new CairnError('UNREACHABLE', `the node in ${home} does not answer`, {
      cause,
      hint: 'check its log'
    })
  })
  const reason = ((await response.json()) as { error?: { message: string } }).error?.message
  out.report({ ready: response.ok, reason }, () =>
    response.ok ? 'READY' : `NOT READY  ${safe(reason ?? '')}`
  )
  return response.ok ? EXIT.ok : EXIT.underReplicated
}
