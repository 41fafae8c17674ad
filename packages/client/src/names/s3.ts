/** Client API for S3 access keys, which are the same on every node of the network. */
import { type List, listOfAll } from '../nodes/list.ts'
import { jsonPost, type Nodes } from '../nodes/nodes.ts'
import type { Signalled } from '../nodes/types.ts'

export interface S3Key {
  id: string
  secret: string
  /** The buckets that the key may access. Absent if it may access all. */
  buckets?: readonly string[]
  readOnly: boolean
  /** Adds objects, but neither deletes nor overwrites them, and changes no settings. */
  noDelete?: boolean
  /** Reaches only the objects whose keys begin with this. */
  prefix?: string
  /** Reads, writes and deletes objects, but changes no settings. */
  objectsOnly?: boolean
  /** An IAM policy, as JSON text. A key that has one has no other limit. */
  policy?: string
  createdMs: number
  /** Opens encrypted buckets, and works only on nodes with the encryption key. */
  private?: boolean
  label?: string
  /** Expiry, ms since 1970. Absent if the key does not expire. */
  expiresMs?: number
  /** The latest use on any node, ms since 1970. Absent if none is known. */
  lastUsedMs?: number
}

export interface S3Keys {
  /** Oldest first. */
  list(options?: Signalled): List<S3Key>
  add(
    options?: {
      buckets?: readonly string[]
      readOnly?: boolean
      noDelete?: boolean
      prefix?: string
      objectsOnly?: boolean
      policy?: string
      /** With `secret`, imports an existing key. */
      id?: string
      secret?: string
      private?: boolean
      makePrivate?: string
      label?: string
      lifetimeMs?: number
    } & Signalled
  ): Promise<S3Key>
  /** @throws NOT_FOUND */
  setLabel(id: string, label: string, options?: Signalled): Promise<void>
  /** @throws NOT_FOUND */
  rm(id: string, options?: Signalled): Promise<void>
}

export function createS3Keys(nodes: Nodes): S3Keys {
  const path = '/v1/s3/keys'
  return {
    list: ({ signal } = {}) =>
      listOfAll(async () => ((await nodes.anyJson({ path, signal })) as { keys: S3Key[] }).keys),
    add: async ({ signal, ...options } = {}) =>
      (await nodes.anyJson(jsonPost(path, options, signal))) as S3Key,
    async setLabel(id, label, { signal } = {}) {
      await nodes.anyJson(jsonPost(`${path}/${encodeURIComponent(id)}`, { label }, signal))
    },
    async rm(id, { signal } = {}) {
      await nodes.anyJson({ method: 'DELETE', path: `${path}/${encodeURIComponent(id)}`, signal })
    }
  }
}
