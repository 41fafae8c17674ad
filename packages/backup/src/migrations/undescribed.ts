/**
 * What is known of the states that Cairn versions up to 0.6.0 saved, which have no description. Those
 * versions kept a few facts in the record of the backup's name. Each fact only ever makes Cairn more careful.
 */
import { resolve } from 'node:path'
import { type GetBlock, resolvePath } from '@cairn/blocks'
import { pathBelow } from '@cairn/blocks/node'
import type { Ref } from '@cairn/client'
import { openBackupRecord } from '@cairn/client/internal'
import { undefinedOn } from '../api/errors.ts'
import { nodeOf } from '../files/earlier-tree.ts'
import type { Mount } from '../files/mounts.ts'
import { commonParent } from '../files/sources.ts'

type Metadata = Ref['metadata']

/** The last characters of the CIDs of up to 64 incomplete states. */
const INCOMPLETE = 'backup.incomplete'
const SUFFIX_CHARS = 7
const SUFFIXES_MAX = 64

export function isListedIncomplete(root: NonNullable<Ref['root']>, metadata: Metadata | undefined): boolean {
  return metadata?.[INCOMPLETE]?.split(' ').includes(`${root}`.slice(-SUFFIX_CHARS)) === true
}

/** Lists the replacement of a listed state too. In a full list it takes the place of the original. */
export function withIncompleteReplacement(
  metadata: Metadata,
  roots: Record<'original' | 'replacement', NonNullable<Ref['root']>>
): Metadata {
  const [original, replacement] = [roots.original, roots.replacement].map((root) =>
    `${root}`.slice(-SUFFIX_CHARS)
  )
  const others =
    metadata[INCOMPLETE]?.split(' ').filter((one) => one !== original && one !== replacement) ?? []
  return { ...metadata, [INCOMPLETE]: [...others, replacement, original].slice(0, SUFFIXES_MAX).join(' ') }
}

/** The metadata entries that an update of the name must keep for `isListedIncomplete`. */
export function incompleteListIn(metadata: Metadata | undefined): [string, string][] {
  return Object.entries(metadata ?? {}).filter(([key]) => key === INCOMPLETE)
}

/** The mount points of the last such run. Undefined if it recorded none. */
export async function recordedMounts(
  metadata: Metadata | undefined,
  secret: Uint8Array | undefined
): Promise<Mount[] | undefined> {
  const record = await openBackupRecord<{ mounts: string[] }>(metadata, secret)
  return record?.mounts?.map((path) => ({ path }))
}

/** The paths of the last run within this state's tree. Undefined unless it appears to have those too. */
export async function recordedSources(
  root: NonNullable<Ref['root']>,
  { sources, settings }: { sources?: string[] | undefined; settings: { preserve?: boolean } },
  getBlock: GetBlock
): Promise<string[][] | undefined> {
  const inTree = sources?.map((path) => pathBelow(commonParent(sources), resolve(path)) ?? [])
  for (const path of inTree ?? []) {
    const cid = await resolvePath(root, path.join('/'), getBlock).catch(undefinedOn('NOT_FOUND'))
    // The folders above the paths of a run have no attributes.
    const node = cid && (await nodeOf(cid, getBlock))
    if (node === undefined || (node.attributes === undefined && settings.preserve !== false)) return undefined
  }
  return inTree
}
