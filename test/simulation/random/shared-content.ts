/**
 * Files that the user and a friend both store, unencrypted, so that each block has the claims of two persons.
 * Neither may count a copy that only the other's claim protects.
 */
import type { NodeStatus } from '@cairn/client'
import type { Content } from '../oracle/census.ts'
import type { Host } from '../scenario/host.ts'
import { checkStatus } from './administration.ts'
import { tryCommand } from './commands.ts'
import { promisedBy, send, storeFolder } from './folders.ts'
import { collectEverywhere } from './retention.ts'
import { isEverybodyOn, membersOf, type Run } from './run.ts'
import { type FriendWork, SHARED } from './steps.ts'
import { updateFolder } from './update-folder.ts'
import { drawFiles } from './user-folder.ts'
import type { Writer } from './write.ts'

/** The name under which the friend stores them. */
export const FRIENDS_COPY = 'our-trip'

/** Enough for some to have all their holders among any three of six nodes. */
const FILES = drawFiles(
  SHARED,
  Array.from({ length: 40 }, (_, i) => `f${i}`)
)

export async function putShared(writer: Writer): Promise<void> {
  const foreign = writer.run.sharingFriend?.id
  await storeFolder(writer, SHARED, FILES, {
    isEncrypted: false,
    isOwnClaim: ({ signer }) => signer !== foreign
  })
}

export async function playFriendWork(run: Run, { type }: FriendWork, label: string): Promise<void> {
  switch (type) {
    case 'friend-stores':
      return await storeAsFriend(run, label)
    case 'friend-removes':
      if (!run.sharingFriend?.host.isRunning) return
      run.oracle.ledger.release(({ name }) => name === FRIENDS_COPY)
      return void (await tryCommand(run.sharingFriend.host, `rm ${FRIENDS_COPY} --permanent`))
    case 'friend-collects':
      return await collectEverywhere(run)
    case 'friend-asks': {
      const last = membersOf(run).findLast(({ isRunning }) => isRunning)
      return last && (await checkStatus(run, last))
    }
  }
}

/** One who offers space, and so has a quota. The third node may be the user's second machine. */
function friendOf({ roles }: Run): Host {
  return roles.at(roles[0]!.plan.capacity === '0' ? -1 : 0)!.host
}

async function storeAsFriend(run: Run, label: string): Promise<void> {
  const { oracle } = run
  const host = friendOf(run)
  if (!host.isRunning) return
  const { id } = await host.api<NodeStatus>('/v1/status')
  run.sharingFriend = { host, id }
  const content: Content = { files: FILES, isOwnClaim: ({ signer }) => signer === id }
  updateFolder(host, `/${FRIENDS_COPY}`, FILES)
  oracle.beginUpload({ label, content })
  const outcome = await send({ run, host, label }, `put /${FRIENDS_COPY} --name ${FRIENDS_COPY}`, content)
  const promised = promisedBy(outcome, run.network.replicas)
  if (promised === undefined) return
  oracle.checkUpload(FRIENDS_COPY, { label, content }, promised)
  const state = { type: 'name state', label, name: FRIENDS_COPY, owner: host, content } as const
  oracle.ledger.add(state, { isRecordReplicated: isEverybodyOn(run) })
}
