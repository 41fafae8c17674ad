/** The Buckets section: names that were created as buckets, with their usage and settings. */
import type { BucketSettings } from '@cairn/blocks'
import { sized } from '@cairn/core'
import { Database, Plus } from 'lucide'
import { useLoaded } from '../controls/action.tsx'
import { NameDialog, openDialog } from '../controls/dialog.tsx'
import { Empty, Heading } from '../controls/layout.tsx'
import { settingsChanges } from '../names/bucket-settings.tsx'
import { type NameRow, NameTable } from '../names/name-table.tsx'
import { submitWrite } from '../names/perform.ts'
import { unlockToCreateBucket } from '../names/unlock.tsx'
import { nameCopies } from '../network/copies.tsx'
import { api, bucketPath } from '../state/api.ts'
import { isOwner } from '../state/state.ts'
import type { Report } from '../state/tasks.ts'
import { settingsSummary } from '../text/bucket-settings.ts'
import { BUCKET_NAME_RULE } from '../text/destination.ts'
import { createBucket } from '../writes/create.ts'

const create = (name: string, report: Report) => submitWrite(createBucket(name, unlockToCreateBucket), report)

const COLUMNS = {
  Objects: ({ usage }: NameRow) => (
    <>
      {usage?.objects.toLocaleString('en') ?? '–'}
      {usage?.noncurrentObjects ? <small>+ {sized(usage.noncurrentBytes)} in versions</small> : null}
    </>
  ),
  Copies: nameCopies
}

export function Buckets() {
  const run = () =>
    openDialog(<NameDialog title="New bucket" action="Create" hint={BUCKET_NAME_RULE} submit={create} />)
  const empty = (
    <Empty icon={Database} title="No buckets yet">
      Applications store objects in buckets, with an S3 key from Access.
    </Empty>
  )
  return (
    <>
      <Heading title="Buckets" primary={isOwner.value && { label: 'New bucket', icon: Plus, run }} />
      <NameTable section="Buckets" columns={COLUMNS} remarkOf={(row) => <Summary {...row} />} empty={empty} />
    </>
  )
}

/** Loaded with the usage, and so only for the first rows and for the owner. */
function Summary({ name, usage }: Pick<NameRow, 'name' | 'usage'>) {
  const { value } = useLoaded(
    async () => usage && (await api<{ settings: BucketSettings }>('GET', `${bucketPath(name)}/settings`)),
    [usage, settingsChanges.value]
  )
  const parts = settingsSummary(value?.settings ?? {})
  if (parts.length === 0) return null
  return (
    <div class="badges">
      {parts.map((part) => (
        <span key={part} class={part === 'public access' ? 'badge warn' : 'badge'}>
          {part}
        </span>
      ))}
    </div>
  )
}
