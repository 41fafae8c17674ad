/** Admin panel for the node's owner: creates buckets, and lists, creates and revokes S3 keys and tokens. */
import type { Client } from '@cairn/client'
import { useState } from 'preact/hooks'
import { loadNames } from '../state/names.ts'
import { client, isOwner } from '../state/state.ts'
import { printable } from '../text/printable.ts'
import { selectAll } from './links.tsx'

interface Credential {
  kind: 'S3 key' | 'Token'
  id: string
  scope: string
}

async function listCredentials(node: Client): Promise<Credential[]> {
  const all: Credential[] = []
  for await (const { id, buckets, readOnly, noDelete, prefix } of node.s3Keys.list()) {
    const rights = readOnly ? 'read' : `read and ${noDelete ? 'add to' : 'write'}`
    const scope = `${rights} ${buckets?.join(', ') ?? 'all buckets'}${prefix ? `, under ${prefix}` : ''}`
    all.push({ kind: 'S3 key', id, scope })
  }
  for await (const { id, may } of node.tokens.list()) all.push({ kind: 'Token', id, scope: may.join(', ') })
  return all
}

export function Access() {
  const [credentials, setCredentials] = useState<readonly Credential[]>([])
  const [secret, setSecret] = useState('')
  const [error, setError] = useState('')
  const { value: node } = client
  if (node === undefined || !isOwner.value) return null
  const run = async (work: () => Promise<void>): Promise<void> => {
    setError('')
    setSecret('')
    try {
      await work()
      setCredentials(await listCredentials(node))
    } catch (cause) {
      setError((cause as Error).message)
    }
  }
  const addBucket = async (): Promise<void> => {
    const name = prompt('Name of the new bucket')?.trim()
    if (name === undefined) return
    if (!(await node.bucket(name).create())) throw new Error(`${name} exists already.`)
    await loadNames()
  }
  const addKey = async (): Promise<void> => {
    const answer = prompt('Buckets that the key may use, separated by commas. Leave empty for all.')
    if (answer === null) return
    const buckets = answer.split(/[\s,]+/).filter((name) => name !== '')
    const key = await node.s3Keys.add(buckets.length === 0 ? {} : { buckets })
    setSecret(`AWS_ACCESS_KEY_ID=${key.id}\nAWS_SECRET_ACCESS_KEY=${key.secret}`)
  }
  const addToken = async (): Promise<void> => setSecret((await node.tokens.add({ may: ['read'] })).token)
  const revoke = async ({ kind, id }: Credential): Promise<void> => {
    if (confirm(`Revoke ${id}? Programs that use it lose access.`))
      await (kind === 'Token' ? node.tokens : node.s3Keys).rm(id)
  }
  const button = (label: string, work: () => Promise<void>, name = label) => (
    <button type="button" class="quiet small" aria-label={name} onClick={() => run(work)}>
      {label}
    </button>
  )
  return (
    <details class="panel access" onToggle={({ currentTarget }) => currentTarget.open && run(async () => {})}>
      <summary>Buckets, S3 keys and tokens</summary>
      <div class="buttons">
        {button('New bucket', addBucket)}
        {button('New S3 key', addKey)}
        {button('New read-only token', addToken)}
      </div>
      {secret !== '' && <textarea readOnly rows={3} aria-label="Secret" value={secret} onFocus={selectAll} />}
      {error !== '' && (
        <p class="bad" role="alert">
          {error}
        </p>
      )}
      <ul class="entries">
        {credentials.map((one) => (
          <li key={one.id}>
            <span>
              {one.kind} <code>{one.id}</code> <span class="soft">{printable(one.scope)}</span>
            </span>
            {button('Revoke', () => revoke(one), `Revoke ${one.id}`)}
          </li>
        ))}
      </ul>
    </details>
  )
}
