/** What the node really has, in the form of the model. */
import { walkObjects } from '@cairn/blocks'
import type { Client, Pin, TrashEntry } from '@cairn/client'
import { treeOfRoot } from '@cairn/client/internal'
import { internalRefKind } from '@cairn/core'
import type { Files } from './model.ts'

async function filesAt(client: Client, root: Pin['root'], name: string): Promise<Files> {
  const { type, size = 0 } = await client.stat(root)
  if (type === 'file') return new Map([[name, size]])
  const tree = await treeOfRoot({ root, name, metadata: {} }, (cid) => client.getBlock(cid))
  const files: Files = new Map([[`${name}/`, 0]])
  for await (const object of walkObjects(tree.root, tree.get)) files.set(`${name}/${object.key}`, object.size)
  return files
}

export async function storedFiles(client: Client): Promise<Files> {
  const files: Files = new Map()
  for (const { name } of await client.refs.list()) {
    const { root } = await client.refs.get(name, { latest: true })
    if (root === undefined || internalRefKind(name) !== undefined) continue
    for (const [path, size] of await filesAt(client, root, name)) files.set(path, size)
  }
  return files
}

/** The contents that an entry of the trash can bring back. */
export async function contentsOf(client: Client, { action, root }: TrashEntry): Promise<number[]> {
  if (action === 'move') return []
  const roots =
    action === 'delete'
      ? [root]
      : (await client.ls(root)).flatMap(({ name, cid }) => (name === `${cid}` ? cid : []))
  const trees = await Promise.all(roots.map((one) => filesAt(client, one, 'trashed')))
  return trees.flatMap((files) => [...files.values()]).filter((size) => size > 0)
}
