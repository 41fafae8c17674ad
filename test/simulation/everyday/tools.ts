/** The ways in which a user keeps one folder under a name: puts, backups, and a sync to a bucket. */
import type { Files, NameSettings } from '../../support/edits.ts'
import type { Host } from '../scenario/host.ts'
import { DAY } from '../scenario/simulate.ts'

export const NAME = 'docs'
export const REPLICAS = 3

/** The settings in a name's record. */
export interface Terms {
  readonly replicas: number
  readonly lifetimeMs: number
  readonly keep: number
}

export interface Tool {
  /** Global options with which commands find the name. */
  readonly options: string
  readonly removal: string
  /** What the record of a name with these settings must say, whatever was there before it. */
  termsOf(settings: NameSettings): Terms
  /** The number of its latest distinct states that must be readable. */
  statesOf(settings: NameSettings): number
  create(host: Host, files: Files, settings: NameSettings): Promise<void>
  update(host: Host, files: Files, before: Files): Promise<void>
}

const option = (name: string, value: number | undefined, unit = ''): string =>
  value === undefined ? '' : ` --${name} ${value}${unit}`

const termOptions = ({ replicas, lifetimeDays, keep }: NameSettings): string =>
  option('replicas', replicas) + option('lifetime', lifetimeDays, 'd') + option('keep', keep)

const encryption = ({ encrypts }: NameSettings): string => (encrypts ? ' --encrypt' : '')

function termsOf({ replicas = REPLICAS, lifetimeDays = 0, keep }: NameSettings, defaultKeep: number): Terms {
  return { replicas, lifetimeMs: lifetimeDays * DAY, keep: keep ?? defaultKeep }
}

async function save(host: Host, command: string, files: Files, flags = ''): Promise<void> {
  host.writeFiles(`/${NAME}`, files)
  await host.cairn(`${command} /${NAME} --name ${NAME}${flags}`)
}

function put(options: string): Tool {
  return {
    options,
    removal: `ref rm ${NAME} --permanent`,
    termsOf: (settings) => termsOf(settings, 1),
    statesOf: ({ keep = 1 }) => keep + 1,
    create: (host, files, settings) =>
      save(host, `${options}put`, files, termOptions(settings) + encryption(settings)),
    update: (host, files) => save(host, `${options}put`, files)
  }
}

/** A backup has no lifetime, and at least the network's replication factor. */
const backup: Tool = {
  options: '',
  removal: `backup rm ${NAME} --permanent`,
  termsOf: () => ({ replicas: REPLICAS, lifetimeMs: 0, keep: 0 }),
  statesOf: ({ keep = 1 }) => keep + 1,
  create: (host, files, settings) =>
    save(host, 'backup', files, option('keep-last', backup.statesOf(settings)) + encryption(settings)),
  update: (host, files) => save(host, 'backup', files)
}

const bucket: Tool = {
  options: '',
  removal: `rm ${NAME} --yes --permanent`,
  termsOf: (settings) => termsOf(settings, 0),
  statesOf: () => 1,
  async create(host, files, settings) {
    await host.s3('PUT', `/${NAME}/late`, { body: Buffer.from('no bucket yet'), status: 404 })
    await (settings.encrypts ? host.cairn(`s3 bucket ${NAME} --encrypt`) : host.s3('PUT', `/${NAME}`))
    if (termOptions(settings) !== '') await host.cairn(`ref set ${NAME} ${NAME}${termOptions(settings)}`)
    await bucket.update(host, files, {})
  },
  /** Like a sync tool, it copies on the server what the bucket already has. */
  async update(host, files, before) {
    const stored = { ...before }
    for (const [key, body] of Object.entries(files)) {
      if (stored[key] === body) continue
      const source = Object.keys(stored).find((other) => stored[other] === body)
      const request =
        source === undefined ? { body } : { headers: { 'x-amz-copy-source': `/${NAME}/${source}` } }
      await host.s3('PUT', `/${NAME}/${key}`, request)
      stored[key] = body
    }
    for (const key of Object.keys(before))
      if (!(key in files)) await host.s3('DELETE', `/${NAME}/${key}`, { status: 204 })
  }
}

export const KEY = 'author'
export const TOOLS = { put: put(''), 'put with a key': put(`--key ${KEY} `), backup, bucket }
