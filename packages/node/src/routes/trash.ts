/** Routes of the trash. A token for one name can delete and restore its files, but not purge. */
import { parseCid, STEP_PATTERN } from '@cairn/blocks'
import { TRASH_LIFETIME_MS_MAX } from '@cairn/core'
import * as z from 'zod'
import { bucketIn } from './bucket-access.ts'
import { ETAG, KEY, TREE_BODY_BYTES_MAX, withParsedTree } from './buckets.ts'
import { route } from './route.ts'
import { CID_TEXT, COUNT, flag, peer, REPLICAS, text } from './schemas.ts'

/** Paths per request. A folder counts as one. */
const EDITS_MAX = 10_000

const step = {
  id: z.string().regex(STEP_PATTERN).describe('eight random hexadecimal digits; a retry uses the same'),
  lifetimeMs: z.int().min(1).max(TRASH_LIFETIME_MS_MAX).exactOptional().describe('default: seven days')
}
const summary = { label: z.string().max(512), objects: COUNT, bytes: COUNT }
const entry = z.object({
  ...summary,
  id: text,
  owner: peer,
  name: text,
  action: z.enum(['delete', 'move', 'remove']),
  encrypted: flag,
  createdMs: COUNT,
  lifetimeMs: COUNT,
  expiresMs: COUNT,
  root: CID_TEXT
})

export const TRASH_ROUTES = [
  route('trash', 'GET /v1/trash', {
    summary: 'Lists the deletions and moves that can be undone, newest first.',
    access: 'read',
    response: z.object({ entries: z.array(entry) }),
    run: async ({ node }) => ({ entries: await node.buckets.trash.list() })
  }),
  route('edit-paths', 'POST /v1/buckets/:name/edits', {
    summary: 'Deletes or moves files and folders of a plain bucket, as one step that can be undone.',
    scopes: ['name'],
    body: z.strictObject({
      ...step,
      edits: z
        .array(z.strictObject({ path: KEY, to: KEY.exactOptional(), ifMatch: ETAG }))
        .min(1)
        .max(EDITS_MAX)
        .describe(
          'files, or with a final slash folders; with `to` they are moved. A file must match `ifMatch`'
        ),
      permanent: z.boolean().exactOptional(),
      retainOnly: flag.exactOptional().describe('the files enter the trash, but stay in the bucket')
    }),
    bodyBytesMax: TREE_BODY_BYTES_MAX,
    response: z.object({ objects: COUNT, entry: entry.optional() }),
    run: ({ node, params, body, work }) => node.buckets.trash.edit(bucketIn(params), body, work)
  }),
  route('retain-encrypted', 'POST /v1/buckets/:name/trash', {
    summary: 'Adds to the trash entry of an encrypted bucket, whose tree the client has built.',
    scopes: ['name'],
    body: z.strictObject({
      ...step,
      ...summary,
      before: CID_TEXT.exactOptional(),
      root: CID_TEXT,
      nodes: z.array(z.base64url()),
      files: z.array(CID_TEXT)
    }),
    bodyBytesMax: TREE_BODY_BYTES_MAX,
    response: entry,
    run: ({ node, params, body }) =>
      node.buckets.trash.retain(bucketIn(params), { ...withParsedTree(body), action: 'delete' })
  }),
  route('retain-removal', 'POST /v1/trash', {
    summary: 'Creates the trash entry of whole names and pins, whose directory the client has stored.',
    body: z.strictObject({
      ...step,
      name: summary.label,
      objects: COUNT,
      bytes: COUNT,
      replicas: REPLICAS.unwrap(),
      root: CID_TEXT
    }),
    response: entry,
    run: ({ node, body }) => node.buckets.trash.retainRemoval({ ...body, root: parseCid(body.root) })
  }),
  route('restore-trash', 'POST /v1/buckets/:name/trash/:id/restore', {
    summary: 'Undoes a deletion or move. It overwrites nothing, and purges the entry if all was restored.',
    scopes: ['name'],
    body: z.strictObject({
      into: text.max(2_048).exactOptional().describe('a folder that receives the files')
    }),
    response: z.object({ restored: COUNT, present: COUNT, skipped: COUNT, skippedKeys: z.array(text) }),
    run: ({ node, params, body, work }) =>
      node.buckets.trash.restore(bucketIn(params), params.id, { ...body, ...work })
  }),
  route('purge-trash', 'DELETE /v1/trash/:id', {
    summary: 'Deletes a trash entry for good.',
    run: ({ node, params }) => node.buckets.trash.purge(params.id)
  })
]
