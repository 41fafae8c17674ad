/** The keys of the siblings that this node has found (`sibling-search.ts`), saved in its data directory. */
import type { Claimer } from '../home/claim-signer.ts'
import { cryptoOf, type Identity } from '../home/identity.ts'
import type { Siblings } from '../shell/people.ts'
import type { Shell } from '../shell/shell.ts'
import { readSiblings, saveSibling } from './key-escrow.ts'

const signerOf = (key: Identity): Claimer => ({ id: key.id, crypto: cryptoOf(key), shared: false })
const sorted = (signers: Claimer[]): Claimer[] => signers.sort((a, b) => (a.id < b.id ? -1 : 1))

export async function openSiblings({ home, network }: Pick<Shell, 'home' | 'network'>): Promise<Siblings> {
  let signers = network.personal ? sorted((await readSiblings(home.path)).map(signerOf)) : []
  return {
    signers: () => signers,
    async add(key) {
      await saveSibling(home.path, key)
      signers = sorted([...signers, signerOf(key)])
    }
  }
}
