/**
 * Replacement of a stopped node's keys after a theft. Each of a person's machines has the node keys of all
 * the others, so a new encryption key alone would leave the thief the right to remove new backups.
 *
 * The node keeps its blocks, settings and schedules, and returns as a new member. Its identity changes last,
 * so an interrupted replacement can be repeated, and the new identity never meets an old key.
 */
import { rename } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError, type PeerId, recordJoin } from '@cairn/core'
import { privateKeyToProtobuf } from '@libp2p/crypto/keys'
import {
  makeDirectory,
  readdirIfExists,
  readIfExists,
  syncDirectory,
  writeAtomically
} from '../base/files.ts'
import { openGatekeeper } from './gatekeeper.ts'
import { type Home, openHome } from './home.ts'
import { isPeerId, openIdentity } from './identity.ts'
import { isAmongFriends } from './network.ts'

/** The entries of a data directory that hold an old key, or what was signed, voted or counted with one. */
const RETIRED = new Set([
  ...['keys', 'siblings', 'key-names', 'refs', 'references', 'links.json', 'credential-blocks'],
  ...['uploads', 'given-up', 'deferred-claims', 'claim-backlog', 'replica-changes', 'sweep', 'crowded'],
  ...['inventories', 'accounts.json', 'loss-history.json', 'cache', 'tree-cache']
])
/** It exists until the node has expelled that identity. */
export const FORMER_IDENTITY = 'former-identity'
const VERSION = 1

/** Returns the folder that has the old keys. @throws CairnError LOCKED, BAD_REQUEST */
export async function replaceIdentity(path: string): Promise<string> {
  const home = await openHome(path)
  try {
    const network = await home.network()
    if (network === undefined || !isAmongFriends(network)) throw notAmongFriends()
    const retired = join(home.path, 'retired', home.identity.id)
    await makeDirectory(retired)
    await moveEntries(home.path, retired, (name) => RETIRED.has(name))
    // A schedule without its earlier runs is due at once.
    await moveEntries(join(home.path, 'backups'), retired, (name) => /\.(runs|pending)$/.test(name))
    await writeAtomically(join(retired, 'identity.key'), privateKeyToProtobuf(home.identity.privateKey))

    const next = join(home.path, 'identity.next')
    await admit(home, network.id, (await openIdentity(next)).id)
    await writeAtomically(join(home.path, FORMER_IDENTITY), `${VERSION}\n${home.identity.id}\n`)
    await rename(next, join(home.path, 'identity.key'))
    await syncDirectory(home.path)
    return retired
  } finally {
    await home.release()
  }
}

export function notAmongFriends(): CairnError {
  return new CairnError('BAD_REQUEST', 'only a node in a network of friends can replace its keys this way', {
    hint: 'for other networks, follow "A machine is stolen" in docs/operate/disaster-recovery.md'
  })
}

async function moveEntries(from: string, to: string, isMoved: (name: string) => boolean): Promise<void> {
  const names = (await readdirIfExists(from)).filter(isMoved)
  for (const name of names) await rename(join(from, name), join(to, name))
  if (names.length > 0) for (const folder of [to, from]) await syncDirectory(folder)
}

/** Before the first expulsion the founding secret admits any node, and there is no ledger. */
async function admit(home: Home, network: string, id: PeerId): Promise<void> {
  const gatekeeper = await openGatekeeper(home, network, { readmits: true })
  await gatekeeper.update((admission, context) => {
    const [current] = admission.current
    return current === undefined ? admission : recordJoin(admission, { id, under: current.id }, context)
  })
}

/** The identity that this node has replaced, and must still expel. */
export async function formerIdentity({ path, identity }: Home): Promise<PeerId | undefined> {
  const [, id = ''] = `${(await readIfExists(join(path, FORMER_IDENTITY))) ?? ''}`.split('\n')
  return isPeerId(id) && id !== identity.id ? id : undefined
}
