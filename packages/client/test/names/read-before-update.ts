import { CairnError, type PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { currentRef } from '../../src/names/read-before-update.ts'
import type { RefState, Refs } from '../../src/names/ref-types.ts'

const [OWN, SHARED] = ['own', 'shared'] as unknown as [PeerId, PeerId]

/** Names of a node and of its network, by owner; `removed` ones have a record and no root. */
function refsOf(names: Partial<Record<string, 'there' | 'removed'>>) {
  const requested: (string | undefined)[] = []
  const get = async (name: string, { owner }: { owner?: string } = {}): Promise<RefState> => {
    requested.push(owner)
    const whose = [owner, `${SHARED}`].find((one) => one !== undefined && names[one] !== undefined)
    if (whose === undefined) throw new CairnError('NOT_FOUND', `nothing is called ${name}`)
    return { owner: whose, root: names[whose] === 'there' ? {} : undefined } as unknown as RefState
  }
  const refs: Pick<Refs, 'get' | 'owners'> = { get, owners: async () => [OWN, SHARED] }
  return { refs, requested }
}

const now = suite('read before update')

now('a read before an update does not search the names of other nodes', async () => {
  const cases = [
    [{}, undefined],
    [{ own: 'there', shared: 'there' }, 'own'],
    [{ shared: 'there' }, 'shared'],
    [{ own: 'removed', shared: 'there' }, 'shared'],
    [{ own: 'removed' }, 'own']
  ] as const
  for (const [names, owner] of cases) {
    const { refs, requested } = refsOf(names)
    assert.is((await currentRef(refs, 'photos', undefined))?.owner, owner)
    assert.ok(
      requested.every((one) => one !== undefined),
      'without an owner all names are searched'
    )
  }
})

now.run()
