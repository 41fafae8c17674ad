/** The failures of backups and restores, each with a step that needs no terminal. */
import { sentence } from './verdict.ts'

/** The button that carries out the advice. */
export type Remedy = 'edit' | 'read-all' | 'other-folder' | 'other-date'

export interface Explanation {
  text: string
  remedy: Remedy | undefined
}

interface Advice {
  title: string
  /** The first case that matches the message applies. */
  cases: readonly (readonly [RegExp, string, Remedy?])[]
  otherwise: readonly [string, Remedy?]
}

const ADVICE: Record<'run' | 'sample' | 'restore', Advice> = {
  run: {
    title: 'The last run failed',
    cases: [
      [
        /^the command (before|after) the backup/,
        'Correct that command. The backup is tried again by itself.'
      ],
      [
        /no such file|not a directory/,
        'Connect its disk. If the folder has moved, choose it again under Edit.',
        'edit'
      ],
      [/contains no files/, 'Connect its disk, or remove the folder under Edit.', 'edit'],
      [/permission denied|not permitted/, 'Give your user access to it, or remove it under Edit.', 'edit'],
      [/your quota: /, 'Exclude large folders under Edit, or offer more space.', 'edit'],
      [/the disk is full|quota on that disk/, 'Free some space on this machine.'],
      [
        /no longer the name of|also has a backup named|this machine has no key/,
        'Remove this schedule, and make a new backup of its folders under another name.'
      ],
      [/\bclock\b/, "Check the date in this machine's settings."]
    ],
    otherwise: ['The backup is tried again by itself. If other machines are off, switch them on.']
  },
  sample: {
    title: 'A test restore failed',
    cases: [
      [
        /differs from its backup/,
        'Open the file. If it is intact, read all files again; otherwise restore it.',
        'read-all'
      ]
    ],
    otherwise: ['Switch the other machines on. The test is repeated after the next backup.']
  },
  restore: {
    title: 'The restore failed',
    cases: [
      [
        /is in the way|same name on this/,
        'Move that away and continue, or choose another folder.',
        'other-folder'
      ],
      [
        /the disk is full|quota on that disk/,
        'Free some space and continue, or choose another folder.',
        'other-folder'
      ],
      [
        /permission denied|not permitted|read-only|no such file|not a directory|name is too long/,
        'Choose a folder to which you can write.',
        'other-folder'
      ]
    ],
    otherwise: ['Switch the other machines on and continue, or choose another date.', 'other-date']
  }
}

export function explain(kind: keyof typeof ADVICE, error: string): Explanation {
  const { title, cases, otherwise } = ADVICE[kind]
  const [, advice, remedy] = cases.find(([pattern]) => pattern.test(error)) ?? [undefined, ...otherwise]
  const what = sentence(`${title}: ${error.replace(/^backup NOT saved: /, '')}`)
  return { text: `${what} ${advice}`, remedy }
}
