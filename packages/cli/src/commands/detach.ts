/** The `-d` option of `start` and `join`: run the node in the background and return once it is ready. */
import type { Command } from 'commander'
import { isDetached, startDetached } from '../local/background.ts'
import { EXIT } from '../output/failure.ts'
import { safe } from '../output/format.ts'
import { linkServerText } from '../output/links.ts'
import { during } from '../output/progress.ts'
import type { Session } from '../session/session.ts'
import type { StartOptions } from './options.ts'

/** False in the background process itself, which has the same arguments. */
export function shouldDetach(command: Command): boolean {
  return command.opts<StartOptions>().detach === true && !isDetached()
}

/** The file to which this process logs. With `-d`, only the background process has one. */
export function logFileOf(command: Command): string | undefined {
  return shouldDetach(command) ? undefined : command.opts<StartOptions>().logFile
}

/** @param stdin text to pass to the node's stdin */
export async function detach(
  { home, out, signal }: Session,
  command: Command,
  stdin?: string
): Promise<number> {
  const args = process.argv.slice(2)
  const { logFile } = command.opts<StartOptions>()
  const start = () => startDetached(home, args, { signal, stdin, logFile })
  const {
    pid,
    url,
    s3,
    files,
    links,
    tls,
    offer,
    notes = [],
    log,
    warnings
  } = await during(out.live, 'starting the node', start)
  for (const warning of warnings) out.warn(warning)
  out.result({ pid, url, s3, tls, log, notes }, () => `running as process ${pid}, at ${url}`)
  for (const notice of notes) out.info(`Note: ${safe(notice)}`)
  if (s3 !== undefined) out.info(`S3 endpoint: ${s3} (credentials: cairn s3 keys)`)
  if (tls !== undefined) out.info(`TLS certificate: ${tls.certFile}\nSHA-256 fingerprint: ${tls.fingerprint}`)
  out.info(`Log: ${log}\nStop the node with cairn stop; start it at boot with cairn service install.`)
  if (files !== undefined) {
    out.info(`Files: ${files} (anyone who can reach it can read unencrypted content by its CID)`)
  }
  if (links !== undefined) out.info(`Share links: ${linkServerText(links)}`)
  for (const line of offer ?? []) out.info(line)
  return EXIT.ok
}
