/** The owner in a request's path or query. */
import { CairnError, isLikePeerId, type PeerId } from '@cairn/core'

/** `self` is the node's own key. @throws CairnError BAD_REQUEST */
export function parseOwner(owner: string, self: PeerId): PeerId {
  if (owner === 'self') return self
  if (isLikePeerId(owner)) return owner
  throw new CairnError('BAD_REQUEST', 'the owner is not the id of an Ed25519 key', {
    hint: 'use self for the key of the node, or an id such as 12D3KooW…'
  })
}
