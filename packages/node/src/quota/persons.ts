/** The exchange of proofs from which holders learn the nodes of each person (core's `seats/persons.ts`). */
import {
  type Decoded,
  fixed,
  linkSiblings,
  list,
  type PeerId,
  type Persons,
  peerIdCodec,
  SIBLINGS_MAX,
  SIGNATURE_BYTES,
  siblingStatement,
  struct
} from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import type { Quotas } from '../shell/people.ts'
import { type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'

type PersonsDeps = QueryDeps & Pick<Shell, 'network' | 'crypto' | 'siblings'>

const proofsCodec = list(struct({ id: peerIdCodec, signature: fixed(SIGNATURE_BYTES) }), SIBLINGS_MAX)
/** The time that a sibling may take to find the sender's key, ms. A silent node delays a listing by 2 s. */
const SEARCH_MS = 3_000
const SIBLINGS = { subject: 'siblings', request: proofsCodec, response: proofsCodec, workMs: SEARCH_MS }
type Proofs = Decoded<typeof proofsCodec>

export interface KnownPersons extends Pick<Quotas, 'exchangeSiblings' | 'onProofs'> {
  readonly persons: Persons
  /** Changes whenever `persons` does. */
  version(): number
}

/** @param persons those that the previous run knew */
export function createPersons(shell: PersonsDeps, persons: Persons = new Map()): KnownPersons {
  /** The core knows only the siblings that were proven in this run. */
  const proven: Persons = new Map()
  let version = 0
  let signed: Proofs = []
  let onProofs: Parameters<Quotas['onProofs']>[0] | undefined
  const ownProofs = (): Proofs => {
    const { id: self, network, siblings } = shell
    const signers = siblings.signers()
    if (signed.length !== signers.length) {
      const statement = siblingStatement(network.id, self)
      signed = signers.map(({ id, crypto }) => ({ id, signature: crypto.sign(statement) }))
    }
    return signed
  }
  const learn = async (node: PeerId, proofs: Proofs): Promise<void> => {
    const { network, crypto } = shell
    const statement = siblingStatement(network.id, node)
    if (!proofs.every(({ id, signature }) => crypto.verify(id, statement, signature))) return
    const siblings = proofs.map(({ id }) => id)
    if (linkSiblings(persons, node, siblings)) version++
    if (linkSiblings(proven, node, siblings)) shell.dispatch({ type: 'ref-siblings', node, siblings })
    await onProofs?.([node, ...siblings])
  }
  serveQuery(shell, SIBLINGS, async (theirs, from) => {
    await learn(from, theirs)
    return ownProofs()
  })
  const exchange = async (peers: readonly PeerId[]): Promise<void> => {
    await learn(shell.id, ownProofs())
    const { answers } = await queryNodes(shell, SIBLINGS, ownProofs(), peers)
    for (const [peer, theirs] of answers) await learn(peer, theirs)
  }
  return {
    persons,
    version: () => version,
    onProofs(listener) {
      onProofs = listener
    },
    exchangeSiblings: (peers) =>
      exchange(peers).catch((error: unknown) => {
        const { code, message } = asCairnError(error)
        if (code !== 'UNREACHABLE') shell.log('warn', `could not exchange the proofs of siblings: ${message}`)
      })
  }
}
