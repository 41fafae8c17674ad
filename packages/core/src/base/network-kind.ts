/**
 * The kinds of network. Two independent choices define them: who may join, and who owns the data.
 *
 *                    nodes trust each other    each person owns their data
 *     by invite      private                   friends
 *     anyone         open                      public
 *
 * Code asks the question that it depends on, and never for the kind. Seats and leases are a third question:
 * only a network with `rules` has them.
 */

export interface NetworkChoices {
  /** Anyone may join. Otherwise a node needs an invite, is listed on the roster, and can be expelled. */
  readonly open: boolean
  readonly personal?: boolean | undefined
}

export type NetworkKind = 'private' | 'open' | 'friends' | 'public'

/**
 * Whether each person owns their data and trusts no other. Content is then encrypted by default, the recovery
 * phrase carries the ownership, and quotas apply.
 */
export function isPersonal({ personal }: NetworkChoices): boolean {
  return personal === true
}

/** Whether all nodes have one owner, and share names, credentials and settings. */
export function hasOneOwner(network: NetworkChoices): boolean {
  return !network.open && !isPersonal(network)
}

/** For messages only. */
export function networkKind(network: NetworkChoices): NetworkKind {
  if (isPersonal(network)) return network.open ? 'public' : 'friends'
  return network.open ? 'open' : 'private'
}
