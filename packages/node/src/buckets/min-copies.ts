/**
 * The buckets as S3 and the file server use them: a write fails unless it gets the network's minimum number
 * of copies, and a delete never does. This node refuses what it knows to be hopeless before it takes a body.
 * The writers of the blocks enforce the minimum: this node for a direct upload, the bucket's leader for the
 * rest.
 */
import { isDeepStrictEqual } from 'node:util'
import type { BucketSettings, Buckets, Change, CreateOptions } from '../api/buckets.ts'
import type { UploadTarget } from '../api/files.ts'
import { type MinCopiesDeps, shortageError } from '../blocks/min-copies.ts'
import type { Shell } from '../shell/shell.ts'
import { type SettingsDeps, updateSettings } from './settings.ts'

export interface MinCopiesParts {
  readonly buckets: Buckets
  readonly settings: SettingsDeps
  /** The bucket's replication factor, if this node knows it. */
  knownReplicas(name: string): number | undefined
  create(name: string, options: CreateOptions | undefined, minCopies: boolean): Promise<boolean>
}

export function bucketsWithMinCopies(
  shell: MinCopiesDeps & Pick<Shell, 'network'>,
  { buckets, settings, knownReplicas, create }: MinCopiesParts
): Buckets {
  const seemsShort = (name: string): boolean =>
    shortageError(shell, knownReplicas(name) ?? shell.network.replicas) !== undefined

  const change: Buckets['change'] = async (name, changes) => {
    if (changes.every(isDelete)) return await buckets.change(name, changes)
    // The read comes first, because a missing bucket or quorum has another remedy.
    if (seemsShort(name)) checkCopies(shell, (await buckets.snapshot(name)).replicas)
    return await buckets.change(name, changes.map(withMinCopies))
  }

  return {
    ...buckets,
    change,
    create: (name, options) => create(name, options, true),
    async knownPlain(name) {
      const known = seemsShort(name) ? undefined : await buckets.knownPlain?.(name)
      return known && { ...known, uploadTarget: () => strictTarget(known.uploadTarget()) }
    },
    async snapshot(name, options) {
      const open = await buckets.snapshot(name, options)
      const uploadTarget = () => {
        checkCopies(shell, open.replicas)
        return strictTarget(open.uploadTarget?.())
      }
      return { ...open, uploadTarget }
    },
    updateSettings(name, update) {
      let onlyRemoves = false
      const changeSettings: Buckets['change'] = (...args) => (onlyRemoves ? buckets.change : change)(...args)
      return updateSettings({ ...settings, change: changeSettings }, name, (current) => {
        const next = update(current)
        onlyRemoves = isSubset(next, current)
        return next
      })
    }
  }
}

/** @throws CairnError TOO_FEW_REPLICAS, FULL */
export function checkCopies(
  shell: MinCopiesDeps & Pick<Shell, 'network'>,
  replicas = shell.network.replicas
): void {
  const error = shortageError(shell, replicas)
  if (error !== undefined) throw error
}

const isDelete = ({ object, amend }: Change): boolean => object === undefined && amend === undefined
const withMinCopies = <T extends object>(value: T) => ({ ...value, minCopies: true as const })
const strictTarget = (target: UploadTarget | undefined) => target && withMinCopies(target)

function isSubset(next: BucketSettings, current: BucketSettings): boolean {
  const names = Object.keys(next) as (keyof BucketSettings)[]
  return names.every((name) => isDeepStrictEqual(next[name], current[name]))
}
