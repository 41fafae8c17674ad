/** `cairn s3 quota`: a bucket's usage and its quota. */
import { quotaUsage } from '@cairn/blocks'
import { omitUndefined } from '@cairn/core'
import type { Command } from 'commander'
import { size, table } from '../output/format.ts'
import { parseCount, parseSize } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'

type Limit = number | 'none'

const limit =
  (parse: (text: string) => number) =>
  (text: string): Limit =>
    text.toLowerCase() === 'none' ? 'none' : parse(text)

export function addS3Quota(s3: Command, program: Program): void {
  const objects = (text: string) =>
    parseCount(text, 'a number of objects', { least: 0, most: Number.MAX_SAFE_INTEGER })
  s3.command('quota')
    .argument('<BUCKET>')
    .summary("show a bucket's usage, or set its quota")
    .description(
      "Show a bucket's usage, or set its quota. Noncurrent versions and the parts of unfinished uploads " +
        'count too. Writes beyond the quota are refused; deletes never are.'
    )
    .option(
      '--size <SIZE>',
      'limit the total size, such as 500GB; none removes the limit',
      limit((text) => parseSize(text))
    )
    .option(
      '--objects <N>',
      'limit the number of objects and versions; none removes the limit',
      limit(objects)
    )
    .action(act(program, quota))
}

async function quota(session: Session, name: string, command: Command): Promise<void> {
  const { out, signal } = session
  const flags = command.opts<{ size?: Limit; objects?: Limit }>()
  const bucket = (await session.client()).bucket(name)
  if (flags.size !== undefined || flags.objects !== undefined) {
    const numberOf = (flag: Limit | undefined) => (flag === 'none' ? undefined : flag)
    const only = flags.size === undefined ? 'objects' : flags.objects === undefined ? 'bytes' : undefined
    const limits = omitUndefined({ bytes: numberOf(flags.size), objects: numberOf(flags.objects) })
    await bucket.setQuota(limits, { signal, only })
  }
  const usage = await bucket.usage({ signal })
  const total = quotaUsage(usage)
  const row = (what: string, objects: number | undefined, bytes: number | undefined) => [
    what,
    `${objects ?? '-'}`,
    bytes === undefined ? '-' : size(bytes)
  ]
  out.result({ name, ...usage }, () =>
    table(
      ['USE', '>OBJECTS', '>SIZE'],
      [
        row('current', usage.objects, usage.bytes),
        row('noncurrent', usage.noncurrentObjects, usage.noncurrentBytes),
        row('uploads', undefined, usage.uploadBytes),
        row('total', total.objects, total.bytes),
        row('quota', usage.quota.objects, usage.quota.bytes)
      ]
    )
  )
}
