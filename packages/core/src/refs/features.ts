/**
 * Feature negotiation in a private network. A node gossips its features as build metadata of its version,
 * such as `0.2.0+d`, which every release forwards unchanged. A feature may be used once all nodes of the
 * roster are known to have it, online or not. The answer can turn false again when an older node joins.
 */
import type { PeerId } from '../base/block.ts'
import type { Membership } from '../membership/state.ts'

/** The features of 0.2.0. Every admitted peer has them, but nodes of 0.2.0 wait for their letters. */
const BASELINE = {
  'bucket-deltas': 'd',
  'bucket-rules': 'r',
  'name-directory': 'n',
  expulsion: 'x',
  'inline-commits': 'i'
} as const

/** One letter each, because a gossiped version has at most 20 characters. A letter is never reused. */
const FEATURES = {
  ...BASELINE,
  'voter-marks': 'v',
  'bucket-log': 'g',
  'claim-groups': 'b',
  'fingerprint-sums': 'f',
  'collection-horizon': 'h',
  'unsigned-claims': 'p',
  'lost-objects': 'l',
  compression: 'z',
  // The last character that fits. It stands for the whole protocol of 0.4.0.
  'delivery-reports': '4'
} as const
export type Feature = keyof typeof FEATURES

/** The version that a node of this release gossips. @param withheld a feature that is not ready yet */
export function withFeatures(release: string, withheld?: Feature): string {
  const letters = Object.entries(FEATURES).map(([feature, letter]) => (feature === withheld ? '' : letter))
  return `${release}+${letters.join('')}`
}

/** A gossiped version as it is shown to users. */
export function withoutFeatures(version: string): string {
  return version.split('+')[0] as string
}

export function hasFeature(version: string, feature: Feature): boolean {
  return version.split('+')[1]?.includes(FEATURES[feature]) === true
}

interface Network {
  refs: { roster: { nodes: ReadonlyMap<PeerId, unknown> } | undefined }
  membership: Pick<Membership, 'table'>
}

/** False in a network without a roster, and while a node has not been heard of since this one started. */
export function allNodesSupport({ refs: { roster }, membership }: Network, feature: Feature): boolean {
  if (roster === undefined) return false
  const { known } = membership.table
  // A node that is leaving is off the roster, but still serves.
  const leaving = [...known].flatMap(([id, { member }]) => (member.state === 'leaving' ? [id] : []))
  return [...roster.nodes.keys(), ...leaving].every((id) =>
    hasFeature(known.get(id)?.member.version ?? '', feature)
  )
}
