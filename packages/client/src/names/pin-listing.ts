/**
 * The stream of pins. In a private network any node has them all, and another continues from the same cursor
 * if it fails. In an open network each node lists only its user's pins, so all nodes of the client are asked.
 */
import { CairnError, type PinQuery, QUERY_TITLES_MAX } from '@cairn/core'
import { byRank } from '../nodes/failover.ts'
import { toPins } from '../nodes/json.ts'
import type { Nodes } from '../nodes/nodes.ts'
import { pagesOf } from '../nodes/pages.ts'
import type { Pin } from '../nodes/types.ts'
import type { RefOptions } from './ref-types.ts'

/** Half of the 8 kB that nginx allows a request line. Longer titles are compared by the client alone. */
const TITLES_CHARS_MAX = 4_000

/** Yields at least the pins that match, with their stored titles. */
export async function* listPins(
  nodes: Nodes,
  query: PinQuery,
  { owner, signal }: RefOptions
): AsyncGenerator<Pin, void> {
  const parameters = parametersOf(query, owner)
  /** The pins of earlier nodes, unless those had all. */
  const seen = new Set<string>()
  const failures: unknown[] = []
  let hasAll = false
  let isListed = false
  for (const node of byRank(nodes)) {
    let hasBegun = false
    try {
      for await (const reply of pagesOf('pins', parameters, (path) => nodes.json(node, { path, signal }))) {
        const { all = false, next, after } = reply as { all?: boolean; next?: string; after?: string }
        if (parameters.has('after') && after === undefined) throw cannotContinue(node.url)
        hasBegun = true
        hasAll = all
        if (all && next !== undefined) parameters.set('after', next)
        yield* all ? toPins(reply) : toPins(reply).filter((pin) => isNew(seen, pin))
      }
      if (hasAll) return
      isListed = true
    } catch (error) {
      // The rest of a node's own pins would be missing unnoticed.
      if (!CairnError.is(error, 'UNREACHABLE') || (hasBegun && !hasAll)) throw error
      nodes.avoid(node)
      failures.push(error)
    }
  }
  if (!isListed) throw failures[0]
}

function parametersOf(query: PinQuery, owner: string | undefined): URLSearchParams {
  const { cid, titles = [], automatic, versionsOf, withEncrypted } = query
  const parameters = new URLSearchParams()
  if (owner !== undefined) parameters.set('owner', owner)
  if (cid !== undefined) parameters.set('cid', cid)
  if (automatic) parameters.set('automatic', '1')
  if (versionsOf !== undefined) parameters.set('versionsOf', versionsOf)
  if (withEncrypted) parameters.set('withEncrypted', '1')
  const titled = new URLSearchParams(titles.map((title) => ['name', title]))
  const fits = titles.length <= QUERY_TITLES_MAX && `${titled}`.length <= TITLES_CHARS_MAX
  return fits ? new URLSearchParams([...parameters, ...titled]) : parameters
}

function isNew(seen: Set<string>, { root, upload, name = '' }: Pin): boolean {
  const key = `${root} ${upload} ${name}`
  return !seen.has(key) && Boolean(seen.add(key))
}

/** A node of `OLDEST_RELEASE` would repeat the earlier pages. */
function cannotContinue(url: string): CairnError {
  return new CairnError('UNREACHABLE', `a node failed during the listing, and ${url} cannot continue it`, {
    hint: 'list the pins again'
  })
}
