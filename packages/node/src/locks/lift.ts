/** `cairn backup unlock`: a second person ends somebody's locks, so that their space can be freed. */
import {
  activeLocksOf,
  CairnError,
  keysOfOwner,
  type LockChain,
  liftOf,
  lockedChains,
  type PeerId,
  signUnlock,
  toHex
} from '@cairn/core'
import type { LiftedLocks } from '../api/locks.ts'
import { isCalled } from '../health/node-selectors.ts'
import { type OwnKeysDeps, ownKey } from '../shell/own-keys.ts'
import type { Shell } from '../shell/shell.ts'
import type { LockExchange } from './exchange.ts'
import type { LockState } from './state.ts'

type LiftDeps = OwnKeysDeps & Pick<Shell, 'network' | 'crypto' | 'nameOf' | 'log'>

export async function liftLocks(
  shell: LiftDeps,
  { state, exchange }: { state: LockState; exchange: LockExchange },
  node: string
): Promise<LiftedLocks> {
  await exchange.pull()
  const table = state.table()
  const chains = chainsOfPerson(shell, state, node)
  if (chains.some(({ owner }) => ownKey(shell, owner) !== undefined)) {
    throw new CairnError('FORBIDDEN', 'you cannot lift your own locks, or a thief could too', {
      hint: 'ask a friend to run this command on their machine'
    })
  }
  const locks = chains.flatMap((chain) => activeLocksOf(table, chain, state.nodesOfPerson))
  const states = new Set(locks.map(({ state }) => toHex(state.root))).size
  const unlocks = chains.map((chain) => signUnlock(liftOf(table, chain), shell.network.id, shell.crypto))
  await state.learn(unlocks)
  shell.log('info', `lifted the locks on the backups of ${node}`)
  const refusing = await exchange.push(unlocks)
  return { states, refusedBy: refusing.map(shell.nameOf) }
}

/** The chains with a locked state. */
function chainsOfPerson({ nameOf }: LiftDeps, state: LockState, node: string): LockChain[] {
  const locked = lockedChains(state.table())
  const keysOf = (chain: LockChain): PeerId[] => [...keysOfOwner(chain, state.nodesOfPerson)]
  const matches = new Set(locked.flatMap(keysOf).filter((id) => isCalled({ id, name: nameOf(id) }, node)))
  const [id] = matches
  if (id === undefined) {
    throw new CairnError('NOT_FOUND', `no locked backup belongs to a machine named ${node}`, {
      hint: 'cairn peers lists the machines'
    })
  }
  // A lock's list of siblings is unproven, so it selects a chain only if no chain is the machine's own.
  const owned = locked.filter(({ owner }) => state.nodesOfPerson(id).includes(owner) || owner === id)
  const chains = owned.length > 0 ? owned : locked.filter((chain) => keysOf(chain).includes(id))
  if ([...matches].every((one) => chains.some((chain) => keysOf(chain).includes(one)))) return chains
  throw new CairnError('BAD_REQUEST', `machines of several persons are named ${node}`, {
    hint: `give one of their ids: ${[...matches].join(', ')}`
  })
}
