/** The oldest Cairn version whose nodes this client can use. */
import { CairnError } from '@cairn/core'

const OLDEST = '0.6.0'
const OLDER = /^0\.[0-5]\./

/** Only a node's own description states its version. @throws CairnError WRONG_VERSION */
export function checkNodeVersion({ name, version }: { name: string; version: string }): void {
  if (!OLDER.test(version)) return
  const message = `node ${name} runs Cairn ${version}, but this client needs ${OLDEST} or later`
  throw new CairnError('WRONG_VERSION', message, {
    hint: 'stop all nodes of its network, install this version on each machine, and start them again'
  })
}
