/** Reference pages of the manual, generated from the tables that the code itself uses. */
import { readFileSync } from 'node:fs'
import { BY_VARIABLE, EXIT_MEANINGS, keyOf, SETTINGS, variableOf } from '@cairn/cli'
import { S3_OPERATIONS, S3_REFUSED_OPERATIONS } from '@cairn/gateway'
import { commandsPage } from './commands.ts'
import { libraryPage } from './library.ts'
import { withLibrary } from './library-exports.ts'
import { code, page, table } from './markdown.ts'

const ERRORS = new URL('../../packages/core/src/base/errors.ts', import.meta.url)
/** An entry of the error table, with its doc comment if it has one. */
const ERROR = /(?:\/\*\* (.*) \*\/\n)? {2}([A-Z_]+): \{ status: (\d+), exit: (\d+), retryable: (\w+)/g

/** The text of each page, by its path in the repository. */
export function referencePages(): Record<string, string> {
  return {
    'docs/reference/commands.md': commandsPage(),
    'docs/reference/settings.md': settingsPage(),
    'docs/reference/errors.md': errorsPage(),
    'docs/reference/library.md': withLibrary(libraryPage),
    'docs/reference/s3.md': s3Page()
  }
}

function settingsPage(): string {
  const rows = Object.entries(SETTINGS).map(([field, { type, without, about }]) => {
    const key = keyOf(field)
    return [code(key), type, without, about, BY_VARIABLE.test(key) ? code(variableOf(key)) : '']
  })
  return page('Settings', [
    'Settings go in `cairn.toml` in the data directory; an unknown key is an error. `cairn config init` ' +
      'writes a sample, and `cairn config show` prints each value with its source.',
    'The order of precedence is: flag, environment variable, `cairn.toml`, remembered value, default. A ' +
      'node remembers only `listen`, `advertise`, `seed`, `capacity`, `disk`, `index-dir`, ' +
      '`lend`, `zone`, `name`, `max-offline`, `port-mapping` and the ' +
      '[server flags](../operate/tls.md), from its last start. An empty variable counts as unset.',
    table(['key', 'type', 'default', 'meaning', 'variable'], rows)
  ])
}

function errorsPage(): string {
  const matches = [...readFileSync(ERRORS, 'utf8').matchAll(ERROR)]
  if (matches.length === 0) throw new Error(`found no error table in ${ERRORS}`)
  const rows = matches.map(([, meaning, name = '', status = '', exit = '', retryable]) => {
    if (meaning === undefined) throw new Error(`${name} needs a one-line doc comment in ${ERRORS}`)
    return [code(name), status, exit, retryable === 'true' ? 'yes' : 'no', meaning]
  })
  return page('Exit codes and error codes', [
    '## Exit codes',
    table(['code', 'meaning'], Object.entries(EXIT_MEANINGS)),
    '## Error codes',
    'The CLI, the library and the HTTP API share these codes. See also ' +
      '[troubleshooting](../operate/troubleshooting.md).',
    table(['code', 'HTTP', 'exit', 'retryable', 'meaning'], rows)
  ])
}

function s3Page(): string {
  const supported = S3_OPERATIONS.map(({ name, route, permission, headers = [] }) => [
    name,
    code(route),
    code(permission),
    headers.map(code).join(', ')
  ])
  const refused = Map.groupBy(S3_REFUSED_OPERATIONS, ({ alternative }) => alternative)
  const names = (operations: readonly { name: string }[]) => operations.map(({ name }) => name).join(', ')
  return page('S3 operations', [
    'Every operation of the AWS SDK is in one of these tables. For setup, see [S3](../use/s3.md).',
    '## Supported',
    'Reading a setting that Cairn lacks, such as replication, returns its default or the error for ' +
      '"not set". A write with an unknown query parameter or `x-amz-` header gets 501.',
    table(['operation', 'route', '[action](../use/s3-policies.md)', '`x-amz-` headers'], supported),
    '## Not supported',
    'These return 501 `NotImplemented`.',
    table(
      ['operations', 'alternative'],
      [...refused].map(([alternative, operations]) => [names(operations), alternative])
    ),
    ...CONFORMANCE
  ])
}

/** The suite is not part of the repository, so this result is updated by hand. */
const CONFORMANCE = [
  '## ceph/s3-tests',
  'Cairn passes 527 of 641 selected tests of [ceph/s3-tests](https://github.com/ceph/s3-tests), at ' +
    'commit 8f0ae7b. The selection is `test_s3.py` and `test_headers.py`, without the markers ' +
    '`fails_on_aws`, `lifecycle_expiration`, `lifecycle_transition`, `cloud_transition`, `cloud_restore`, ' +
    '`iam_account`, `iam_user` and `test_of_sts`. It runs against one node on loopback that has an ' +
    'encryption key. The main user has a private key. The other two may only list buckets.',
  table(
    ['failing tests', 'reason'],
    [
      ['45', 'They need KMS.'],
      ['22', 'They need grants, further canned ACLs or ownership controls.'],
      ['16', 'They need a second account or tenant with buckets and uploads of its own.'],
      ['11', 'They test malformed headers. In ten, the client replaces the header.'],
      ['7', 'They need bucket logging or torrents.'],
      ['5', 'They need other policy rules, such as conditions on the tags of a new object.'],
      ['4', 'Two expect CompleteMultipartUpload to need the SSE-C key. Two expect another error first.'],
      [
        '4',
        'They expect Latin-1 metadata, 400 for an unprintable key, or anonymous 404 for a missing bucket.'
      ]
    ]
  )
]
