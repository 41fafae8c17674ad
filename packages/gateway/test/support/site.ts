/** A file server on an in-memory node, whose names are buckets of real blocks. */
import { applyChanges, emptyBucket, getObject, keyOf } from '@cairn/blocks'
import { CairnError, toRefName } from '@cairn/core'
import type { Buckets, RefView } from '@cairn/node'
import type { CID } from 'multiformats/cid'
import type { Site } from '../../src/web/request.ts'
import type { ServeFilesOptions } from '../../src/web/serve.ts'
import { type Lone, loneNode } from './lone.ts'
import { serveFiles } from './splitting.ts'

export interface TestSite {
  node: Lone
  /** The root of each name, keyed by its escaped form. Tests may add more. */
  roots: Map<string, CID>
  url: string
  /** Sends a request with the node's token. */
  change(method: string, path: string, body?: string, headers?: Record<string, string>): Promise<Response>
}

export async function withSite(
  work: (site: TestSite) => Promise<void>,
  options: ServeFilesOptions = {}
): Promise<void> {
  const node = loneNode()
  const roots = new Map<string, CID>()
  const bugs: unknown[] = []
  const site: Site = { ...node, refs: { ...node.refs, get: getRef(roots) }, buckets: bucketsIn(node, roots) }
  const serving = await serveFiles(site, { port: 0, onBug: (error) => bugs.push(error), ...options })
  const change: TestSite['change'] = (method, path, body, headers = {}) =>
    fetch(serving.url + path, {
      method,
      headers: { authorization: `Bearer ${node.token}`, ...headers },
      ...(body === undefined ? {} : { body })
    })
  try {
    await work({ node, roots, url: serving.url, change })
  } finally {
    await serving.close()
  }
  if (bugs.length > 0) throw bugs[0]
}

function getRef(roots: ReadonlyMap<string, CID>): Site['refs']['get'] {
  return async ({ name }) => {
    const root = roots.get(name)
    return root === undefined ? undefined : ({ root, metadata: {} } as RefView)
  }
}

function bucketsIn({ blocks, buckets, get }: Lone, roots: Map<string, CID>): Buckets {
  const rootOf = (name: string): CID => {
    const root = roots.get(toRefName(name))
    if (root !== undefined) return root
    throw new CairnError('NOT_FOUND', 'there is no bucket')
  }
  return {
    ...buckets,
    async create(name) {
      const { cid, bytes } = emptyBucket()
      blocks.set(keyOf(cid), bytes)
      roots.set(toRefName(name), cid)
      return true
    },
    async change(name, changes) {
      const root = rootOf(name)
      for (const { key, ifMatch, ifNoneMatch } of changes) {
        const etag = (await getObject(root, key, get))?.etag
        if ((ifMatch !== undefined && ifMatch !== etag) || (ifNoneMatch === '*' && etag !== undefined))
          throw new CairnError('PRECONDITION_FAILED', 'it is another one')
      }
      const changed = await applyChanges(
        root,
        changes.map(({ key, object }) => ({ key, object })),
        get
      )
      for (const { cid, bytes } of changed.blocks) blocks.set(keyOf(cid), bytes)
      roots.set(toRefName(name), changed.root)
      return {}
    }
  }
}
