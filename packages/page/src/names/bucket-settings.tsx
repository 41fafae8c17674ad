/** Dialog for one bucket's quota, public access, versioning, CORS and lifecycle rules. */
import type { BucketSettings } from '@cairn/blocks'
import { omitUndefined } from '@cairn/core'
import { signal } from '@preact/signals'
import { X } from 'lucide'
import { useState } from 'preact/hooks'
import { onSubmit, useAction, useLoaded } from '../controls/action.tsx'
import { confirmed, Dialog } from '../controls/dialog.tsx'
import { IconButton } from '../controls/menu.tsx'
import { api, bucketPath } from '../state/api.ts'
import { isPublic, lifecycleText, withoutPublicAccess, withPublicRead } from '../text/bucket-settings.ts'
import { printable } from '../text/printable.ts'

type SettingsChange = { [Name in keyof BucketSettings]?: BucketSettings[Name] | null }

interface Props {
  bucket: string
  settings: BucketSettings
  save(change: SettingsChange): void
}

const GB = 1e9
const numberOf = (text: string): number | undefined => (text === '' ? undefined : Number(text))
const orNull = <T,>(rules: readonly T[]): readonly T[] | null => (rules.length === 0 ? null : rules)

/** Counts the changes made in this tab, so that views of the settings reload. */
export const settingsChanges = signal(0)

export function BucketSettingsDialog({ bucket }: { bucket: string }) {
  const path = `${bucketPath(bucket)}/settings`
  const { value, failure } = useLoaded(() => api<{ settings: BucketSettings }>('GET', path), [])
  const [saved, setSaved] = useState<BucketSettings>()
  const { run, isBusy, status } = useAction()
  const save = (change: SettingsChange): void =>
    void run(async () => {
      setSaved((await api<{ settings: BucketSettings }>('POST', path, change)).settings)
      settingsChanges.value++
      return 'Saved.'
    })
  const settings = saved ?? value?.settings
  // The keys below empty a form once its rule has been added.
  const props = settings && { bucket, settings, save }
  return (
    <Dialog title={`Settings of "${bucket}"`} isWide>
      {failure}
      {props && (
        <fieldset class="settings" disabled={isBusy}>
          <PublicAccess {...props} />
          <Versioning {...props} />
          <Quota {...props} />
          <Cors key={`cors ${settings.cors?.length}`} {...props} />
          <Lifecycle key={settings.lifecycle?.length} {...props} />
        </fieldset>
      )}
      {status}
    </Dialog>
  )
}

/** A setting with two states, whose change the user confirms. */
function Switch(props: { title: string; state: string; action: string; effect: string; change(): void }) {
  const { title, state, action, effect, change } = props
  const onClick = async () => (await confirmed({ title: `${action}?`, text: effect, action })) && change()
  return (
    <section class="entry">
      <div>
        <h3>{title}</h3>
        <small>{state}</small>
      </div>
      <button type="button" onClick={onClick}>
        {action}
      </button>
    </section>
  )
}

function PublicAccess({ bucket, settings, save }: Props) {
  return !isPublic(settings) ? (
    <Switch
      title="Access"
      state="Private: every request needs a key."
      action="Make public"
      effect={`Anyone who reaches the S3 port can then read every object in ${bucket}, without a key.`}
      change={() => save({ policy: withPublicRead(settings.policy, bucket) })}
    />
  ) : (
    <Switch
      title="Access"
      state="Public: a policy or an ACL allows requests without a key."
      action="Make private"
      effect="The bucket's grants to anyone are removed. Objects with their own public ACL stay readable."
      change={() => save({ policy: withoutPublicAccess(settings.policy), acl: null })}
    />
  )
}

function Versioning({ settings: { versioning }, save }: Props) {
  return versioning === 'enabled' ? (
    <Switch
      title="Versioning"
      state="Enabled: overwritten and deleted objects can be restored."
      action="Suspend versioning"
      effect="Existing versions stay, but new writes can be overwritten for good."
      change={() => save({ versioning: 'suspended' })}
    />
  ) : (
    <Switch
      title="Versioning"
      state={`${versioning ? 'Suspended' : 'Off'}: overwriting an object replaces it.`}
      action="Enable versioning"
      effect="Overwritten and deleted objects stay as versions. Later this can be suspended, but not removed."
      change={() => save({ versioning: 'enabled' })}
    />
  )
}

function Quota({ settings: { quota }, save }: Props) {
  const submit = onSubmit((field) => {
    const [gigabytes, objects] = [numberOf(field('size')), numberOf(field('objects'))]
    const bytes = gigabytes && Math.round(gigabytes * GB)
    save({ quota: (bytes ?? objects) === undefined ? null : omitUndefined({ bytes, objects }) })
  })
  return (
    <section>
      <h3>Quota</h3>
      <form class="fields" onSubmit={submit}>
        <label>
          Size, GB
          <input
            name="size"
            placeholder="No limit"
            type="number"
            min={0}
            step="any"
            defaultValue={quota?.bytes && quota.bytes / GB}
          />
        </label>
        <label>
          Objects
          <input name="objects" placeholder="No limit" type="number" min={0} defaultValue={quota?.objects} />
        </label>
        <button type="submit">Set quota</button>
      </form>
    </section>
  )
}

function Cors({ settings: { cors = [] }, save }: Props) {
  const submit = onSubmit((field) => {
    const origins = [field('origin').replace(/\/+$/, '')]
    const methods = ['GET', 'HEAD', 'PUT', 'POST', 'DELETE']
    save({ cors: [...cors, { origins, methods, allowedHeaders: ['*'], exposeHeaders: ['ETag'] }] })
  })
  const texts = cors.map(({ origins, methods }) => `${origins.join(', ')} may ${methods.join(', ')}`)
  return (
    <section>
      <h3>CORS</h3>
      <Rules texts={texts} remove={(index) => save({ cors: orNull(cors.toSpliced(index, 1)) })} />
      <form class="fields" onSubmit={submit}>
        <label>
          Origin
          <input name="origin" required placeholder="https://example.org" />
        </label>
        <button type="submit">Allow origin</button>
      </form>
    </section>
  )
}

function Lifecycle({ settings: { lifecycle = [] }, save }: Props) {
  const submit = onSubmit(async (field) => {
    const days = { [field('what')]: Number(field('days')) }
    const rule = {
      id: `console-${crypto.getRandomValues(new Uint32Array(1))}`,
      enabled: true,
      prefix: field('prefix'),
      ...days
    }
    const text = `${lifecycleText(rule)}. This includes what is stored already.`
    if (await confirmed({ title: 'Add this rule?', text, action: 'Add rule' }))
      save({ lifecycle: [...lifecycle, rule] })
  })
  return (
    <section>
      <h3>Lifecycle</h3>
      <Rules
        texts={lifecycle.map(lifecycleText)}
        remove={(index) => save({ lifecycle: orNull(lifecycle.toSpliced(index, 1)) })}
      />
      <form class="fields" onSubmit={submit}>
        <label>
          Expire
          <select name="what">
            <option value="expireDays">objects</option>
            <option value="noncurrentDays">old versions</option>
            <option value="abortUploadDays">unfinished uploads</option>
          </select>
        </label>
        <label>
          Under the prefix
          <input name="prefix" />
        </label>
        <label>
          After days
          <input name="days" type="number" min={1} required />
        </label>
        <button type="submit">Add rule</button>
      </form>
    </section>
  )
}

function Rules({ texts, remove }: { texts: readonly string[]; remove(index: number): void }) {
  const onClick = async (text: string, index: number) =>
    (await confirmed({ title: 'Remove this rule?', text, action: 'Remove' })) && remove(index)
  return (
    <ul class="rules">
      {texts.map((text, index) => (
        <li key={text} class="entry">
          <div>{printable(text)}</div>
          <IconButton label={`Remove: ${text}`} icon={X} onClick={() => onClick(text, index)} />
        </li>
      ))}
    </ul>
  )
}
