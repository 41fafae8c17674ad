/** Wiring of a private network's shared tokens and sign-in codes to a running node. */
import { bool, struct, text } from '@cairn/core'
import { peersOf } from '../health/peer-list.ts'
import { sealingSecrets } from '../home/gatekeeper.ts'
import { type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import { type CredentialStoreOptions, createCredentialStore, isInMajority } from './credential-store.ts'
import type { SharedAccess } from './registry.ts'

type SharedAccessDeps = QueryDeps &
  Pick<
    Shell,
    | 'home'
    | 'sleep'
    | 'sleepers'
    | 'network'
    | 'privateNetwork'
    | 'id'
    | 'refs'
    | 'claimer'
    | 'crypto'
    | 'store'
    | 'reads'
    | 'events'
  >

/** A code has up to 64 characters of UTF-8. The wait is long, because a timeout wastes the code. */
const USE_CODE = {
  subject: 'sign-in-code/1',
  request: struct({ code: text(256) }),
  response: bool,
  workMs: 7_000
}

/** Undefined unless all nodes have one owner. */
export function sharedAccessOf(
  shell: SharedAccessDeps,
  options: CredentialStoreOptions
): SharedAccess | undefined {
  const { privateNetwork, network } = shell
  const { secret } = network
  if (!shell.claimer.shared || privateNetwork === undefined || secret === undefined) return undefined
  return {
    store: createCredentialStore({ ...options, isInMajority: () => isInMajority(peersOf(shell)) }),
    secret: () => sealingSecrets(privateNetwork.gatekeeper, secret)[0] as string,
    shareCodes(codes) {
      serveQuery(shell, USE_CODE, ({ code }) => codes.use(code) !== undefined)
      return async (code) =>
        [...(await queryNodes(shell, USE_CODE, { code })).answers.values()].includes(true)
    }
  }
}
