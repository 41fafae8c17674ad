/**
 * Compares the listings of names, objects and versions with the oracle's histories, and counts the copies of
 * each bucket's index. A sync tool deletes what a listing leaves out.
 */
import { Violation } from '../oracle/violation.ts'
import type { Host } from '../scenario/host.ts'
import { rowsOf } from './json-rows.ts'
import type { Run } from './run.ts'
import { EXPIRING_PREFIX, VERSIONED_BUCKET } from './steps.ts'

const fieldOf = (xml: string, name: string) => new RegExp(`<${name}>(.*?)</${name}>`).exec(xml)?.[1]

/** The targets of a bucket's objects, or of its versions and delete markers. One page has them all. */
export async function listTargets(host: Host, bucket: string): Promise<string[]> {
  const isVersioned = bucket === VERSIONED_BUCKET
  const { body } = await host.s3('GET', `/${bucket}?${isVersioned ? 'versions' : 'list-type=2'}`)
  return [...`${body}`.matchAll(/<(Contents|Version|DeleteMarker)>.*?<\/\1>/g)].map(
    ([xml]) =>
      `${bucket}/${fieldOf(xml, 'Key')}${isVersioned ? `?versionId=${fieldOf(xml, 'VersionId')}` : ''}`
  )
}

/** Call it when the network is HEALTHY, and everything has been read since the last write. */
export async function checkListings({ oracle, buckets }: Run, host: Host): Promise<void> {
  const refs = rowsOf<{ name: string; root?: string }>((await host.cairn('ref ls --json')).stdout)
  const rootOf = (name: string) => refs.find((ref) => ref.name === name && ref.root)?.root
  const listed = new Set(refs.flatMap(({ name, root }) => (root ? name : [])))
  for (const bucket of buckets) {
    const root = rootOf(bucket)
    if (root === undefined) throw new Violation('listings are complete', `the bucket ${bucket} is not listed`)
    const targets = await listTargets(host, bucket)
    for (const target of targets) listed.add(target)
    // A version without an answer has no known id, and an expired object is no longer followed.
    const mayBeUnknown = (target: string) => bucket === VERSIONED_BUCKET || target.includes(EXPIRING_PREFIX)
    const unknown = targets.find((target) => !oracle.histories.has(target) && !mayBeUnknown(target))
    if (unknown !== undefined) throw new Violation('listings are complete', `${unknown} was never written`)
    oracle.checkBucket(bucket, root)
    // Internal buckets may have the same root as an empty one.
    if (targets.length > 0) oracle.track(`the bucket ${bucket}`, root)
  }
  for (const [target, { latest }] of oracle.histories) {
    if (latest.some(({ content }) => (content !== undefined) === listed.has(target))) continue
    const problem = listed.has(target) ? 'is listed after its removal' : 'is not listed'
    throw new Violation('listings are complete', `${target} ${problem}`)
  }
}
