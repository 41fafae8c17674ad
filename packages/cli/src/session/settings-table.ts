/**
 * Every setting for people: what it does, its default in words, an example, and the variable that wins over
 * the file. `cairn config` shows them, and writes the sample from them.
 */
import { keyOf, type Settings } from './settings.ts'

export interface SettingDefinition {
  about: string
  /** An example, as TOML. */
  example: string
  /** The default in words, or what the command does without the setting. */
  without: string
}

export const SETTINGS: { readonly [K in keyof Required<Settings>]: SettingDefinition } = {
  listen: {
    about: 'where members reach this node',
    example: '["0.0.0.0:4001"]',
    without: 'this machine alone'
  },
  capacity: { about: 'at most so much of the disk', example: '"200GB"', without: 'half of what is free' },
  lend: {
    about: 'how much goes to other members in an hour, and in a day',
    example: '["5GB/hour", "50GB/day"]',
    without: 'what they ask for'
  },
  zone: {
    about: 'what fails together: a house, a rack. Copies go to different ones',
    example: '"cellar"',
    without: 'none'
  },
  name: { about: 'what people call it', example: '"old-pc"', without: 'two words' },
  replicas: {
    about: 'copies of every block, in a network that begins here and of what is put from here',
    example: '3',
    without: '3, or what the network has'
  },
  encrypt: {
    about: 'whether puts, and buckets that S3 clients make, are encrypted, so that no member can read them',
    example: 'true',
    without: 'only in a public network'
  },
  mdns: { about: 'find members on the local network', example: 'true', without: 'false' },
  repairDelay: {
    about: 'how long this node waits for a member that is away before it makes its copies again',
    example: '"15s"',
    without: '15s'
  },
  port: { about: 'of the HTTP interface and the page', example: '7401', without: '7401, or any free one' },
  host: {
    about: 'its address; others reach it at one of this machine’s',
    example: '"192.168.1.7"',
    without: '127.0.0.1'
  },
  freeReads: {
    about: 'whoever reaches it may read without the token',
    example: 'true',
    without: 'on this machine alone'
  },
  origin: {
    about: 'pages of other servers that may call it',
    example: '["https://photos.example"]',
    without: 'none'
  },
  files: { about: 'files by URL', example: 'true', without: 'none' },
  s3: { about: 'names as S3 buckets', example: 'true', without: 'false' },
  s3Port: { about: 'of S3', example: '7480', without: '7480, or any free one' },
  bulkPort: { about: 'where members send each other blocks', example: '4002', without: 'any free one' },
  notifyUrl: {
    about: 'where trouble is told by POST, as JSON',
    example: '"https://example.org/hook"',
    without: 'nowhere'
  },
  notifyCommand: {
    about: 'what is run then; the text comes in CAIRN_NOTICE and on stdin',
    example: '\'notify-send Cairn "$CAIRN_NOTICE"\'',
    without: 'nothing'
  },
  notifyMail: {
    about: 'who gets a mail then, by this machine’s sendmail',
    example: '"me@example.org"',
    without: 'nobody'
  },
  node: {
    about: 'nodes that commands ask',
    example: '["http://127.0.0.1:7401"]',
    without: 'the one of this home'
  },
  timeout: { about: 'after which a command gives up', example: '"60s"', without: 'none' }
}

/** The variable that stands for an option: CAIRN_BULK_PORT for `bulk-port`. */
export const variableOf = (key: string): string => `CAIRN_${key.replaceAll('-', '_').toUpperCase()}`

/** Keys that a variable gives, too. */
export const BY_VARIABLE =
  /^(?:capacity|zone|name|replicas|repair-delay|port|host|files|s3-port|bulk-port|node)$/

/** A `cairn.toml` in which every key is there and none is set. */
export function sampleSettings(): string {
  const lines = Object.entries(SETTINGS).map(
    ([field, { about, example, without }]) =>
      `# ${about} (without it: ${without})\n# ${keyOf(field)} = ${example}\n`
  )
  return [
    '# Settings of the Cairn node in this folder. Take the # off a line to set it, and start the node again.',
    '# A flag of the command wins over a variable CAIRN_..., and that over this file.\n',
    ...lines
  ].join('\n')
}
