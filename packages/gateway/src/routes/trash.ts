/** Routes of the trash. A token for one name can delete and restore its files, but not purge. */
import { STEP_PATTERN } from '@cairn/blocks'
import { fromRefName, TRASH_LIFETIME_MS_MAX } from '@cairn/core'
import type { CairnNode } from '@cairn/node'
import * as z from 'zod'
import type { Work } from '../http/heartbeat.ts'
import { check } from '../http/schemas.ts'
import { CHANGED_BODY_BYTES_MAX, OBJECT_SCHEMAS, withParsedTree } from '../http/schemas-buckets.ts'
import { checkOpen } from '../web/names.ts'

/** Paths per request. A folder counts as one. */
const EDITS_MAX = 10_000

const { key } = OBJECT_SCHEMAS.change.shape
const { before, root, files } = OBJECT_SCHEMAS.changed.shape
const count = z.int().nonnegative()
const step = {
  id: z.string().regex(STEP_PATTERN).describe('eight random hexadecimal digits; a retry uses the same'),
  lifetimeMs: z.int().min(1).max(TRASH_LIFETIME_MS_MAX).exactOptional().describe('default: seven days')
}
const summary = { label: z.string().max(512), objects: count, bytes: count }

const ENTRY = z.object({
  ...summary,
  id: z.string(),
  name: z.string(),
  action: z.enum(['delete', 'move']),
  encrypted: z.boolean(),
  createdMs: count,
  lifetimeMs: count,
  expiresMs: count,
  root
})
const EDIT = z.strictObject({
  ...step,
  edits: z
    .array(z.strictObject({ path: key, to: key.exactOptional() }))
    .min(1)
    .max(EDITS_MAX)
    .describe('files, or with a final slash folders; with `to` they are moved'),
  permanent: z.boolean().exactOptional()
})
const RETAIN = z.strictObject({ ...step, ...summary, before, root, nodes: z.array(z.base64url()), files })
const RESTORE = z.strictObject({
  into: z.string().max(2_048).exactOptional().describe('a folder that receives the files')
})

export const TRASH_DOCS = {
  trash: {
    description: 'Lists the deletions and moves that can be undone, newest first.',
    answer: { json: z.object({ entries: z.array(ENTRY) }) }
  },
  'edit-paths': {
    description: 'Deletes or moves files and folders of a plain bucket, as one step that can be undone.',
    body: EDIT,
    answer: { json: z.object({ objects: count, entry: ENTRY.optional() }) }
  },
  'retain-encrypted': {
    description: 'Adds to the trash entry of an encrypted bucket, whose tree the client has built.',
    body: RETAIN,
    answer: { json: ENTRY }
  },
  'restore-trash': {
    description:
      'Undoes a deletion or move. It overwrites nothing, and purges the entry if all was restored.',
    body: RESTORE,
    answer: {
      json: z.object({ restored: count, present: count, skipped: count, skippedKeys: z.array(z.string()) })
    }
  },
  'purge-trash': { description: 'Deletes a trash entry for good.', answer: { json: z.object({}) } }
}

interface TrashRequest extends Work {
  params: Record<string, string>
  json(bytesMax?: number): Promise<unknown>
}

export function trashRoutes({ buckets }: Pick<CairnNode, 'buckets'>) {
  const nameIn = ({ name = '' }: TrashRequest['params']): string => {
    checkOpen(name)
    return fromRefName(name)
  }
  return {
    trash: async () => ({ entries: await buckets.trash.list() }),
    async 'edit-paths'({ params, json, signal, onProgress }: TrashRequest) {
      const edit = check(EDIT, await json(CHANGED_BODY_BYTES_MAX))
      return await buckets.trash.edit(nameIn(params), edit, { signal, onProgress })
    },
    async 'retain-encrypted'({ params, json }: TrashRequest) {
      const update = check(RETAIN, await json(CHANGED_BODY_BYTES_MAX))
      return await buckets.trash.retain(nameIn(params), { ...withParsedTree(update), action: 'delete' })
    },
    async 'restore-trash'({ params, json, signal, onProgress }: TrashRequest) {
      const options = { ...check(RESTORE, await json()), signal, onProgress }
      return await buckets.trash.restore(nameIn(params), params.id ?? '', options)
    },
    async 'purge-trash'({ params: { id = '' } }: TrashRequest) {
      await buckets.trash.purge(id)
      return {}
    }
  }
}
