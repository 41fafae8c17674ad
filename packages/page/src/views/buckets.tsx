/** Bucket list of the admin console, with each bucket's usage and settings. */
import type { BucketSettings, BucketUsage } from '@cairn/blocks'
import { counted, sized, toRefName } from '@cairn/core'
import { useState } from 'preact/hooks'
import { api } from '../state/api.ts'
import { loadNames } from '../state/names.ts'
import { client } from '../state/state.ts'
import { settingsSummary } from '../text/bucket-settings.ts'
import { printable } from '../text/printable.ts'
import { onSubmit, useAction, useLoaded } from './action.tsx'
import { type SettingsChange, SettingsEditor } from './bucket-settings.tsx'

/** Each bucket that is shown costs two quorum reads. */
const PAGE_BUCKETS = 50

export function Buckets() {
  const [limit, setLimit] = useState(PAGE_BUCKETS)
  const { value, failure, reload } = useLoaded(
    () => api<{ buckets: { name: string }[] }>('GET', 'buckets'),
    []
  )
  const { run, status } = useAction(reload)
  const create = onSubmit((field) =>
    run(async () => {
      if (!(await client.value?.bucket(field('name')).create()))
        throw new Error(`${field('name')} exists already.`)
      await loadNames()
    })
  )
  const all = (value?.buckets ?? [])
    .map(({ name }) => name)
    .filter((name) => !name.startsWith('encrypted:'))
    .sort()
  return (
    <section class="panel" aria-labelledby="buckets">
      <h2 id="buckets">Buckets</h2>
      {failure}
      {all.slice(0, limit).map((name) => (
        <Bucket key={name} name={name} />
      ))}
      {all.length > limit && (
        <button type="button" class="quiet" onClick={() => setLimit(limit + PAGE_BUCKETS)}>
          Show more
        </button>
      )}
      <form class="fields" onSubmit={create}>
        <label>
          Bucket name
          <input name="name" required />
        </label>
        <button type="submit">New bucket</button>
      </form>
      {status}
    </section>
  )
}

function Bucket({ name }: { name: string }) {
  const path = `buckets/${encodeURIComponent(toRefName(name))}`
  const loaded = useLoaded(() => api<{ settings: BucketSettings }>('GET', `${path}/settings`), [name])
  const { value: usage, failure } = useLoaded(() => api<BucketUsage>('GET', `${path}/usage`), [name])
  const { run, status } = useAction(loaded.reload)
  const settings = loaded.value?.settings
  const save = (change: SettingsChange): void => void run(() => api('POST', `${path}/settings`, change))
  const details = [
    ...(usage ? [`${sized(usage.bytes)} in ${counted(usage.objects, 'object')}`] : []),
    ...(usage?.noncurrentObjects ? [`${sized(usage.noncurrentBytes)} in old versions`] : []),
    ...settingsSummary(settings ?? {})
  ]
  return (
    <details class="bucket">
      <summary>
        <strong>{printable(name)}</strong> <span class="soft small">{details.join(' · ')}</span>
      </summary>
      {loaded.failure || failure}
      {settings && <SettingsEditor bucket={name} settings={settings} save={save} />}
      {status}
    </details>
  )
}
