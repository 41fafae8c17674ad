/** Warning for earlier states with the keys of a data directory, which Cairn versions up to 0.5.1 stored. */
import { realpath } from 'node:fs/promises'
import { type GetBlock, resolvePath } from '@cairn/blocks'
import { pathBelow } from '@cairn/blocks/node'
import type { Ref } from '@cairn/client'
import { rootsKept } from '@cairn/client/internal'
import { CairnError, counted, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'

/** The most states that the warning lists, and the most data directories that it searches for. */
const LISTED_MAX = 10
const DIRECTORIES_MAX = 16
/** The states that are searched at once. An estimate: one client batch. */
const READS_AT_ONCE = 32
const KEY_FILES = [['keys', 'secret'], ['identity.key']]

interface State {
  name: string
  root: NonNullable<Ref['root']>
}

/** The earlier roots that a name retains. */
export function retainedStates(ref: Ref): State[] {
  const retained = new Set(rootsKept(ref).map(String))
  return ref.history.flatMap(({ root, sequence }) =>
    root !== undefined && retained.has(`${root}`) ? [{ name: `${ref.name}@${sequence}`, root }] : []
  )
}

/**
 * @param root the folder that the states were made of
 * @param found the data directories that a walk has met in it. The one in use is searched for in any case.
 */
export async function warnOfExposedKeys(
  { home, reporter, signal, ...context }: Context,
  states: readonly State[],
  { root, found = [] }: { root: string; found?: readonly string[] }
): Promise<void> {
  if (root === '-' || states.length === 0) return
  const real = (path: string) => realpath(path).catch(() => path)
  const paths = [pathBelow(await real(root), await real(home)), ...found.map((one) => pathBelow(root, one))]
  const directories = [...new Set(paths.flatMap((path) => path?.join('/') ?? []))].slice(0, DIRECTORIES_MAX)
  if (directories.length === 0) return
  const client = await context.client()
  const getBlock: GetBlock = (cid) => client.getBlock(cid, { signal, decrypt: true })
  const [readable, encrypted, unknown] = [new Set<string>(), new Set<string>(), new Set<string>()]
  const search = async (state: State): Promise<void> => {
    for (const directory of directories) {
      for (const file of KEY_FILES) {
        try {
          await resolvePath(state.root, [directory, ...file].join('/'), getBlock)
          if (await client.content.isEncrypted(state.root, { signal })) encrypted.add(state.name)
          else readable.add(safe(`${state.name}/${directory}`))
        } catch (error) {
          if (!CairnError.is(error)) throw error
          if (error.code !== 'NOT_FOUND') unknown.add(state.name)
        }
      }
    }
  }
  for (let at = 0; at < states.length; at += READS_AT_ONCE)
    await Promise.all(states.slice(at, at + READS_AT_ONCE).map(search))
  if (readable.size > 0) reporter.warn(exposedText([...readable].sort()))
  if (encrypted.size > 0) {
    reporter.info(
      `Cairn's own keys are in ${counted(encrypted.size, 'encrypted state')}. Do not share those.`
    )
  }
  if (unknown.size > 0)
    reporter.info(`Could not search ${counted(unknown.size, 'earlier state')} for Cairn's own keys.`)
}

function exposedText(paths: readonly string[]): string {
  const more = paths.length - LISTED_MAX
  return [
    "Cairn's own keys are stored unencrypted in these earlier states:",
    ...paths.slice(0, LISTED_MAX),
    ...(more > 0 ? [`and ${more} more`] : []),
    'Whoever can read those states can decrypt your encrypted data, and act as that node.',
    'After a new backup, remove each with: cairn rm STATE --permanent',
    'The earlier states of a put expire with later updates.',
    'If anybody else could read them, replace the keys: see "Keys in earlier states" in the manual.'
  ].join('\n  ')
}
