/** Credentials in the admin console: S3 keys, API tokens and shared links. */
import type { Client, S3Key } from '@cairn/client'
import { useState } from 'preact/hooks'
import { api } from '../state/api.ts'
import { printable } from '../text/printable.ts'
import { duration } from '../text/times.ts'
import { onSubmit, useAction, useLoaded } from './action.tsx'
import { selectAll } from './links.tsx'

interface Credential {
  name: string
  scope: string
  href?: string
  revoke(): Promise<unknown>
}

function scopeOf({ buckets, readOnly, noDelete, prefix }: S3Key): string {
  const rights = readOnly ? 'read' : `read and ${noDelete ? 'add to' : 'write'}`
  return `${rights} ${buckets?.join(', ') ?? 'all buckets'}${prefix ? `, under ${prefix}` : ''}`
}

async function listCredentials(client: Client): Promise<Credential[]> {
  const [keys, tokens] = await Promise.all([client.s3Keys.list(), client.tokens.list()])
  return [
    ...keys.map((key) => ({
      name: `S3 key ${key.id}`,
      scope: scopeOf(key),
      revoke: () => client.s3Keys.rm(key.id)
    })),
    ...tokens.map(({ id, may }) => ({
      name: `Token ${id}`,
      scope: may.join(', '),
      revoke: () => client.tokens.rm(id)
    }))
  ]
}

export function Access({ client }: { client: Client }) {
  const [secret, setSecret] = useState('')
  const { value = [], failure, reload } = useLoaded(() => listCredentials(client), [client])
  const { run, status } = useAction(reload)
  const addKey = onSubmit((field) =>
    run(async () => {
      const buckets = field('buckets')
        .split(/[\s,]+/)
        .filter((name) => name !== '')
      const limit = field('rights') === '' ? {} : { [field('rights')]: true }
      const key = await client.s3Keys.add({ ...(buckets.length === 0 ? {} : { buckets }), ...limit })
      setSecret(`AWS_ACCESS_KEY_ID=${key.id}\nAWS_SECRET_ACCESS_KEY=${key.secret}`)
    })
  )
  const addToken = onSubmit((field) =>
    run(async () => setSecret((await client.tokens.add({ may: field('may').split(' ') })).token))
  )
  return (
    <section class="panel" aria-labelledby="access">
      <h2 id="access">S3 keys and tokens</h2>
      {failure}
      <Credentials all={value} run={run} consequence="Programs that use it lose access." />
      <form class="fields" onSubmit={addKey}>
        <label>
          Buckets of the key
          <input name="buckets" placeholder="all" />
        </label>
        <label>
          The key may
          <select name="rights">
            <option value="">read and write</option>
            <option value="noDelete">read and add</option>
            <option value="readOnly">read</option>
          </select>
        </label>
        <button type="submit" class="quiet">
          New S3 key
        </button>
      </form>
      <form class="fields" onSubmit={addToken}>
        <label>
          The token may
          <select name="may">
            <option value="read">read</option>
            <option value="put">upload</option>
            <option value="read put">read and upload</option>
          </select>
        </label>
        <button type="submit" class="quiet">
          New token
        </button>
      </form>
      {secret !== '' && (
        <label>
          Secret: copy it now
          <textarea readOnly rows={3} value={secret} onFocus={selectAll} />
        </label>
      )}
      {status}
    </section>
  )
}

async function listLinks(): Promise<Credential[]> {
  type Link = { id: string; title: string; path: string; untilMs: number }
  return (await api<{ links: Link[] }>('GET', 'links')).links.map(({ id, title, path, untilMs }) => ({
    name: title,
    href: path,
    scope: `expires in ${duration(untilMs - Date.now())}`,
    revoke: () => api('DELETE', `links/${id}`)
  }))
}

export function Links() {
  const { value, failure, reload } = useLoaded(listLinks, [])
  const { run, status } = useAction(reload)
  return (
    <section class="panel" aria-labelledby="links">
      <h2 id="links">Links shared from this node</h2>
      {failure}
      {value?.length === 0 && <p class="soft">There are none.</p>}
      <Credentials all={value ?? []} run={run} consequence="The link stops working. Downloaded files stay." />
      {status}
    </section>
  )
}

function Credentials(props: {
  all: readonly Credential[]
  run(work: () => Promise<unknown>): void
  consequence: string
}) {
  const { all, run, consequence } = props
  return (
    <ul class="entries">
      {all.map(({ name, scope, href, revoke }) => (
        <li key={href ?? name}>
          <span>
            {href === undefined ? name : <a href={href}>{printable(name)}</a>}{' '}
            <span class="soft">{printable(scope)}</span>
          </span>
          <button
            type="button"
            class="quiet small"
            aria-label={`Revoke ${name}`}
            onClick={() => confirm(`Revoke ${name}? ${consequence}`) && run(revoke)}
          >
            Revoke
          </button>
        </li>
      ))}
    </ul>
  )
}
