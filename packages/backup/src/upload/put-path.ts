/** `cairn put`: the upload of one path that is no backup, and its CID without an upload. */
import { createCdc, fileBlocks, treeBlocks } from '@cairn/blocks'
import { walkPath } from '@cairn/blocks/fs'
import { omitUndefined } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { selectFiles } from '../files/file-selection.ts'
import { checkNotOwn } from '../files/own-directories.ts'
import { sourcesOf } from '../files/sources.ts'
import { retainedStates, warnOfExposedKeys } from '../migrations/exposed-keys.ts'
import { digestsToReadAhead } from './put.ts'
import { type Uploaded, type UploadOptions, uploadSources } from './upload.ts'

/** Checks the path before the caller creates anything, and returns the function that uploads it. */
export async function preparePut(
  context: Context,
  path: string
): Promise<(options: UploadOptions) => Promise<Uploaded>> {
  const sources = sourcesOf([path])
  await checkNotOwn(sources, context.home)
  return async (options) => {
    const uploaded = await uploadSources(context, sources, options)
    const { result, selection } = uploaded
    const states = result.ref === undefined ? [] : retainedStates(result.ref)
    await warnOfExposedKeys(context, states, { root: path, found: selection.dataDirectories() })
    return uploaded
  }
}

/** The blocks that an unencrypted put would store. The generator returns their root. */
export async function blocksOfPut(
  { home }: Context,
  path: string,
  { hash, chunker, input, ...flags }: Omit<UploadOptions, 'ack'>
) {
  await checkNotOwn(sourcesOf([path]), home)
  const { how } = selectFiles({ ...flags, strict: true }, { home })
  const options = omitUndefined({ hash, chunker: chunker === 'cdc' ? createCdc().chunker() : undefined })
  return input === undefined
    ? treeBlocks(walkPath(path, { ...how, atOnce: true, readAhead: digestsToReadAhead([], hash) }), options)
    : fileBlocks(input, options)
}
