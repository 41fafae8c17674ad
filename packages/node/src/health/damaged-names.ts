/**
 * Report of names and pins that have lost data. A survey counts blocks through their copies, so it cannot see
 * such a loss. A recovery marks the ref, which is reported until a walk finds its root complete.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { HIDDEN_PREFIX } from '@cairn/blocks'
import {
  DAMAGE_ACCEPTED,
  DAMAGED_MARK,
  isClaimGroupName,
  isTrashName,
  list,
  PIN_MARK,
  refNameArgument,
  text
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { NameProblem } from '../api/node.ts'
import type { RefRecordView } from '../api/refs.ts'
import { asCairnError } from '../base/errors.ts'
import { NO_CONTENT, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import { PAUSE_FACTOR, WAIT_MS } from './loss-check.ts'
import { PROBLEMS_MAX, titleOf } from './name-status.ts'

type DamagedNamesDeps = QueryDeps & Pick<Shell, 'refs'>
type Marked = RefRecordView & { root: CID }

const DAMAGED = { subject: 'damaged-names', request: NO_CONTENT, response: list(text(255), PROBLEMS_MAX) }

const isReported = (mark: string | undefined): boolean => mark !== undefined && mark !== DAMAGE_ACCEPTED

/** In a private network it also serves this node's marked names to the others. */
export function createDamageReporter(
  shell: DamagedNamesDeps,
  countLost: (root: CID) => Promise<number>
): () => Promise<NameProblem[]> {
  if (shell.claimer.shared) serveQuery(shell, DAMAGED, () => localNames(shell))
  /** The refs that the last walk found complete, as `idOf` spells them. */
  let complete = new Set<string>()
  let walking: Promise<void> | undefined
  let resumeMs = 0
  const idOf = ({ name, epoch }: Marked): string => `${epoch} ${name}`
  const walk = async (refs: readonly Marked[]): Promise<void> => {
    const startedMs = performance.now()
    const found = new Set<string>()
    for (const ref of refs) {
      try {
        if ((await countLost(ref.root)) === 0) found.add(idOf(ref))
      } catch (error) {
        shell.log(
          'warn',
          `${titleOf(ref.name)} was not checked for lost blocks: ${asCairnError(error).message}`
        )
      }
    }
    complete = found
    resumeMs = performance.now() + PAUSE_FACTOR * (performance.now() - startedMs)
    walking = undefined
  }
  return async () => {
    const refs = await markedRefs(shell)
    if (refs.length === 0) {
      complete.clear()
      return []
    }
    if (performance.now() >= resumeMs) walking ??= walk(refs)
    await Promise.race([walking, wait(WAIT_MS, undefined, { ref: false })])
    return refs.filter((ref) => !complete.has(idOf(ref))).map((ref) => describe(ref, shell.claimer.shared))
  }
}

function localNames({ core, claimer }: DamagedNamesDeps): string[] {
  const names: string[] = []
  for (const { entry } of core.refs.table.stored.values()) {
    const record = entry.best?.record
    if (record?.root === undefined || record.owner !== claimer.id || isTrashName(record.name)) continue
    if (isClaimGroupName(record.name)) continue // its damaged states are reported
    if (isReported(record.metadata.find(({ key }) => key === DAMAGED_MARK)?.value)) names.push(record.name)
  }
  return names.slice(0, PROBLEMS_MAX)
}

/** Each name is read again, because a former voter has an outdated record. */
async function markedRefs(shell: DamagedNamesDeps): Promise<Marked[]> {
  const { answers } = await queryNodes(shell, DAMAGED, {})
  const names = new Set([...localNames(shell), ...[...answers.values()].flat()])
  if (names.size === 0) return []
  return (await shell.refs.list(shell.claimer.id))
    .filter((ref): ref is Marked => names.has(ref.name) && isReported(ref.metadata[DAMAGED_MARK]))
    .slice(0, PROBLEMS_MAX)
}

function describe({ owner, name, root, metadata, electorate }: Marked, isPrivate: boolean): NameProblem {
  const label = metadata.title?.startsWith(HIDDEN_PREFIX) ? undefined : metadata.title
  const title = PIN_MARK in metadata ? (label ?? `the pin ${root}`) : titleOf(name)
  const recover = isPrivate ? 'recover' : `ref recover ${refNameArgument(name)}`
  const command = `cairn ${recover} --yes --accept-losses`
  const message = `${title}: data is lost. Store it again or remove it. To accept the loss, run: ${command}`
  return { owner, name, title, problem: 'lost', voters: electorate.length, offline: [], command, message }
}
