/** Expulsion of the identity that `cairn key replace` has retired. Until then its key admits a thief. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { allPeers } from '../health/all-peers.ts'
import { FORMER_IDENTITY, formerIdentity } from '../home/replace-identity.ts'
import type { Shell } from '../shell/shell.ts'
import { type ExpelDeps, privateNetworkOf, replaceSecret } from './expel.ts'

/** The pause between attempts, ms. The first waits for the connections of a start. */
const RETRY_MS = 3_000

type FormerIdentityDeps = ExpelDeps & Pick<Shell, 'network' | 'during'>

/** Returns the function that stops the attempts. */
export async function expelFormerIdentity(shell: FormerIdentityDeps): Promise<() => void> {
  const former = await formerIdentity(shell.home)
  if (former === undefined) return () => {}
  const attempt = async (): Promise<void> => {
    const { online, offline } = allPeers(shell)
    // A revocation that no other member has helped to draw up could lock some out.
    if (online.length === 0 && offline.some((id) => id !== former)) return void timer.refresh()
    if (!privateNetworkOf(shell).gatekeeper.admission().expelled.has(former))
      await replaceSecret(shell, former, { force: true })
    await rm(join(shell.home.path, FORMER_IDENTITY))
  }
  const timer = setTimeout(() => {
    shell.during(attempt()).catch((error: unknown) => {
      if (!CairnError.is(error, 'BUSY'))
        shell.log('warn', `the former key of this node is not expelled yet: ${asCairnError(error).message}`)
      timer.refresh()
    })
  }, RETRY_MS).unref()
  return () => clearTimeout(timer)
}
