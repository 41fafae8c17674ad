/** The first two steps: what the person wants to do, and the invite, name and space for it. */
import type { FirstStartChoice, FirstStartDefaults } from '@cairn/blocks'
import { MEMBER_LIMITS, sized } from '@cairn/core'
import { History, type IconNode, Sprout, Users } from 'lucide'
import { useState } from 'preact/hooks'
import type { Fields } from '../controls/action.tsx'
import { Icon } from '../controls/icon.tsx'
import type { Refusal } from './requests.ts'
import { Step } from './step.tsx'

export type Path = FirstStartChoice['type']

const GB = 1e9
/** The replication factor of a network that was founded with the defaults. */
const COPIES = 3

const PATHS: Readonly<Record<Path, { title: string; text: string; icon: IconNode }>> = {
  join: { title: 'Join a network', text: 'A friend has sent you an invite.', icon: Users },
  found: { title: 'Found a network', text: 'You are the first, and will invite the others.', icon: Sprout },
  replace: {
    title: 'Replace a lost computer',
    text: 'Get your files back with an invite and your recovery phrase.',
    icon: History
  }
}

export function Welcome({ choose }: { choose(path: Path): void }) {
  return (
    <Step title="Back up with friends">
      <p class="soft">
        You lend each other disk space. Your files are encrypted on this computer, so nobody else can read
        them.
      </p>
      {Object.entries(PATHS).map(([path, { title, text, icon }]) => (
        <button key={path} type="button" class="path" onClick={() => choose(path as Path)}>
          <Icon of={icon} />
          <span>
            {title}
            <small>{text}</small>
          </span>
        </button>
      ))}
    </Step>
  )
}

interface DetailsProps {
  path: Path
  defaults: FirstStartDefaults
  /** The answers of a person who has come back to this step. */
  earlier: FirstStartChoice | undefined
  /** Why the person was brought back. */
  refusal: Refusal | undefined
  /** Whether this step starts the node. */
  isLast: boolean
  submit(choice: FirstStartChoice): Promise<unknown>
  back(): void
}

export const STARTING = 'Starting Cairn. This can take a minute.'
export const ACTIONS: Readonly<Record<Path, string>> = {
  join: 'Join',
  found: 'Found the network',
  replace: 'Find my backups'
}

export function Details({ path, defaults, earlier, refusal, isLast, submit, back }: DetailsProps) {
  const before: Partial<FirstStartChoice & Record<'invite' | 'address', string>> = earlier ?? {}
  return (
    <Step
      title={PATHS[path].title}
      action={isLast ? ACTIONS[path] : 'Continue'}
      progress={isLast ? STARTING : undefined}
      submit={(field) => submit(choiceOf(path, field))}
      back={back}
      refusal={refusal}
    >
      {path === 'found' ? (
        <label>
          Address of this computer (optional)
          <input name="address" defaultValue={before.address} placeholder="home.example.org" {...VERBATIM} />
          <small>
            Your friends must be able to reach this computer, and it should usually be on. Behind a router,
            forward TCP port {defaults.port} to it, and enter the router's public name or address.
          </small>
        </label>
      ) : (
        <label>
          Invite
          <textarea name="invite" rows={4} defaultValue={before.invite} required {...VERBATIM} />
          <small>Paste the whole message{path === 'replace' && '. Any friend can send you a new one'}.</small>
        </label>
      )}
      {path === 'replace' && (
        <label>
          Recovery phrase
          <textarea name="phrase" rows={5} required {...VERBATIM} />
          <small>The 24 words that you wrote down. They stay on this computer.</small>
        </label>
      )}
      <label>
        Name of this computer
        <input
          name="name"
          defaultValue={before.name ?? defaults.name}
          maxLength={MEMBER_LIMITS.nameChars}
          required
        />
        <small>Your friends see it{path === 'replace' && '. Do not reuse the name of the lost one'}.</small>
      </label>
      <Space initialBytes={before.capacityBytes ?? rounded(defaults.capacityBytes)} {...defaults} />
      <label class="choice">
        <input name="login" type="checkbox" defaultChecked={before.startsAtLogin ?? true} />
        <span>
          Start Cairn when I log in
          <small>Backups run, and your friends reach their copies, only while Cairn runs.</small>
        </span>
      </label>
      <label class="choice">
        <input name="entry" type="checkbox" defaultChecked={before.addsDesktopEntry ?? true} />
        Add Cairn to my applications
      </label>
    </Step>
  )
}

/** Some browsers send what they check for spelling to a server. */
export const VERBATIM = { autocomplete: 'off', autocapitalize: 'off', spellcheck: false } as const

const rounded = (bytes: number): number => Number(bytes.toPrecision(2))

function Space({ initialBytes, freeBytes }: { initialBytes: number; freeBytes: number }) {
  const [bytes, setBytes] = useState(initialBytes)
  return (
    <label>
      Space to offer, in GB
      <input
        name="space"
        type="number"
        min={0}
        step="any"
        required
        defaultValue={`${initialBytes / GB}`}
        onInput={({ currentTarget }) => setBytes(Math.max(0, currentTarget.valueAsNumber || 0) * GB)}
      />
      <small>
        This disk has {sized(freeBytes)} free. With {COPIES} copies of everything, you can back up about{' '}
        {sized(Math.floor(bytes / COPIES))}.
      </small>
    </label>
  )
}

function choiceOf(type: Path, field: Fields): FirstStartChoice {
  const machine = {
    name: field('name'),
    capacityBytes: Math.round(Number(field('space')) * GB),
    startsAtLogin: field('login') !== '',
    addsDesktopEntry: field('entry') !== ''
  }
  if (type === 'found') return { ...machine, type, address: field('address') }
  const invite = field('invite')
  return type === 'join'
    ? { ...machine, type, invite }
    : { ...machine, type, invite, phrase: field('phrase') }
}
