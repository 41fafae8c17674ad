/** Editor of one bucket's quota, public access, versioning, CORS and lifecycle rules. */
import type { BucketSettings } from '@cairn/blocks'
import { omitUndefined } from '@cairn/core'
import { lifecycleText, publicReadPolicy } from '../text/bucket-settings.ts'
import { printable } from '../text/printable.ts'
import { onSubmit } from './action.tsx'

export type SettingsChange = { [Name in keyof BucketSettings]?: BucketSettings[Name] | null }

interface Props {
  bucket: string
  settings: BucketSettings
  save(change: SettingsChange): void
}

const GB = 1e9
const numberOf = (text: string): number | undefined => (text === '' ? undefined : Number(text))
const orNull = <T,>(rules: readonly T[]): readonly T[] | null => (rules.length === 0 ? null : rules)

export function SettingsEditor(props: Props) {
  return (
    <div class="settings">
      <Switches {...props} />
      <Quota {...props} />
      <Cors {...props} />
      <Lifecycle {...props} />
    </div>
  )
}

function Switches({ bucket, settings: { policy, acl, versioning }, save }: Props) {
  const isPublic = (policy ?? acl) !== undefined
  const togglePublic = (): void => {
    const prompt = isPublic
      ? `Remove the policy and public ACL of ${bucket}? Objects with a public ACL of their own stay readable.`
      : `Let anyone who reaches the S3 port read every object in ${bucket}, without a key?`
    if (confirm(prompt)) save(isPublic ? { policy: null, acl: null } : { policy: publicReadPolicy(bucket) })
  }
  const toggleVersioning = (): void => {
    const isEnabled = versioning === 'enabled'
    const prompt = isEnabled
      ? 'Suspend versioning? Existing versions stay, but new writes can be overwritten for good.'
      : 'Keep overwritten and deleted objects as versions? Later this can be suspended, but not removed.'
    if (confirm(prompt)) save({ versioning: isEnabled ? 'suspended' : 'enabled' })
  }
  return (
    <div class="buttons">
      <button type="button" class="quiet" onClick={togglePublic}>
        Make {isPublic ? 'private' : 'public'}
      </button>
      <button type="button" class="quiet" onClick={toggleVersioning}>
        {versioning === 'enabled' ? 'Suspend' : 'Enable'} versioning
      </button>
    </div>
  )
}

function Quota({ settings: { quota }, save }: Props) {
  const submit = onSubmit((field) => {
    const [gigabytes, objects] = [numberOf(field('size')), numberOf(field('objects'))]
    const bytes = gigabytes && Math.round(gigabytes * GB)
    save({ quota: (bytes ?? objects) === undefined ? null : omitUndefined({ bytes, objects }) })
  })
  return (
    <form class="fields" onSubmit={submit}>
      <label>
        Quota, GB
        <input name="size" type="number" min={0} step="any" defaultValue={quota?.bytes && quota.bytes / GB} />
      </label>
      <label>
        Quota, objects
        <input name="objects" type="number" min={0} defaultValue={quota?.objects} />
      </label>
      <button type="submit" class="quiet">
        Set quota
      </button>
    </form>
  )
}

function Cors({ settings: { cors = [] }, save }: Props) {
  const submit = onSubmit((field) => {
    const origins = [field('origin').replace(/\/+$/, '')]
    const methods = ['GET', 'HEAD', 'PUT', 'POST', 'DELETE']
    save({ cors: [...cors, { origins, methods, allowedHeaders: ['*'], exposeHeaders: ['ETag'] }] })
  })
  const texts = cors.map(({ origins, methods }) => `CORS: ${origins.join(', ')} may ${methods.join(', ')}`)
  return (
    <>
      <Rules texts={texts} remove={(index) => save({ cors: orNull(cors.toSpliced(index, 1)) })} />
      <form class="fields" onSubmit={submit}>
        <label>
          CORS origin
          <input name="origin" required placeholder="https://example.org" />
        </label>
        <button type="submit" class="quiet">
          Allow origin
        </button>
      </form>
    </>
  )
}

function Lifecycle({ settings: { lifecycle = [] }, save }: Props) {
  const submit = onSubmit((field) => {
    const days = { [field('what')]: Number(field('days')) }
    const rule = {
      id: `console-${crypto.getRandomValues(new Uint32Array(1))}`,
      enabled: true,
      prefix: field('prefix'),
      ...days
    }
    if (confirm(`${lifecycleText(rule)}? This includes what is stored already.`))
      save({ lifecycle: [...lifecycle, rule] })
  })
  return (
    <>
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
        <button type="submit" class="quiet">
          Add lifecycle rule
        </button>
      </form>
    </>
  )
}

function Rules({ texts, remove }: { texts: readonly string[]; remove(index: number): void }) {
  return (
    <ul class="entries">
      {texts.map((text, index) => (
        <li key={text}>
          <span>{printable(text)}</span>
          <button
            type="button"
            class="quiet small"
            aria-label={`Remove: ${text}`}
            onClick={() => confirm(`Remove this rule? ${text}`) && remove(index)}
          >
            Remove
          </button>
        </li>
      ))}
    </ul>
  )
}
