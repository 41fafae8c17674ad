/** The Access section: S3 keys, API tokens and sign-ins, shared links, and the recovery phrase. */
import type { S3Key, Token } from '@cairn/client'
import { fromRefName, omitUndefined } from '@cairn/core'
import { Ban, type IconNode, KeyRound, KeySquare, Link, Lock, MonitorSmartphone, Pencil, Plus } from 'lucide'
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { KeyCard } from '../backups/key-card.tsx'
import { type Fields, useLoaded } from '../controls/action.tsx'
import { Copyable } from '../controls/copyable.tsx'
import { Dialog, NameDialog, openDialog } from '../controls/dialog.tsx'
import { Icon } from '../controls/icon.tsx'
import { Empty, Heading, Loading } from '../controls/layout.tsx'
import { ActionButton } from '../controls/menu.tsx'
import { RecordRow } from '../controls/records.tsx'
import { DAY_MS } from '../names/links.tsx'
import { api } from '../state/api.ts'
import { isShareLink, loadNames, names } from '../state/names.ts'
import { isOwner, rights } from '../state/state.ts'
import { connected } from '../state/unlock.ts'
import { ago, moment } from '../text/times.ts'
import { removePin } from '../writes/remnants.ts'

interface Credential {
  id: string
  icon: IconNode
  title: string
  href?: string
  badge?: string | false | undefined
  details: (string | false | undefined)[]
  expiresMs?: number | undefined
  revoke(): Promise<unknown>
  setLabel?(label: string): Promise<unknown>
}

const usageOf = ({ lastUsedMs }: S3Key | Token): string =>
  lastUsedMs === undefined ? 'never used' : `last used ${ago(Date.now() - lastUsedMs)}`

function rightsOf({ buckets, readOnly, noDelete, objectsOnly, prefix, policy }: S3Key): string {
  if (policy !== undefined) return 'what its policy allows'
  const write = noDelete ? 'add to' : objectsOnly ? 'write objects in' : 'write'
  const where = `${buckets?.join(', ') ?? 'all buckets'}${prefix ? `, under ${prefix}` : ''}`
  return `${readOnly ? 'read' : `read and ${write}`} ${where}`
}

async function listKeys(): Promise<Credential[]> {
  return (await connected().admin.s3Keys.list()).map((key) => {
    const { id, label, expiresMs } = key
    const details = [label && id, rightsOf(key), usageOf(key)]
    return {
      id,
      icon: KeyRound,
      title: label ?? id,
      details,
      expiresMs,
      setLabel: (text) => connected().admin.s3Keys.setLabel(id, text),
      revoke: () => connected().admin.s3Keys.rm(id)
    }
  })
}

const SCOPES: Record<string, string> = { all: 'full access', put: 'upload' }

async function listTokens(): Promise<Credential[]> {
  return (await connected().admin.tokens.list()).map((token) => {
    const { id, label, may, local, signIn, expiresMs } = token
    const scopes = may.map(
      (scope) => SCOPES[scope] ?? fromRefName(scope.replace(/^name:/, 'write ').replace(/^read:/, 'read '))
    )
    return {
      id,
      icon: signIn ? MonitorSmartphone : KeySquare,
      title: label ?? id,
      badge: id === rights.value.id && 'This browser',
      details: [label && id, scopes.join(', '), local && 'this node only', usageOf(token)],
      expiresMs,
      revoke: () => connected().admin.tokens.rm(id)
    }
  })
}

async function listLinks(): Promise<Credential[]> {
  type SignedLink = { id: string; title: string; path: string; untilMs: number }
  const signed = (await api<{ links: SignedLink[] }>('GET', 'links')).links.map(
    ({ id, title, path, untilMs }) => ({
      id,
      title,
      icon: Link,
      href: path,
      details: [],
      expiresMs: untilMs,
      revoke: () => api('DELETE', `links/${id}`)
    })
  )
  const pinned = (names.value ?? []).filter(isShareLink).map((entry) => ({
    id: entry.key,
    title: entry.name.replace(/^link to /, ''),
    icon: entry.pin?.hiddenAs ? Lock : Link,
    details: [entry.pin?.hiddenAs && 'encrypted'],
    expiresMs: (entry.putMs ?? 0) + (entry.pin?.lifetimeMs ?? 0),
    revoke: () => removePin(entry).then(loadNames)
  }))
  return [...signed, ...pinned]
}

export function Access() {
  const lost = 'Programs that use it lose access.'
  return (
    <>
      <Heading title="Access" />
      {isOwner.value ? (
        <>
          <Credentials
            title="S3 keys"
            list={listKeys}
            consequence={lost}
            add={['New S3 key', <NewKey key="" />]}
          >
            An application needs a key to use the S3 API.
          </Credentials>
          <Credentials
            title="Tokens and sign-ins"
            list={listTokens}
            consequence={lost}
            add={['New token', <NewToken key="" />]}
          >
            A token gives a program or a person limited access.
          </Credentials>
          <Credentials
            title="Shared links"
            list={listLinks}
            consequence="The link stops working. Downloaded files stay."
          >
            Links appear here until they expire, those to encrypted content once you unlock.
          </Credentials>
        </>
      ) : (
        <div class="card">
          <Empty icon={Lock} title="Sign in with full access to manage keys, tokens and links" />
        </div>
      )}
      <KeyCard />
    </>
  )
}

interface CredentialsProps {
  title: string
  list(): Promise<Credential[]>
  consequence: string
  add?: [label: string, dialog: ComponentChildren]
  /** Shown while there are none. */
  children: string
}

function Credentials({ title, list, consequence, add, children }: CredentialsProps) {
  const { value, failure, reload } = useLoaded(list, [names.value?.length])
  const revoke = (credential: Credential) =>
    openDialog(
      <Dialog title={`Revoke "${credential.title}"?`} action="Revoke" isDanger submit={credential.revoke}>
        <p>{consequence}</p>
      </Dialog>
    ).then(reload)
  return (
    <section class="card" aria-label={title}>
      <div class="toolbar">
        <h2>{title}</h2>
        {add && (
          <ActionButton action={{ label: add[0], icon: Plus, run: () => openDialog(add[1]).then(reload) }} />
        )}
      </div>
      {failure || (value === undefined && <Loading />)}
      {value?.length === 0 && <p class="empty soft">{children}</p>}
      <ul class="records">
        {value?.map((credential) => {
          const { id, icon, details, badge = false, expiresMs, setLabel } = credential
          const rename = setLabel && (
            <NameDialog title={`Label of ${id}`} action="Save" value={credential.title} submit={setLabel} />
          )
          const isExpired = expiresMs !== undefined && expiresMs < Date.now()
          const expiry =
            expiresMs !== undefined && `${isExpired ? 'expired' : 'expires'} ${moment(expiresMs)}`
          return (
            <RecordRow
              {...credential}
              key={id}
              isId={credential.title === id}
              icon={<Icon of={icon} />}
              badge={isExpired ? 'Expired' : badge}
              details={[...details, expiry]}
              actions={[
                rename && { label: 'Rename', icon: Pencil, run: () => openDialog(rename).then(reload) },
                { label: 'Revoke', icon: Ban, isDanger: true, run: () => revoke(credential) }
              ]}
            />
          )
        })}
      </ul>
    </section>
  )
}

interface NewProps {
  title: string
  children: ComponentChildren
  /** Returns the secret. */
  create(field: Fields, options: { label?: string; lifetimeMs?: number }): Promise<string>
}

function NewCredential({ title, children, create }: NewProps) {
  const [secret, setSecret] = useState<string>()
  const submit = async (field: Fields) => {
    const options = {
      label: field('label') || undefined,
      lifetimeMs: Number(field('days')) * DAY_MS || undefined
    }
    setSecret(await create(field, omitUndefined(options)))
    return 'stay'
  }
  if (secret !== undefined) {
    return (
      <Dialog title={title}>
        <Copyable label="Secret: copy it now" text={secret} rows={4} />
      </Dialog>
    )
  }
  return (
    <Dialog title={title} action="Create" submit={submit}>
      <label>
        Label
        <input name="label" maxLength={100} placeholder="Who or what uses it" autocomplete="off" />
      </label>
      {children}
      <label>
        Expires
        <select name="days">
          <option value="">never</option>
          {[1, 7, 30, 90, 365].map((days) => (
            <option key={days} value={days}>
              in {days === 1 ? '1 day' : `${days} days`}
            </option>
          ))}
        </select>
      </label>
    </Dialog>
  )
}

function NewKey() {
  const create: NewProps['create'] = async (field, options) => {
    const buckets = field('buckets')
      .split(/[\s,]+/)
      .filter(Boolean)
    const limit = field('rights') === '' ? {} : { [field('rights')]: true }
    const key = await connected().admin.s3Keys.add({
      ...options,
      ...(buckets.length > 0 && { buckets }),
      ...limit
    })
    return `AWS_ACCESS_KEY_ID=${key.id}\nAWS_SECRET_ACCESS_KEY=${key.secret}`
  }
  return (
    <NewCredential title="New S3 key" create={create}>
      <label>
        Buckets
        <input name="buckets" placeholder="All buckets" autocomplete="off" />
      </label>
      <label>
        Permission
        <select name="rights">
          <option value="">read and write</option>
          <option value="noDelete">read and add</option>
          <option value="readOnly">read</option>
        </select>
      </label>
    </NewCredential>
  )
}

function NewToken() {
  const create: NewProps['create'] = async (field, options) =>
    (await connected().admin.tokens.add({ ...options, may: field('may').split(' ') })).token
  return (
    <NewCredential title="New token" create={create}>
      <label>
        Permission
        <select name="may">
          <option value="read">read everything</option>
          <option value="put">upload</option>
          <option value="read put">read everything, and upload</option>
        </select>
      </label>
    </NewCredential>
  )
}
