/**
 * The build metadata of a gossiped version, such as `0.4.0+drnxivgbfhplz4`: a letter for each feature, and
 * then the protocol level (`membership/protocol-level.ts`). Nodes read only the level and the letter `f`,
 * which a node withholds while it cannot compute fingerprint sums.
 */
import type { PeerId } from '../base/block.ts'
import type { Membership } from '../membership/state.ts'

/** One character each, because a gossiped version has at most 20. */
const FEATURES = {
  'bucket-deltas': 'd',
  'bucket-rules': 'r',
  'name-directory': 'n',
  expulsion: 'x',
  'inline-commits': 'i',
  'voter-marks': 'v',
  'bucket-log': 'g',
  'claim-groups': 'b',
  'fingerprint-sums': 'f',
  'collection-horizon': 'h',
  'unsigned-claims': 'p',
  'lost-objects': 'l',
  compression: 'z',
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

/** @deprecated Every peer that is admitted has all features but `fingerprint-sums`. */
export function allNodesSupport({ refs: { roster }, membership }: Network, feature: Feature): boolean {
  if (roster === undefined) return false
  const { known } = membership.table
  // A node that is leaving is off the roster, but still serves.
  const leaving = [...known].flatMap(([id, { member }]) => (member.state === 'leaving' ? [id] : []))
  return [...roster.nodes.keys(), ...leaving].every((id) =>
    hasFeature(known.get(id)?.member.version ?? '', feature)
  )
}
